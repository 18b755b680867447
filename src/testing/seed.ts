/**
 * Writes a test's hub and secrets to the server. It uses the same plan and apply code as the CLI, so the mounts,
 * policies, roles and entries match what `plenum apply` creates.
 *
 * For a declared entry, the test's values replace the references in plenum.yaml.
 *
 * `plenum apply` never writes undeclared entries, `external` entries, or the secrets that `vault` references point to.
 * This module writes those first, as if another user had created them.
 */
import { randomBytes } from 'node:crypto'
import { applyPlan, readActual } from '../core/apply/index.ts'
import { mapBounded } from '../base/concurrency/index.ts'
import {
  assembleData,
  type DeclaredEntry,
  flattenData,
  type Hub,
  type HubAccess,
  readersOf,
  type ResolvedEntry,
} from '../hub/index.ts'
import { desiredState, makePlan, type Plan } from '../core/plan/index.ts'
import { fingerprintKey, type Json, type Sensitive } from '../base/sensitive/index.ts'
import { readSecret, type VaultClient, writePolicy, writeRole, writeSecret } from '../vault/index.ts'
import { TestServerError } from './errors.ts'
import { externalPlaceholders } from './external-placeholders.ts'
import { placeholder } from './hub-source.ts'
import { CONFIG_PATH, type EntryData } from './secrets.ts'

export interface Seed {
  readonly hub: Hub
  readonly access: HubAccess
  readonly resolved: readonly ResolvedEntry[]
  /** The data of each secret, keyed by path under the mount. */
  readonly secrets: ReadonlyMap<string, EntryData>
  readonly missing: 'placeholder' | 'error'
}

/**
 * Seeds the server. `client` must have the root token.
 * @throws {TestServerError} 'testing-hub' listing everything that could not be created
 */
export async function seedServer(
  client: VaultClient,
  { hub, access, resolved, secrets, missing }: Seed,
): Promise<void> {
  const declared = resolved.map((one) => withSecret(one, secrets))
  const owned = new Set(resolved.filter(({ entry }) => !entry.external).map(({ entry }) => entry.path))
  const others = new Map([...secrets].filter(([path]) => !owned.has(path)))
  if (missing === 'placeholder') addPlaceholders(others, hub, declared, owned)
  if (others.size > 0) {
    await applyToServer(client, hub, access, [])
    await mapBounded([...others], SEED_CONCURRENCY, ([path, data]) =>
      writeSecret(client, hub.vault.mount, path, data, 0),
    )
  }
  await applyToServer(client, hub, access, declared)
}

const SEED_CONCURRENCY = 32

/**
 * Writes secrets to a server that is already seeded. If a secret is shared with other teams, this function also writes
 * the copies that those teams read.
 */
export async function putSecrets(client: VaultClient, hub: Hub, secrets: Seed['secrets']): Promise<void> {
  for (const [original, data] of secrets) {
    for (const path of [original, ...(hub.entries.find((one) => one.path === original)?.copies ?? [])]) {
      const read = await readSecret(client, hub.vault.mount, path)
      await writeSecret(client, hub.vault.mount, path, data, read.kind === 'absent' ? 0 : read.version)
    }
  }
}

/** Plans and applies the hub, like `plenum apply`. */
async function applyToServer(
  client: VaultClient,
  hub: Hub,
  access: HubAccess,
  resolved: readonly ResolvedEntry[],
): Promise<void> {
  const key = fingerprintKey()
  const desired = desiredState(hub, access, resolved, key)
  const actual = await readActual(client, {
    hub,
    access,
    key,
    desired,
    concurrency: SEED_CONCURRENCY,
    undeclared: 'ignored',
  })
  const plan = makePlan(desired, actual, { overwrite: false, shadowing: [] })
  const { results } = await applyPlan(plan, {
    client,
    hub,
    access,
    resolved,
    concurrency: SEED_CONCURRENCY,
    random: randomBytes,
  })
  const failures = results
    .filter(({ status }) => status !== 'applied')
    .map(({ address, error, reason, status }) => `${address}: ${error?.message ?? reason ?? status}`)
  const problems = [...failures, ...leftAlone(plan)]
  if (problems.length > 0)
    throw new TestServerError('testing-hub', `cannot set up hub ${hub.name}:\n${problems.join('\n')}`)
}

function leftAlone({ blocked, drifted, missing }: Plan): string[] {
  return [
    ...blocked.map(({ address, text, hint }) => `${address}: ${text}; ${hint}`),
    ...drifted.map(({ address, reason }) => `${address}: differs from its declaration (${reason})`),
    ...missing.map((address) => `${address}: declared as external, so it must be provided in \`secrets\``),
  ]
}

function withSecret(one: ResolvedEntry, secrets: ReadonlyMap<string, EntryData>): ResolvedEntry {
  const { entry } = one
  const given = entry.external ? undefined : secrets.get(entry.path)
  if (given === undefined) return one
  const fields = [...flattenData(entry.kind, given)].map(([name, value]) => [name, { kind: 'value', value }] as const)
  return { ...one, fields: new Map(fields) }
}

/**
 * Adds placeholders for the values that the test did not provide. This covers `external` entries and the secrets that
 * `vault` references point to.
 */
function addPlaceholders(
  others: Map<string, EntryData>,
  hub: Hub,
  declared: readonly ResolvedEntry[],
  owned: ReadonlySet<string>,
): void {
  const wanted = new Map<string, Map<string, Sensitive<Json>>>()
  const kinds = new Map<string, DeclaredEntry['kind']>()
  const add = (kind: DeclaredEntry['kind'], path: string, name: string, value: Sensitive<Json>): void => {
    if (others.has(path) || owned.has(path)) return
    kinds.set(path, kind)
    wanted.set(path, (wanted.get(path) ?? new Map<string, Sensitive<Json>>()).set(name, value))
  }
  for (const { entry } of declared.filter(({ entry }) => entry.external)) {
    for (const [name, value] of externalPlaceholders(entry)) add(entry.kind, entry.path, name, value)
  }
  for (const { entry, fields } of declared) {
    for (const [name, field] of fields) {
      if (field.kind !== 'vault') continue
      const kind = kindAt(hub, field.path)
      // If a connection's port refers to this value, the placeholder must be a valid port number.
      const value = entry.kind === 'connection' && name === 'port' ? 'port' : field.field
      add(kind, field.path, field.field, placeholder(value === 'port' ? 'connection' : kind, field.path, value))
    }
  }
  for (const [path, fields] of wanted) others.set(path, assembleData(kinds.get(path) ?? 'secret', fields))
}

function kindAt({ vault }: Hub, path: string): DeclaredEntry['kind'] {
  if (path.startsWith(`${vault.connections}/`)) return 'connection'
  return path.startsWith(`${vault.variables}/`) ? 'variable' : 'secret'
}

/**
 * Gives Airflow's role read access to the configuration values that the test stores in Vault. The hub's policies do not
 * grant this access.
 */
export async function allowConfigs(client: VaultClient, hub: Hub, access: HubAccess): Promise<void> {
  await writePolicy(
    client,
    CONFIG_POLICY,
    `path "${hub.vault.mount}/data/${CONFIG_PATH}/*" { capabilities = ["read"] }`,
  )
  for (const { name, policies } of readersOf(access))
    await writeRole(client, access.authMount, name, { token_policies: [...policies, CONFIG_POLICY] })
}

const CONFIG_POLICY = 'test-airflow-config'
