/** Tells the user how a new name under `env_vars` reaches the hosts that have joined. Their lists come with an invitation. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { NamedEnvVar } from '../../core/entries/env-vars.ts'
import type { Session } from '../../core/entries/find.ts'
import { listHosts } from '../../core/health/host-reports.ts'
import { DEFAULT_LIFETIME_MS } from '../../core/hosts/invite.ts'
import { type HostName, hostRoleName, inviteCommand } from '../../hub/access/host-roles.ts'
import { containersOf, envVarsOf } from '../../hub/env-vars.ts'
import { accessOf, AUTH_MOUNT, centralReader, isReader, shortRoleName } from '../../hub/index.ts'
import { reopenHub } from '../../core/runtime/open-hub.ts'
import { readRole } from '../../vault/index.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

export async function deliverySteps(session: Session, variable: NamedEnvVar): Promise<string[]> {
  const { environment, target, client } = session
  if (target.airflowLocation?.kubernetes !== undefined) return []
  const current = { ...session, ...reopenHub(session, 'unchecked') }
  const commands = await unlessDenied(async () => {
    const hosts = await listHosts(session, 'airflow')
    return (await mapBounded(hosts, client.pace, (host) => rejoinCommand(current, host, variable))).flat()
  })
  if (commands === 'hidden' || commands.length === 0)
    return [
      `Airflow learns the new name from ${plenum('up', environment)}, or from a new invitation if its host has joined`,
    ]
  return [
    `to deliver ${variable.name}, run:`,
    ...[commandLine('apply', environment), ...commands].map((one) => `  ${one}`),
  ]
}

/** Repeats the host's last invitation. Returns nothing for a host that is revoked or does not get the variable. */
async function rejoinCommand(
  { hub, target, environment, client, signal }: Session,
  host: HostName & { readonly policy: string | undefined },
  { name, entry, ...variable }: NamedEnvVar,
): Promise<string[]> {
  const roles = accessOf(hub, target).roles.filter((one) => host.policy?.includes(`/${one.name}/role-id"`))
  const reader = roles.find(({ purpose }) => isReader(purpose))
  const isForContainers = containersOf(variable).length > 0
  if (reader === undefined || !(isForContainers || envVarsOf(hub, reader.purpose).some((one) => one.name === name)))
    return []
  const projects = roles.flatMap(({ purpose }) => (purpose.kind === 'project' ? purpose.project : []))
  // Without a role's name, the invitation includes the writing role.
  const isDefault =
    reader.purpose.kind === centralReader(hub).kind &&
    (target.airflowWrites === true) === roles.some(({ purpose }) => purpose.kind === 'writer')
  const seconds = Number((await readRole(client, AUTH_MOUNT, hostRoleName(hub, host), signal))?.['secret_id_ttl'])
  const words = [
    inviteCommand({ ...host, environment }),
    ...(isDefault ? [] : [shortRoleName(reader)]),
    ...[...new Set([...projects, ...(isForContainers ? [entry.project] : [])])].map((one) => `--project ${one}`),
    ...(seconds > 0 && seconds * 1000 !== DEFAULT_LIFETIME_MS ? [`--lifetime ${seconds}s`] : []),
  ]
  return [`${words.join(' ')} | ssh root@${host.host} plenum credentials join --yes`]
}
