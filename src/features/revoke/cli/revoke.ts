/** `plenum revoke`: performs, simulates (`--drill`), lifts or lists revocations, and reports the remaining steps. */
import { shellQuote } from '../../../airflow/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { liftHint } from '../../../core/credentials/revocation-guards.ts'
import { type Lifted, liftRevocation, listRevocations, type Revocation } from '../lift.ts'
import { acceptRisk } from '../accept.ts'
import { type FollowedUp, rotateExposed } from '../follow-up.ts'
import { revoke, type Revoked, type SuspectSecretId } from '../revoke.ts'
import { acceptHint } from '../../../core/incidents/next-steps.ts'
import { describeIssuer } from '../../../core/credentials/issuer.ts'
import { table } from '../../../base/text/table.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { approving } from '../../../terminal/approving.ts'
import type { RevokeFlags } from './options.ts'
import { isoSecond } from '../../../base/text/time.ts'
import { ENV_PREFIX } from '../../../hub/env-var-name.ts'
import { isConfined } from '../../../hub/index.ts'
import { NO_SCRIPT } from '../for-administrator.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function revokeCommand(name: string | undefined, options: RevokeFlags, screen: Screen): Promise<number> {
  const { drill = false, lift = false, atOnce = false, yes = false, since, auditLog } = options
  const { rotate = false, accept = false } = options
  const wrong = (text: string) => usageError(text, 'see `plenum revoke --help`')
  const dryRun = startDryRun(options, screen)
  if (atOnce && !lift) throw wrong('--at-once requires --lift')
  if (name === undefined && (drill || lift || rotate || accept || yes || dryRun !== undefined || since !== undefined))
    throw wrong('missing name: specify a project, role, person or entry')
  const hub = openHub(options, screen, 'unchecked')
  const noScript = (): void => {
    if (
      name !== undefined &&
      !drill &&
      dryRun === undefined &&
      isConfined(hub.target) &&
      screen.io.stdout.isTTY !== true
    )
      screen.verbatim(NO_SCRIPT)
  }
  const declined = (): number => {
    noScript()
    screen.say('nothing was changed')
    return 1
  }
  return interruptible(async (signal) => {
    const how = { observer: screen, signal, approve: approving(options, screen), preview: dryRun?.preview }
    if (name === undefined) return printRevocations(await listRevocations(hub, how), screen)
    if (lift) {
      const lifted = await liftRevocation(hub, name, { ...how, atOnce })
      if (dryRun !== undefined) return dryRun.conclude({ next: lifted.next })
      return lifted.outcome === 'declined' ? declined() : printLifted(lifted, screen)
    }
    if (rotate || accept) {
      const done = await (accept ? acceptRisk : rotateExposed)(hub, name, how)
      if (dryRun !== undefined) return dryRun.conclude()
      return done.outcome === 'declined' ? declined() : printFollowUp(done, accept, screen)
    }
    const revoked = await revoke(hub, name, { ...how, isDrill: drill, since, auditLogs: auditLog })
    if (revoked === undefined) return declined()
    if (dryRun === undefined) return (revoked.next === undefined ? printRevoked : printRevokedHost)(revoked, screen)
    for (const what of revoked.notEnded) screen.warn(`this token is not allowed to revoke ${what}`)
    return dryRun.conclude({ ...revoked, readers: revoked.readers ?? null })
  }).catch((error: unknown) => {
    noScript()
    throw error
  })
}

function printRevocations(revocations: readonly Revocation[], screen: Screen): number {
  screen.document({ revocations })
  if (revocations.length === 0)
    screen.say(`no active revocations; ${plenum('status')} shows what revoked hosts and people may still have`)
  for (const one of revocations) screen.print(`${visible(one.of)}  since ${isoSecond(one.at)}  ${stateOf(one)}`)
  return revocations.some(({ missingFrom }) => missingFrom !== undefined) ? 1 : 0
}

function stateOf({ safeAt, isPending, missingFrom }: Revocation): string {
  const again = `run ${plenum('revoke')} again with this name`
  if (missingFrom !== undefined) return `NOT enforced: ${again}`
  return safeAt === undefined || isPending ? `not finished: ${again}` : `can be lifted after ${isoSecond(safeAt)}`
}

function printLifted(lifted: Lifted, screen: Screen): number {
  screen.document(lifted)
  if (lifted.commands !== undefined) {
    const then = lifted.next.map((call) => `; then run \`${call}\` to issue new credentials`).join('')
    return printPendingScript(
      lifted.commands,
      'the revocation is NOT lifted yet: your token is not allowed to write policies',
      then,
      screen,
    )
  }
  screen.say(
    [
      lifted.isWithdrawn ? 'withdrawn' : 'lifted',
      ...lifted.next.map((call) => `run \`${call}\` to issue new credentials`),
    ].join('; '),
  )
  return 0
}

/**
 * Prints the script for the Vault administrator and reports that it must be run. Nothing else goes to stdout, so that
 * the script can be saved or piped.
 */
function printPendingScript(commands: string, text: string, then: string, screen: Screen): number {
  screen.verbatim(commands)
  screen.fail(text, `ask a Vault administrator to run the printed commands${then}`, 'administrator-needed')
  return 1
}

function secretIdRow({ role, accessor, createdAt, issuer, machine }: SuspectSecretId): string[] {
  return [role, accessor, isoSecond(createdAt), `issued by ${describeIssuer({ issuer, machine })}`]
}

