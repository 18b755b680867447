/** Computes the env files of a project's compose services from Vault. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { type ContainerEnv, containerEnvsOf } from '../../hub/env-vars.ts'
import { roleName } from '../../hub/access/access.ts'
import { deniedPatterns, denialsIn } from '../../hub/access/denials.ts'
import type { Hub } from '../../hub/index.ts'
import { readPolicy, readSecret, type VaultClient } from '../../vault/index.ts'
import { ignoring } from '../../vault/errors.ts'
import { type ListedVariable, textAtKeys } from '../../vault/listed-variables.ts'
import { listedVariable } from './list-lines.ts'
import { ENV_LINES, fitsFormat } from './env-text.ts'

export type ListedEnv = ContainerEnv<ListedVariable>

export interface EnvContent {
  readonly values: ReadonlyMap<string, Sensitive<string>>
  readonly text: Sensitive<string>
  /** Why each of the other variables is left out. */
  readonly problems: readonly string[]
}

/** The whole file on a host that was not invited for the project. */
export const NOT_INVITED = '# This host was not invited for the project.\n'

export const NO_VALUE = 'has no value for it'

export function listedEnvs(hub: Hub): ListedEnv[] {
  return containerEnvsOf(hub).map((one) => ({ ...one, variables: one.variables.map(listedVariable) }))
}

interface Reader {
  readonly client: VaultClient
  readonly mount: string
  readonly signal?: AbortSignal
}

/** Reads with a person's token, which a revocation does not stop, so it leaves out what the project is denied. @throws {VaultError} */
export async function readContainerEnv(at: Reader & { readonly hub: Hub }, env: ListedEnv): Promise<EnvContent> {
  const role = roleName(at.hub, { kind: 'project', project: env.project })
  const policy = (await readPolicy(at.client, role, at.signal).catch(ignoring('vault-denied'))) ?? ''
  const denied = new Set(denialsIn(policy).flatMap(({ of, isWhole }) => (isWhole ? [] : deniedPatterns(policy, of))))
  return contentOf(at, env, async (path, read) => (denied.has(`${at.mount}/data/${path}`) ? undefined : read()))
}

/** Reads with the project's own token. A denied entry does not hold back the others. @throws {VaultError} */
export function readOwnEnv(at: Reader, env: ListedEnv): Promise<EnvContent> {
  return contentOf(at, env, (_, read) => read().catch(ignoring('vault-denied')))
}

async function contentOf(
  { client, mount, signal }: Reader,
  { service, variables }: ListedEnv,
  unlessRevoked: <T>(path: string, read: () => Promise<T>) => Promise<T | undefined>,
): Promise<EnvContent> {
  const paths = [...new Set(variables.map(({ path }) => path))]
  const reads = new Map(
    await mapBounded(paths, client.pace, async (path) => {
      const read = await unlessRevoked(path, () => readSecret(client, mount, path, { exactNumbers: true, signal }))
      return [path, read] as const
    }),
  )
  const values = new Map<string, Sensitive<string>>()
  const problems: string[] = []
  for (const { name, path, keys } of variables) {
    const read = reads.get(path)
    if (read === undefined) {
      problems.push(`service ${service} does not get ${name}: ${path} is revoked, or the project may not read it`)
      continue
    }
    const value = read.kind === 'found' ? textAtKeys(read.data, keys) : undefined
    const why = value === undefined ? `${path} ${NO_VALUE}` : 'it is over 64 KiB or contains NUL'
    if (value !== undefined && fitsFormat(value, 'compose')) values.set(name, value)
    else problems.push(`service ${service} does not get ${name}: ${why}`)
  }
  // Sorted, so that the order in plenum.yaml does not make a file look outdated.
  const lines = [...values].map(([name, value]) => `${ENV_LINES.compose(name, value.reveal())}\n`).sort()
  return { values, problems, text: sensitive(lines.join('')) }
}
