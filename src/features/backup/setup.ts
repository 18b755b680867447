/** Creates a role and credentials for unattended backups, on a Vault that `plenum cluster harden` did not set up. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type AccountOptions, setUpTimerAccount, setUpTimerLogin } from '../../core/credentials/timer-login.ts'
import { backupTimerRole } from '../../core/credentials/timer-roles.ts'
import { type EntryOptions, inChangeSession } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { isConfined, type PlatformLogin } from '../../hub/index.ts'

/**
 * Creates the backup role and its credentials, reusing a secret ID that still works. Needs an operator's token.
 * @throws {CommandError | VaultError}
 */
export async function setUpBackup(
  open: OpenHub,
  options: EntryOptions & PreviewOptions,
): Promise<{ role: string; folder: string }> {
  if (open.target.kind === 'embedded')
    throw usageError(
      'backups of the embedded server do not need credentials, so there is nothing to set up',
      'use -e to select an environment on another server',
    )
  const role = backupTimerRole(open.hub)
  return inChangeSession(open, options, async (session) => {
    const setUp = () => setUpTimerLogin(open, role, session)
    const folder = await (isConfined(open.target) ? unlessDenied(setUp) : setUp())
    if (folder !== 'hidden') return { role: role.name, folder }
    throw new CommandError(
      'administrator-needed',
      `this token cannot issue credentials for role ${role.name}, because the environment has \`confined: true\``,
      {
        hint: "this role can read other teams' secrets: ask Vault's administrator to run this command with their token in VAULT_TOKEN",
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
  return inChangeSession(open, options, (session) =>
    setUpTimerAccount(open, backupTimerRole(open.hub), account, session, options),
  )
}