function printRevoked(revoked: Revoked, screen: Screen): number {
  const { of, steps, secretIds, tokens, batchTokensEndAt, notEnded, reach, issued, readers, since } = revoked
  const { doubts = [] } = revoked
  const isDrill = revoked.outcome === 'drill'
  const section = (head: string, lines: readonly string[]) => printSection(head, lines, screen)
  const seconds = `${Math.max(0.1, revoked.milliseconds / 1000).toFixed(1)} s`
  const counts =
    of.startsWith('role:') || of.startsWith('project:') ? ` (secret IDs: ${secretIds}, service tokens: ${tokens})` : ''
  screen.document({ ...revoked, readers: readers ?? null })
  if (revoked.commands !== undefined)
    return printPendingScript(
      revoked.commands,
      `${visible(of)} is NOT revoked yet: ${plural(secretIds, 'secret ID')} destroyed, but existing tokens still work, and nothing was rotated`,
      `; then run ${plenum(`revoke ${visible(shellQuote(of))}`)} again to rotate the secrets and get the report`,
      screen,
    )
  if (isDrill) section('drill: nothing was changed. Without --drill, this command would:', steps)
  screen.print(
    isDrill
      ? `the revocation would take about ${seconds}${counts}, plus the time for rotations`
      : doubts.length > 0
        ? `the deny rules for ${visible(of)} were written in ${seconds}${counts}, but Airflow has NOT confirmed them`
        : `${visible(of)} was revoked in ${seconds}${counts}`,
  )
  if (revoked.doubts?.length === 0)
    screen.print(
      "Airflow confirmed the denial. A token from before its login got Plenum's policy can read until it expires",
    )
  if (batchTokensEndAt !== undefined)
    screen.print(
      `batch tokens cannot be revoked, so the revocation ${isDrill ? 'would have to' : 'must'} stay in force until ${isoSecond(batchTokensEndAt)}`,
    )
  printReach(reach, screen)
  if (readers === undefined)
    screen.warn(
      'cannot determine who read the exposed entries: no audit log is available on this machine',
      `run this command with --drill --audit-log FILE${of.startsWith('person:') ? `, before you run ${plenum('people remove')}` : ''}`,
    )
  else
    section(
      `reads since ${isoSecond(since)}:`,
      readers.map(
        ({ entry, who, address, reads, last }) =>
          `${entry}  ${who}  from ${address || 'this machine'}  ${reads}x, last ${isoSecond(last)}`,
      ),
    )
  if (issued.length > 0)
    section('the revoked user may have these secret IDs, which STILL WORK:', table(issued.map(secretIdRow)))
  printRemaining(revoked, screen)
  for (const what of notEnded)
    screen.fail(
      `this token is not allowed to revoke ${what}`,
      `the operator's policy may be out of date: run ${plenum('apply')} as the operator, then run this command again`,
      'revocation-denied',
    )
  for (const { message, hint } of doubts)
    screen.fail(message, `${hint}; then run this command again`, 'revocation-unconfirmed')
  if (!isDrill && !of.startsWith(ENV_PREFIX)) screen.say(liftHint(of))
  return notEnded.length + doubts.length > 0 || reach.some(({ state }) => state === 'failed') ? 1 : 0
}

function printRevokedHost(revoked: Revoked, screen: Screen): number {
  const { outcome, of, steps, secretIds, next = [] } = revoked
  screen.document({ ...revoked, readers: null })
  screen.print(
    outcome === 'drill'
      ? ['drill: nothing was changed. Without --drill, this command would:', ...steps].join('\n  ')
      : `${of} was revoked, with the ${plural(secretIds, 'secret ID')} that it issued`,
  )
  if (outcome === 'drill') printReach(revoked.reach, screen)
  else
    printSection(
      'it could read these entries:',
      revoked.reach.map(({ entry }) => entry),
      screen,
    )
  printRemaining(revoked, screen)
  if (outcome !== 'drill' && next.length > 0)
    screen.say(`to connect the host again, run ${next.map((one) => `\`${one}\``).join(' and ')}`)
  return 0
}

function printFollowUp(done: FollowedUp, isAccepted: boolean, screen: Screen): number {
  const { of, reach, remaining } = done
  screen.document(done)
  if (reach.length > 0) printReach(reach, screen)
  printRemaining(done, screen)
  if (remaining.length === 0)
    screen.say(isAccepted ? 'accepted' : `every secret that ${visible(of)} could read is replaced`)
  return reach.some(({ state }) => state === 'failed') ? 1 : 0
}

function printSection(head: string, lines: readonly string[], screen: Screen): void {
  screen.print([head, ...(lines.length === 0 ? ['none'] : lines.map((line) => visible(line)))].join('\n  '))
}

function printReach(reach: Revoked['reach'], screen: Screen): void {
  const lines = reach.flatMap(({ entry, text, sources }) => [
    `${entry}  ${text}`,
    ...sources.map((line) => `  ${line}`),
  ])
  printSection('exposed entries:', lines, screen)
}

function printRemaining({ of, remaining }: Pick<Revoked, 'of' | 'remaining'>, screen: Screen): void {
  const lines = remaining.flatMap(({ message, hint }) => [message, `  ${hint}`])
  if (lines.length > 0) printSection('access that has NOT ended yet:', [...lines, acceptHint(of)], screen)
}
