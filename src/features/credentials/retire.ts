/**
 * Destroys the secret-ids that this machine has replaced: on evidence that their readers have restarted, or on the user's
 * word. Never one that was issued elsewhere, and never before a working successor is in all files.
 */
import { statSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { SERVICE_TITLES } from '../../airflow/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { AUTH_MOUNT, isReader, shortRoleName, TIMER } from '../../hub/index.ts'
import { destroySecretId, listSecretIds, type SecretIdInfo, type VaultClient } from '../../vault/index.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { describeIssuer, issuerIn } from '../../core/credentials/issuer.ts'
import { servicesOf, warnOfManagedChanges } from '../../core/credentials/managed-files.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type AccessChanged, type AccessOptions, takeSteps } from '../../core/runtime/steps.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { auditLogGap, processGap } from './evidence.ts'
import { chosen, type CredentialOptions, type Holding, isUndelivered, readHoldings, unlessRoleGone } from './list.ts'
import { lockoutRisk } from './lockout.ts'
import { airflowProcesses } from './processes.ts'
import { changeRecord, readRecord } from '../../core/runtime/issue-record.ts'
import { readUses, type Uses } from './uses.ts'
import { isoMinute } from '../../base/text/time.ts'

export interface EvidenceOptions extends CredentialOptions {
  /** The processes among which Airflow's are looked for. Default: all of this machine. */
  readonly pids?: readonly number[] | undefined
}

export interface Retirement {
  /** The roles of which a replaced secret-id was destroyed. */
  readonly retired: string[]
  /** The roles of which one still works, and why it stays. */
  readonly waiting: { readonly role: string; readonly why: string }[]
}

/** For holdings whose secret-id works and was not replaced in this run. */
export async function retireOnEvidence(
  hub: OpenHub,
  client: VaultClient,
  holdings: readonly Holding[],
  options: EvidenceOptions,
): Promise<Retirement> {
  const { pids, signal } = options
  const result: Retirement = { retired: [], waiting: [] }
  let uses: Uses | undefined
  const doubtOf = async ({ name: role, declared, files, info: current }: Holding, old: SecretIdInfo) => {
    if (current === undefined || declared === undefined || !isReader(declared.purpose))
      return 'Plenum cannot see who still has it'
    if (hub.target.agent?.ports[shortRoleName(declared)] !== undefined)
      return 'Plenum cannot see whether each agent has the new one'
    const [service] = servicesOf(files)
    if (service !== undefined) return `Plenum cannot see whether ${SERVICE_TITLES[service]} has the new one`
    const doubt = processGap(airflowProcesses(pids), files.folder, statSync(files.kwargs).mtimeMs)
    if (doubt !== undefined) return doubt
    uses ??= await readUses(hub, options)
    const here = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
    return auditLogGap(uses, { role, old, current }, here)
  }
  for (const holding of holdings.filter(hasOtherReaders)) {
    const { role } = holding.credential
    const replaced = await unlessDenied(() => replacedOf(client, holding, signal))
    if (replaced === 'hidden') {
      result.waiting.push({ role, why: 'this token may not end it' })
      continue
    }
    const doubts = new Set<string | undefined>()
    for (const old of replaced) {
      const doubt = await doubtOf(holding, old)
      if (doubt === undefined) await destroy(hub, client, [{ holding, old }], options)
      doubts.add(doubt)
    }
    for (const why of doubts)
      if (why === undefined) result.retired.push(role)
      else result.waiting.push({ role, why })
  }
  return result
}

/** The operator's and the timer's secret-ids are read by Plenum alone, and expire. Nobody is reminded of them. */
export function hasOtherReaders({ declared, credential }: Holding): boolean {
  return declared?.purpose.kind !== 'operator' && credential.role !== TIMER.renew
}

/** `roles` are short names. @throws {CommandError | VaultError} */
export function retireCredentials(
  hub: OpenHub,
  roles: readonly string[],
  options: CredentialOptions & Pick<AccessOptions, 'approve'>,
): Promise<AccessChanged> {
  const { observer, signal } = options
  return withVault({
    hub,
    observer,
    signal,
    async work(endpoint, client) {
      const says: string[] = []
      const retiring: Replaced[] = []
      let uses: Uses | undefined
      const holdings = chosen(await readHoldings(hub, endpoint, client, options), roles)
      for (const holding of holdings) {
        const { role } = holding.credential
        for (const old of await replacedOf(client, holding, signal)) {
          if (holding.info === undefined || isUndelivered(holding))
            throw new CommandError('credentials-ending', `the files of ${role} have no new secret-id that works`, {
              hint: 'run `plenum credentials renew` first, and restart those who read them',
            })
          uses ??= await readUses(hub, options)
          const last = uses.of(holding.name, old.metadata)?.last
          const used = last === undefined ? 'no use is in the logs here' : `last used ${isoMinute(last)}`
          retiring.push({ holding, old })
          says.push(
            `destroy the old secret-id of ${role}, for good (issued ${isoMinute(old.createdAt)}, ${used})`,
            '  whoever still has it fails at the next login, until restarted with the new one',
            ...servicesOf(holding.files).map(
              (service) =>
                `  ${SERVICE_TITLES[service]} has it until the new settings are loaded: a restart is not enough`,
            ),
          )
        }
      }
      says.push(
        ...(await lockoutRisk(
          { endpoint, client, signal },
          retiring.map(({ holding }) => holding.name),
        )),
      )
      warnOfManagedChanges(hub, observer)
      const take = () => destroy(hub, client, retiring, options)
      const done = await takeSteps({ hub: hub.hub, client, observer, signal }, [{ says, take }], options)
      if (done.outcome !== 'declined') for (const holding of holdings) await warnOfOthers(client, holding, options)
      return done
    },
  })
}

/** Those of other machines, and those of this one that a restore has brought back. */
async function warnOfOthers(
  client: VaultClient,
  { name, info, credential: { role } }: Holding,
  { observer, signal }: CredentialOptions,
): Promise<void> {
  const all = await unlessDenied(() => listSecretIds(client, AUTH_MOUNT, name, signal).catch(unlessRoleGone))
  if (all === 'hidden')
    return warn(
      observer,
      `${role} may have other secret IDs: this token may not list them`,
      "an operator's token lists them all",
      'credentials-remaining',
    )
  for (const { accessor, createdAt, metadata } of all ?? [])
    if (accessor !== info?.accessor)
      warn(
        observer,
        `another secret ID of ${role} still works, issued ${isoMinute(createdAt)} by ${describeIssuer(issuerIn(metadata))}`,
        `if nobody should have it, run \`plenum credentials retire --accessor ${accessor}\``,
        'credentials-remaining',
      )
}

/** Those that still work. The record forgets the others. */
async function replacedOf(client: VaultClient, holding: Holding, signal: AbortSignal): Promise<SecretIdInfo[]> {
  const { name, files, info } = holding
  // After a renewal that was cut short, the record names the one that is still in the file.
  const recorded = readRecord(files).replaced.filter(({ accessor }) => accessor !== info?.accessor)
  if (recorded.length === 0) return []
  const alive = await listSecretIds(client, AUTH_MOUNT, name, signal)
  return recorded.flatMap(({ accessor }) => {
    const found = alive.find((one) => one.accessor === accessor)
    if (found === undefined) forget(holding, accessor)
    return found ?? []
  })
}

interface Replaced {
  readonly holding: Holding
  readonly old: SecretIdInfo
}

async function destroy(
  hub: OpenHub,
  client: VaultClient,
  replaced: readonly Replaced[],
  { observer, signal }: CredentialOptions,
): Promise<void> {
  // Logged first, because a second run would not find a destroyed one.
  await logRevocation(
    hub,
    { client, observer },
    ...replaced.map(({ holding, old }) => ({
      kind: 'retired-secret-id' as const,
      name: holding.name,
      accessor: old.accessor,
    })),
  )
  for (const { holding, old } of replaced) {
    await destroySecretId(client, AUTH_MOUNT, holding.name, old.accessor, signal)
    forget(holding, old.accessor)
  }
}

function forget({ files }: Holding, accessor: string): void {
  changeRecord(files, ({ replaced }) => ({ replaced: replaced.filter((one) => one.accessor !== accessor) }))
}
