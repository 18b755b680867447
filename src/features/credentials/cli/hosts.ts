/** `plenum credentials invite` and `join`, and the renewal on a host that has joined. */
import { resolve } from 'node:path'
import { shellQuote } from '../../../airflow/index.ts'
import { describeFailure, usageError } from '../../../base/findings/failure.ts'
import { isoOrNull, isoSecond } from '../../../base/text/time.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { readInvitation } from '../../../terminal/invitation.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { inviteAirflowHost, previewAirflowInvitation } from '../host/invite.ts'
import { type Joined, joinHost, planJoin } from '../host/join.ts'
import { findUnconnected, renewAirflowHost } from '../host/renew.ts'
import type { InviteFlags, JoinFlags, RenewFlags } from './options.ts'

export async function invite(options: InviteFlags, screen: Screen, name: string | undefined): Promise<number> {
  const { host, lifetime: lifetimeMs } = options
  if (host === undefined) throw usageError('missing --host <name>', 'for example, --host airflow.example.com')
  const hub = openHub(options, screen, 'unchecked')
  const how = { host, role: name, lifetimeMs, observer: screen }
  if (options.dryRun === true)
    return concludeDryRun(screen, await interruptible((signal) => previewAirflowInvitation(hub, { ...how, signal })))
  const { token, expiresAt, role } = await interruptible((signal) => inviteAirflowHost(hub, { ...how, signal }))
  screen.print(token.reveal())
  screen.say(`invited ${host} for role ${role}: the invitation works once, until ${isoSecond(expiresAt)}`)
  if (screen.io.stdout.isTTY === true) screen.say('run `plenum credentials join` on that host as root, and paste it')
  screen.document({ host, role, invitation: token.reveal(), expiresAt: isoOrNull(expiresAt) })
  return 0
}

export async function join(options: JoinFlags, screen: Screen): Promise<number> {
  const invitation = await readInvitation('airflow', screen)
  const python = options.python === undefined ? undefined : resolve(options.python)
  const how = { user: options.user ?? 'airflow', python, overwrite: options.overwrite, observer: screen }
  const plan = await interruptible((signal) => planJoin(invitation, { ...how, signal }))
  if (options.dryRun === true) return concludeDryRun(screen, plan.changes)
  for (const change of plan.changes) screen.say(change)
  if (!(await confirmOrFail(`connect this host to ${invitation.hub} (${invitation.environment})`, options, screen))) {
    screen.say('nothing was changed')
    return 1
  }
  return printJoined(await interruptible((signal) => joinHost(plan, { ...how, signal })), screen)
}

function printJoined(joined: Joined, screen: Screen): number {
  const { services, settings, timer, checks } = joined
  for (const { name, state, message, hint } of checks)
    if (state === 'ok') screen.print(`${name}: ${message}`)
    else if (state === 'problem') screen.fail(`${name}: ${message}`, hint, 'install-failed')
    else screen.warn(`${name} was not checked: ${message}`, hint)
  if (checks.some(({ state }) => state === 'ok'))
    screen.say('the check used a new process, and did not compare values: `plenum verify` does')
  if (checks.every(({ name }) => name !== timer)) screen.say(`${timer} keeps the credentials fresh`)
  screen.print(
    services.length > 0
      ? `restart Airflow to use the new settings: systemctl restart ${services.map(shellQuote).join(' ')}`
      : `no systemd service runs as Airflow's user, so set these variables for Airflow and restart it:\n${settings.replaceAll(/^#.*\n/gm, '').trimEnd()}`,
  )
  screen.document(joined)
  return checks.some(({ state }) => state === 'problem') ? 1 : 0
}

export async function renewOnHost(
  loginFile: string,
  { due, olderThan, dryRun, schedule }: RenewFlags,
  screen: Screen,
  roles: readonly string[],
): Promise<number> {
  if (roles.length > 0 || (due ?? olderThan ?? dryRun ?? schedule) !== undefined)
    throw usageError(
      '--host-login cannot be combined with a role, --due, --older-than, --dry-run or --schedule',
      'to replace the secret IDs of a host now, invite it again',
    )
  // The renewal must not depend on this check.
  const unconnected = await findUnconnected(resolve(loginFile)).catch((error: unknown) => {
    screen.warn(`could not check Airflow's services: ${describeFailure(error).problems[0]?.message}`)
    return []
  })
  for (const unit of unconnected)
    screen.warn(
      `Vault's settings are missing or overridden in ${unit}`,
      'check its start script, or invite this host again',
    )
  const renewed = await interruptible((signal) => renewAirflowHost(resolve(loginFile), { signal, unconnected }))
  const { expiresAt, issued, retired, waiting, denied } = renewed
  for (const role of issued) screen.say(`issued a new secret ID for role ${role}: Airflow uses it after a restart`)
  for (const role of retired) screen.say(`revoked the old secret ID of role ${role}`)
  for (const role of waiting) screen.say(`the old secret ID of role ${role} stays valid until Airflow has restarted`)
  for (const { error } of denied) screen.fail(error.message, error.hint, error.code)
  if (expiresAt !== undefined) screen.say(`this host's login is valid until ${isoSecond(expiresAt)}`)
  screen.document({ ...renewed, expiresAt: isoOrNull(expiresAt), denied: denied.map(({ role }) => role) })
  return denied.length === 0 ? 0 : 1
}
