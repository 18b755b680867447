/** Creates a role and credentials for unattended backups. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type AccountOptions, setUpTimerAccount, setUpTimerLogin } from '../../core/credentials/timer-login.ts'
import { backupTimerRole } from '../../core/credentials/timer-roles.ts'
import { type EntryOptions, inChangeSession } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { describeNeighbours, isConfined, type PlatformLogin } from '../../hub/index.ts'
import { warn } from '../../core/runtime/observer.ts'

/**
 * Creates the backup role and its credentials, reusing a secret ID that still works. Needs an operator's token.
 * @throws {CommandError | VaultError}
 */
export async function setUpBackup(
  open: OpenHub,
  options: EntryOptions & PreviewOptions,
): Promise<{ role: string; folder: string }> {
  if (open.target.kind !== 'remote')
    throw usageError(
      `backups of the ${open.target.kind === 'service' ? 'OpenBao service' : 'embedded server'} do not need credentials, so there is nothing to set up`,
      'use -e to select an environment on another server',
    )
  warnOfNeighbours(open, options)
  const role = backupTimerRole(open.hub)
  return inChangeSession(open, options, async (session) => {
    const setUp = () => setUpTimerLogin(open, role, session)
    const folder = await (isConfined(open.target) ? unlessDenied(setUp) : setUp())
    if (folder !== 'hidden') return { role: role.name, folder }
    throw new CommandError(
      'administrator-needed',
      `the current token cannot issue credentials for role ${role.name}: the environment sets \`confined: true\`, which limits Plenum's permissions in Vault`,
      {
        hint: "the backup role can read other teams' secrets, so ask Vault's administrator to run this command with an admin token in VAULT_TOKEN",
      },
    )
  })
}

/**
 * Creates the backup role for a CronJob, which logs in with its service account. Needs an operator's token.
 * @throws {CommandError | VaultError}
 */
export function setUpBackupAccount(
  open: OpenHub,
  account: PlatformLogin,
  options: EntryOptions & AccountOptions & PreviewOptions,
): Promise<void> {
  warnOfNeighbours(open, options)
  return inChangeSession(open, options, (session) =>
    setUpTimerAccount(open, backupTimerRole(open.hub), account, session, options),
  )
}

function warnOfNeighbours({ hub, target, environment }: OpenHub, { observer }: EntryOptions): void {
  const others = describeNeighbours(hub, target)
  if (others === undefined) return
  warn(
    observer,
    `the backup role of ${environment} can also read the entries of ${others}`,
    'a backup covers the whole Vault, so protect its credentials like those of production',
  )
}
