/** `plenum credentials assign`: names a joined host for a project's compose services. Its timer then obtains that login. */
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { inSession } from '../../../core/entries/find.ts'
import { readAirflowHosts } from '../../../core/health/host-reports.ts'
import { rolesOnHost } from '../../../core/hosts/files.ts'
import { readIssuable } from '../../../core/hosts/session.ts'
import { isOwnRelease, renewedOrder, writeOrder } from '../../../core/reconcile/host-orders.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { inviteCommand } from '../../../hub/access/host-roles.ts'
import { composeProject, requireLists } from './invite.ts'

interface AssignOptions extends OperationOptions {
  readonly host: string
  readonly project: string
  readonly isDryRun: boolean
}

/** Returns false if the host has the project already. @throws {CommandError | VaultError} */
export function assignProject(hub: OpenHub, options: AssignOptions): Promise<boolean> {
  const { host, isDryRun } = options
  const project = composeProject(hub, options.project)
  return inSession(hub, options, 'change', async (session) => {
    const stored = (await readAirflowHosts(session)).find((one) => one.host === host && !one.isRevoked)?.order
    if (stored?.assignment.projects.includes(project)) return false
    const assignment = { ...stored?.assignment, projects: [...(stored?.assignment.projects ?? []), project] }
    const next = stored && renewedOrder(session, host, stored, assignment)
    if (next === undefined) {
      const invite = inviteCommand({ purpose: 'airflow', host, environment: hub.environment })
      throw new CommandError('host-login', `host ${host} has not joined with this release, or is revoked`, {
        hint: `run \`${invite} --project ${options.project}\`, and join with that invitation`,
      })
    }
    if (!isOwnRelease(next))
      throw new CommandError('upgrade-needed', `the files of host ${host} are from Plenum ${next.stored.release}`, {
        hint: `run ${plenum('upgrade')} with the newer release`,
      })
    for (const role of next.order.roles) {
      const found = await readIssuable(session, role)
      if (found instanceof CommandError) throw found
    }
    await requireLists(session, rolesOnHost(session, assignment)?.projects ?? [])
    if (!isDryRun) await writeOrder(session, next)
    return true
  })
}
