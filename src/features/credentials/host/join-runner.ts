/** `plenum credentials join` on a CI runner: gives the jobs' user the credentials of a pipeline's role. */
import { existsSync } from 'node:fs'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { checkInvitation, type Invitation } from '../../../core/hosts/invitation.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { requireRunnerApart, RUNNER_FILE } from '../../../core/hosts/runner.ts'
import { requireSystemdHost } from '../../../core/systemd/host.ts'
import { install } from '../../../core/systemd/installation.ts'
import { requireAccount } from './account.ts'
import { readDelivery } from './delivery.ts'
import { describeLogin, joinWith, withLogins } from './install.ts'
import type { Joined, JoinOptions, JoinPlan } from './join.ts'
import { layoutOf } from '../../../core/hosts/layout.ts'

type RunnerPlan = Omit<JoinPlan, 'services' | 'server' | 'isFirst'> & { readonly services?: undefined }

/** Changes nothing, and leaves the invitation unused. @throws {CommandError | VaultError} */
export async function planRunnerJoin(
  invitation: Invitation,
  { user, overwrite, signal }: JoinOptions,
): Promise<RunnerPlan> {
  await requireSystemdHost()
  requireRunnerApart('ci')
  if (user === undefined) throw usageError('missing --user <name>', "name the user that runs the pipeline's jobs")
  const account = await requireAccount(user, "pass --user with the unprivileged user that runs the pipeline's jobs")
  const layout = layoutOf(invitation)
  const { loginFile } = layout
  const role = invitation.roles[0]?.short
  const isOther = () => readHostLogin(loginFile).roles[0]?.short !== role || readDelivery(loginFile).uid !== account.uid
  if (overwrite !== true && existsSync(loginFile) && isOther())
    throw new CommandError('host-unfit', 'this runner has joined with another user or role; nothing was changed', {
      hint: 'to take the credentials away from them, pass --overwrite',
    })
  await checkInvitation(invitation, signal)
  const changes = [
    describeLogin(invitation, layout),
    `write the credentials of role ${role} to ${layout.airflowFolder}: EVERY job of user ${account.name} can read them`,
    `enable and start ${layout.unit}.timer`,
  ]
  return { invitation, layout, account, changes }
}

/** @throws {CommandError | VaultError} */
export function joinRunner(
  { invitation, layout, account }: RunnerPlan,
  options: JoinOptions,
): Promise<Pick<Joined, 'timer' | 'checks'>> {
  const folder = layout.airflowFolder
  const text = JSON.stringify({ vault: invitation.vault })
  const files = invitation.roles.map(({ short }) => ({ name: RUNNER_FILE, text, role: short }))
  return joinWith(invitation, options, (redeemed) =>
    install(withLogins(layout, redeemed, { folder, uid: account.uid, files }, [account]), async () => ({ checks: [] })),
  )
}
