/** Gives unattended backups a login on a Vault that `plenum cluster harden` did not set up. */
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type AccountOptions, setUpTimerAccount, setUpTimerLogin } from '../../core/credentials/timer-login.ts'
import { backupTimerRole } from '../../core/credentials/timer-roles.ts'
import { type EntryOptions, inSession } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isConfined, type PlatformLogin } from '../../hub/index.ts'

/** Needs an operator's token, and keeps a secret ID that works. @throws {CommandError | VaultError} */
export async function setUpBackup(open: OpenHub, options: EntryOptions): Promise<{ role: string; folder: string }> {
  if (open.target.kind === 'embedded')
    throw wrongCall('backups of the embedded server need no login', "choose another server's environment with -e")
  const role = backupTimerRole(open.hub)
  return inSession(open, options, 'change', async (session) => {
    const setUp = () => setUpTimerLogin(open, role, session)
    const folder = await (isConfined(open.target) ? unlessDenied(setUp) : setUp())
    if (folder !== 'hidden') return { role: role.name, folder }
    throw new CommandError('administrator-needed', `a confined token may not issue credentials of ${role.name}`, {
      hint: "that role reads other teams' secrets: Vault's administrator runs this, with their token in VAULT_TOKEN",
    })
  })
}

/** For a CronJob, which logs in with its service account. Needs an operator's token. @throws {CommandError | VaultError} */
export function setUpBackupAccount(
  open: OpenHub,
  account: PlatformLogin,
  options: EntryOptions & AccountOptions,
): Promise<void> {
  return inSession(open, options, 'change', (session) =>
    setUpTimerAccount(open, backupTimerRole(open.hub), account, session, options),
  )
}
