/** `plenum monitor invite`: sets up the roles of the maintenance service, and wraps what its host needs. */
import { resolve } from 'node:path'
import type { Identities } from '../../base/encryption/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { keyFolderOf, readKeySet } from '../../core/cluster/key-folder.ts'
import { writeTimerRole } from '../../core/credentials/timer-login.ts'
import { backupTimerRole, monitorRole, rotateRole } from '../../core/credentials/timer-roles.ts'
import { type EntryOptions, inChangeSession, type Session } from '../../core/entries/find.ts'
import { declarationsDigest } from '../../core/schedule/declarations.ts'
import { pinnedSettings } from '../../core/schedule/pinned.ts'
import { changePublished } from '../../core/health/published.ts'
import {
  type CreatedInvitation,
  createInvitation,
  describeInvitation,
  requireInvitable,
} from '../../core/hosts/invite.ts'
import { KEY_SET } from '../../core/records/key-set.ts'
import { changeRecord } from '../../core/records/vault-record.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { redeployHint } from '../../hub/formats/heartbeat-format.ts'
import { listenAddressOf } from '../../hub/schema/maintenance-schema.ts'
import { sealStatus } from '../../vault/index.ts'
import { openKeyFiles, requireWorkingShares } from '../cluster/index.ts'
import { recordApproval, reviewSettings, type SettingsReview, hostsWithShares } from './approved-settings.ts'
import { settingsOf } from './maintenance.ts'
import { canFollow, copyOfHub, sendCopy } from './sent-copy.ts'
import { WEBHOOK_VARIABLE, webhookUrl } from './webhook.ts'
import { parseEnv } from 'node:util'
import { unlessDenied } from '../../core/apply/index.ts'

export interface InviteOptions extends EntryOptions {
  readonly host: string
  readonly lifetimeMs: number
  /** The contents of the service's environment file. Default: the host keeps the file that it has. */
  readonly variables?: Sensitive<string> | undefined
  /** Sends unseal shares: these, or else those that the identities decrypt. Default: the host keeps any that it has. */
  readonly autoUnseal?:
    | { readonly shares: readonly Sensitive<string>[] | undefined; readonly identities: Identities }
    | undefined
  /** Gets the pinned settings that differ from the last confirmed ones, before anything is written. */
  readonly approve: (review: SettingsReview) => Promise<boolean>
}

/** Returns undefined if the settings are declined. @throws {CommandError | VaultError} */
export async function inviteMaintenanceHost(
  open: OpenHub,
  options: InviteOptions,
): Promise<CreatedInvitation | undefined> {
  const { variables, autoUnseal } = options
  const { timers, order, delivery } = await planInvitation(open, options)
  const pinned = pinnedSettings(open)
  return inChangeSession(open, options, async (session) => {
    await warnOfCommandsBesideShares(session, options)
    if (!(await options.approve(await reviewSettings(session, pinned)))) return undefined
    const shares = autoUnseal && (await unsealShares(session, autoUnseal))
    for (const role of timers) await writeTimerRole(open, role, session)
    const details = sensitive(JSON.parse(JSON.stringify({ ...delivery, variables: variables?.reveal(), shares })))
    const invitation = await createInvitation(session, { ...order, details })
    await sendCopy(session, { files: delivery.files, hubFile: delivery.hubFile })
    await recordApproval(session, pinned, shares && options.host)
    // `cluster init` could not write this record, because the hub had no mount yet.
    await changeRecord(KEY_SET, session, (stored) => (stored ? undefined : readKeySet(keyFolderOf(open))))
    await changePublished(session, async () => ({ maintenance: declarationsDigest(open) }))
    return invitation
  })
}

/** Returns the changes that `inviteMaintenanceHost` would make. Tests no unseal share. @throws {CommandError | VaultError} */
export async function previewMaintenanceInvitation(open: OpenHub, options: InviteOptions): Promise<string[]> {
  const { timers, order, delivery } = await planInvitation(open, options)
  const changes: string[] = []
  const preview = (change: string): void => void changes.push(change)
  await inChangeSession(open, { ...options, preview }, async (session) => {
    await warnOfCommandsBesideShares(session, options)
    await options.approve(await reviewSettings(session, pinnedSettings(open)))
    for (const role of timers) await writeTimerRole(open, role, session)
  })
  const secrets = [options.variables && 'the variables', options.autoUnseal && 'the unseal shares']
  const sent = [...delivery.files.map(({ path }) => path), ...secrets.flatMap((one) => one ?? [])]
  return [...changes, ...describeInvitation(open.hub, order), `send ${sent.join(', ')} with the invitation`]
}

