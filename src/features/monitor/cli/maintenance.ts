/** `plenum monitor invite` and `plenum monitor join`. */
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { isoOrNull, isoSecond } from '../../../base/text/time.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { requireSystemdHost } from '../../../core/systemd/host.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { readTextFile } from '../../../terminal/input.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { readInvitation } from '../../../terminal/invitation.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { sharesFromFiles } from '../../../terminal/unseal-shares.ts'
import { identitiesOf } from '../../cluster/cli/index.ts'
import type { SettingsReview } from '../approved-settings.ts'
import { inviteMaintenanceHost, previewMaintenanceInvitation } from '../invite.ts'
import { type JoinedService, joinMaintenance, previewJoin } from '../join.ts'
import type { InviteFlags, JoinFlags } from './options.ts'
import { requireRunnerApart } from '../../../core/hosts/runner.ts'
import { approveSettings } from './settings.ts'

export async function invite(flags: InviteFlags, screen: Screen): Promise<number> {
  const { host, lifetime: lifetimeMs } = flags
  if (flags.autoUnseal !== true && (flags.identity ?? flags.shares) !== undefined)
    throw usageError('--identity and --shares need --auto-unseal')
  const hub = openHub(flags, screen, 'unchecked')
  const identities = identitiesOf(flags, screen)
  const shares = flags.shares && (await sharesFromFiles(flags.shares, identities, screen.io))
  const autoUnseal = flags.autoUnseal === true ? { shares, identities } : undefined
  const variables = flags.variables === undefined ? undefined : readTextFile(flags.variables)
  const approve = (review: SettingsReview) => approveSettings(review, host, flags, screen)
  const how = { host, lifetimeMs, autoUnseal, variables, approve, observer: screen }
  if (flags.dryRun === true)
    return concludeDryRun(
      screen,
      await interruptible((signal) => previewMaintenanceInvitation(hub, { ...how, signal })),
    )
  const invitation = await interruptible((signal) => inviteMaintenanceHost(hub, { ...how, signal }))
  if (invitation === undefined) {
    screen.say('nothing was changed')
    return 1
  }
  const { token, expiresAt } = invitation
  if (autoUnseal !== undefined)
    screen.warn(
      `${host} gets the unseal shares: root there, and anyone with a copy of its disk, can decrypt Vault's data`,
    )
  screen.say(`pass this invitation to \`plenum monitor join\` on ${host}; it works once, until ${isoSecond(expiresAt)}`)
  screen.print(token.reveal())
  screen.document({ host, invitation: token.reveal(), expiresAt: isoOrNull(expiresAt) })
  return 0
}

export async function join(flags: JoinFlags, screen: Screen): Promise<number> {
  await requireSystemdHost('User=nobody')
  requireRunnerApart('maintenance')
  const invitation = await readInvitation('maintenance', screen)
  return interruptible(async (signal) => {
    const changes = await previewJoin(invitation, signal)
    if (flags.dryRun === true) return concludeDryRun(screen, changes)
    screen.say(`for ${invitation.hub} (${invitation.environment}) at ${visible(invitation.vault.addresses[0])}:`)
    for (const change of changes) screen.say(`  ${change}`)
    if (!(await confirmOrFail('install the maintenance service', flags, screen))) return 1
    const joined = await joinMaintenance(invitation, { observer: screen, signal })
    screen.document(joined)
    return report(joined, screen)
  })
}

function report({ unit, role, detail, jobs, unsealsServer }: JoinedService, screen: Screen): number {
  screen.print(`${unit} is installed and ${role === 'standby' ? 'on standby' : role}${detail ? `: ${detail}` : ''}`)
  const results = role === 'active' ? Object.entries(jobs) : []
  for (const [name, result] of results)
    screen.print(
      `  ${name.padEnd(12)}${result === null ? 'still running' : result.error ? `FAILED: ${result.error}` : 'ok'}`,
    )
  if (unsealsServer) screen.say('the server on this host now unseals itself at every start')
  if (role !== 'failing' && results.every(([, result]) => !result?.failures)) return 0
  screen.say(`the service keeps retrying: fix the cause, or see \`journalctl -u ${unit}\``)
  return 1
}
