/**
 * Reads and writes the lists from which Airflow and the hosts learn the names under `env_vars`.
 *
 * Invariant: a list is never deleted, because an Airflow that lacks its list does not start.
 */
import { isDeepStrictEqual } from 'node:util'
import { mapBounded } from '../../base/concurrency/index.ts'
import { envVarListsFolder, listsReadBy } from '../../hub/access/env-var-rules.ts'
import { declaredLists, type ListLine, type ListScope, nextLines } from '../env-files/list-lines.ts'
import { type Hub, type HubRole, vaultNameOf } from '../../hub/index.ts'
import { listSecrets, readPolicy, type VaultClient, readSecret, readSecretVersions } from '../../vault/index.ts'
import { isListedVariable } from '../../vault/listed-variables.ts'
import { changeRecord, readRecord, type RecordTarget, type VaultRecord } from '../records/vault-record.ts'
import { unlessDenied } from './unreadable.ts'

export interface ListTarget extends RecordTarget {
  readonly client: VaultClient
  readonly hub: Hub
}

export interface ListOrder {
  readonly scope: ListScope
  /** Limits the work to the lists that can name this project. */
  readonly project?: string | undefined
  readonly isPending: boolean
}

/** `stored` is undefined if Vault lacks the list. */
export interface ComparedList {
  readonly stored: readonly ListLine[] | undefined
  readonly next: readonly ListLine[]
}

function listRecord(path: string): VaultRecord<{ readonly variables: readonly ListLine[] | undefined }> {
  return {
    pathOf: () => path,
    schema: {
      safeParse: ({ variables }) =>
        Array.isArray(variables) && variables.every(isListedVariable)
          ? { data: { variables: variables as unknown as ListLine[] } }
          : {},
    },
    empty: { variables: undefined },
    isLarge: true,
  }
}

/** @throws {CommandError | VaultError} */
export async function readList(at: RecordTarget, path: string): Promise<readonly ListLine[] | undefined> {
  return (await readRecord(listRecord(path), at)).content.variables
}

/** Returns the names that a list lacked at a time, by Vault's clock. None if Vault has no version that old. @throws {VaultError} */
export async function namesAddedSince(at: ListTarget, path: string, time: number): Promise<string[]> {
  const { client, hub, signal } = at
  const { versions = [] } = (await readSecretVersions(client, hub.vault.mount, path, signal)) ?? {}
  const then = versions.findLast(({ createdAt }) => createdAt <= time)
  if (then === undefined || then === versions.at(-1)) return []
  const old = await readSecret(client, hub.vault.mount, path, { version: then.version, signal })
  const text = old.kind === 'found' ? old.data.reveal()['json'] : undefined
  if (typeof text !== 'string') return []
  return ((await readList(at, path)) ?? []).flatMap(({ name }) => (text.includes(`"name":"${name}"`) ? [] : name))
}

/** Includes the lists that plenum.yaml no longer needs, so that they are emptied. */
async function listsOf({ client, hub, signal }: ListTarget, project?: string): Promise<Map<string, ListLine[]>> {
  const folder = envVarListsFolder(hub)
  const own = project && ['team', 'project'].map((kind) => `${kind}-${vaultNameOf(hub, project)}`)
  const central = [...(hub.teams === 'apart' ? [] : ['airflow']), ...(hub.teams === undefined ? [] : ['shared'])]
  const names = own
    ? [...central, ...own.slice(Number(hub.teams === undefined))]
    : await listSecrets(client, hub.vault.mount, folder, signal)
  return new Map([
    ...names.map((name): [string, ListLine[]] => [`${folder}/${name}`, []]),
    ...declaredLists(hub, project),
  ])
}

/** A new list gets every name of the checkout, or its first reader would lack the older ones. */
function nextOf(stored: ComparedList['stored'], declared: readonly ListLine[], order: ListOrder): ListLine[] {
  return nextLines(stored ?? [], declared, stored === undefined ? () => true : order.scope, order.isPending)
}

/** @throws {CommandError | VaultError} */
export async function compareLists(at: ListTarget, order: ListOrder): Promise<ComparedList[]> {
  return mapBounded([...(await listsOf(at, order.project))], at.client.pace, async ([path, declared]) => {
    const stored = await readList(at, path)
    return { stored, next: nextOf(stored, declared, order) }
  })
}

/** Returns whether it has created a list, which no running Airflow reads yet. @throws {CommandError | VaultError} */
export async function publishLists(at: ListTarget, order: ListOrder): Promise<boolean> {
  const needed = declaredLists(at.hub, order.project)
  let isNew = false
  await mapBounded([...(await listsOf(at, order.project))], at.client.pace, ([path, declared]) =>
    changeRecord(listRecord(path), at, ({ variables: stored }) => {
      const variables = nextOf(stored, declared, order)
      if (stored === undefined ? !needed.has(path) : isDeepStrictEqual(stored, variables)) return undefined
      isNew ||= stored === undefined
      return { variables }
    }),
  )
  return isNew
}

/** Whether a process with this role would find its lists. False if the token cannot tell. @throws {VaultError} */
export async function canReadLists(at: ListTarget, { name, purpose }: HubRole): Promise<boolean> {
  const paths = listsReadBy(at.hub, purpose)
  const answer = await unlessDenied(async () => {
    const policy = await readPolicy(at.client, name, at.signal)
    if (!paths.every((path) => policy?.includes(`/data/${path}"`))) return false
    return (await Promise.all(paths.map((path) => readList(at, path)))).every((lines) => lines !== undefined)
  })
  return answer === true
}