async function planInvitation(open: OpenHub, { host, lifetimeMs, variables, observer }: InviteOptions) {
  const settings = settingsOf(open)
  const { backup } = settings
  requireInvitable(open, { host, lifetimeMs })
  if (settings.kubernetes !== undefined)
    throw usageError(`the maintenance service of ${open.environment} runs in Kubernetes`, redeployHint())
  if (variables !== undefined) webhookUrl(parseEnv(variables.reveal())[WEBHOOK_VARIABLE])
  const timers = rolesOfService(open)
  const delivery = {
    ...(await copyOfHub(open, observer)),
    listen: listenAddressOf(settings),
    backupFolder: backup?.to.startsWith('/') === true ? resolve(backup.to) : undefined,
  }
  return { timers, delivery, order: { purpose: 'maintenance', host, lifetimeMs, roles: timers } as const }
}

function rolesOfService(open: OpenHub): ReturnType<typeof monitorRole>[] {
  const { hub, target } = open
  return [
    monitorRole(open),
    rotateRole(hub),
    ...(target.maintenance?.backup === undefined ? [] : [backupTimerRole(hub)]),
  ]
}

/**
 * Sends a joined service the pinned settings that have changed, once `approve` agrees. Does nothing for a token that may
 * not, or if the change needs an invitation: `plenum status` reports both. Returns whether it has sent any.
 * @throws {CommandError | VaultError}
 */
export async function sendChangedSettings(session: Session, approve: InviteOptions['approve']): Promise<boolean> {
  const { maintenance } = session.target
  if (maintenance === undefined || maintenance.kubernetes !== undefined) return false
  const pinned = pinnedSettings(session)
  const review = await unlessDenied(() => reviewSettings(session, pinned))
  if (review === 'hidden' || review.changes.length === 0 || !(await canFollow(session))) return false
  const copy = await copyOfHub(session, session.observer)
  for (const host of await hostsWithShares(session)) await warnOfCommandsBesideShares(session, { ...session, host })
  if (!(await approve(review))) return false
  for (const role of rolesOfService(session)) await writeTimerRole(session, role, session)
  await sendCopy(session, copy)
  await recordApproval(session, pinned)
  await changePublished(session, async () => ({ maintenance: declarationsDigest(session) }))
  return true
}

async function warnOfCommandsBesideShares(
  session: Session,
  { host, autoUnseal, observer }: Pick<InviteOptions, 'host' | 'autoUnseal' | 'observer'>,
): Promise<void> {
  if (!session.hub.entries.some(({ rotate }) => rotate?.by === 'command')) return
  if (autoUnseal === undefined && !(await hostsWithShares(session)).includes(host)) return
  warn(
    observer,
    `rotation commands will run on ${host} beside the unseal shares of ${autoUnseal ? 'this' : 'an earlier'} invitation, which give full control of Vault`,
    'review each script as you would an administrator, or rotate those entries `by: hand`',
  )
}

async function unsealShares(session: Session, given: NonNullable<InviteOptions['autoUnseal']>): Promise<string[]> {
  const { type, threshold } = await sealStatus(session.client, session.signal)
  if (type !== 'shamir') throw usageError(`this Vault unseals itself with its ${type} seal`, 'omit --auto-unseal')
  const keys = keyFolderOf(session)
  const found =
    given.shares ?? (given.identities.files.length > 0 ? await openKeyFiles(keys, 'share', given.identities) : [])
  const shares = [...new Set(found.map((share) => share.reveal().trim()))]
  if (shares.length < threshold)
    throw usageError(
      `--auto-unseal needs ${threshold} of the unseal shares, but got ${shares.length}`,
      'pass --identity or --shares for each holder',
    )
  const chosen = shares.slice(0, threshold)
  // Otherwise, a wrong or replaced share would show only at the next restart.
  const { observer, signal } = session
  await requireWorkingShares(session, { observer, signal, shares: async () => chosen.map((share) => sensitive(share)) })
  return chosen
}
