/** Decides whether the members of a hub's only project may use any ID, and ends that when a second project arrives. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Hub, isConfined, isGrantPolicy, PROJECT, projectNamed, type VaultTarget } from '../../hub/index.ts'
import { roleName } from '../../hub/access/access.ts'
import { HUB } from '../../hub/formats/marks.ts'
import { ANY_ID, withoutAnyIdRules } from '../../hub/access/people-policies.ts'
import { PERSON_ROLES } from '../../hub/access/people-roles.ts'
import { listAllSecrets, listPolicies, readPolicy, readSecretVersions, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'
import { changePolicies } from './write-policy.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface AnyIdOptions {
  readonly client: VaultClient
  readonly target: VaultTarget
  readonly signal: AbortSignal
}

/**
 * True if Vault, too, knows only one project, and the folders of connections and variables have nothing but its entries.
 * Never for a confined hub, which could not narrow its policies before it writes a second project's entries.
 * @throws {VaultError}
 */
export async function allowsAnyId(hub: Hub, { client, target, signal }: AnyIdOptions): Promise<boolean> {
  const [only, second] = hub.projects
  if (only === undefined || second !== undefined || hub.teams !== undefined || isConfined(target)) return false
  const { mount, connections, variables } = hub.vault
  const declared = new Set(hub.entries.map(({ path }) => path))
  const isOwn = async (path: string): Promise<boolean> => {
    const marks = declared.has(path)
      ? undefined
      : (await readSecretVersions(client, mount, path, signal))?.customMetadata
    return marks === undefined || (marks[HUB] === hub.name && projectNamed(hub, marks[PROJECT]) === only.name)
  }
  const isAlone = await unlessDenied(async () => {
    for (const folder of [connections, variables]) {
      const names = await listAllSecrets(client, mount, folder, { concurrency: client.pace, signal })
      if ((await mapBounded(names, client.pace, (name) => isOwn(`${folder}/${name}`))).includes(false)) return false
    }
    // A project's members may not list policies. They cannot write any either.
    const policies = await unlessDenied(() => listPolicies(client, signal))
    return policies === 'hidden' || countProjects(hub, policies) <= 1
  })
  return isAlone === true
}

/** Call it before writing a second project's entries or user policies. Needs no declarations. @throws {VaultError} */
export async function withdrawAnyId(hub: Hub, { client, target, signal }: AnyIdOptions): Promise<void> {
  if (hub.projects.length < 2 || isConfined(target)) return
  const listed = await unlessDenied(() => listPolicies(client, signal))
  if (listed === 'hidden') return
  const names = listed.filter((name) => isGrantPolicy(hub, name))
  // With one project, each role has two policies: the hub's and the project's. A pipeline leaves a removed project's.
  if (names.length > 2 * PERSON_ROLES.length && countProjects(hub, listed) > 1) return
  await changePolicies({ client, hub, signal }, async (edit) => {
    for (const name of names) {
      if (!(await unlessDenied(() => readPolicy(client, name, signal)))?.includes(ANY_ID)) continue
      if ((await unlessDenied(() => edit(name, (text) => text && withoutAnyIdRules(text)))) === 'hidden')
        throw new CommandError(
          'entry-denied',
          `policy ${name} covers the new project, and this token may not change it`,
          {
            hint: `ask the hub's operator to run ${plenum('apply')}`,
          },
        )
    }
  })
}

function countProjects(hub: Hub, policies: readonly string[]): number {
  return policies.filter((name) => name.startsWith(roleName(hub, { kind: 'project', project: '' }))).length
}
