/**
 * Finds the entries that a plan must not write. An entry is skipped if the write would revert to an old value, replace
 * an expired value, exceed the size limit, leave a secret empty, or take one from a sample file.
 *
 * Other entries may copy values from a skipped entry. The plan is rebuilt so that those stay unchanged too.
 */
import { append } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { abridged } from '../../base/text/plural.ts'
import {
  assembleData,
  fieldsOf,
  type Hub,
  isCopy,
  type ResolvedEntry,
  type ValueSource,
  valueSource,
} from '../../hub/index.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import { readSecretVersions, type SecretData, type VaultClient } from '../../vault/index.ts'
import { hasExpired } from '../../vault/kv2-expiry.ts'
import { exceededLimit } from '../../vault/size-limits.ts'
import type { KvMount } from '../../vault/kv-mount.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import { type Actual, type ActualEntry, type Address, addressOf, type Hold, isEntry, type Plan } from '../plan/index.ts'
import { originalOf } from '../plan/placing.ts'
import {
  checkoutId,
  emptiedSecrets,
  type Fields,
  readPredecessors,
  readReturns,
  RevokedValues,
  refusedSamples,
} from '../replaced/index.ts'
import { followsBranch } from '../replaced/follows-branch.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { expiryDate } from './expiry.ts'
import { readRecoveries } from './recover.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface HoldOptions extends OperationOptions {
  readonly client: VaultClient
  readonly resolved: readonly ResolvedEntry[]
  readonly overwrite: boolean
  readonly isPrivate: boolean
}

/** Adds the entries that the plan would take a field from to `holds`. Pure. */
export function withKeptFields(holds: ReadonlyMap<Address, Hold>, { changes }: Plan): ReadonlyMap<Address, Hold> {
  const all = new Map(holds)
  for (const { action, address, fields } of changes) {
    const dropped = fields.flatMap(({ field, change }) => (change === 'removed' ? field : []))
    if (action !== 'update' || dropped.length === 0) continue
    const text = `not changed, to keep ${dropped.join(', ')}: ${plenum('run')} never drops a field`
    const removal = { text, hint: `run ${plenum('apply')} to drop it` }
    all.set(address, { returns: [], samples: [], ...holds.get(address), removal })
  }
  return all
}

/** @throws {CommandError | VaultError} */
export async function readHolds(
  open: OpenHub,
  plan: Plan,
  actual: readonly Actual[],
  options: HoldOptions,
): Promise<ReadonlyMap<Address, Hold>> {
  const { client, observer, signal } = options
  const written = new Set(
    plan.changes.flatMap(({ action, address, place }) =>
      place === undefined && (action === 'create' || action === 'update') ? address : [],
    ),
  )
  // Drifted entries are checked too, so that the plan can show which values `--overwrite` would revert.
  const drifted = new Set(plan.drifted.flatMap(({ address, path }) => (path === undefined ? address : [])))
  const found = new Map<Address, ActualEntry[]>()
  for (const one of actual.filter(isEntry)) append(found, one.address, one)
  const revoked = new RevokedValues({ hub: open.hub, client, signal })
  const deleted = plan.changes.flatMap(({ action, address, place }) => {
    const original = action === 'delete' && place?.kind !== 'surplus' && originalOf(found.get(address) ?? [], undefined)
    return original && original.version > 1 ? original : []
  })
  const writesEntry = options.resolved.some(({ entry }) => written.has(addressOf(entry.kind, entry.id)))
  const kv = kvMount(client, open.hub.vault.mount, { signal })
  const known = { kv, revoked, inPredecessors: await readPredecessors(kv, writesEntry ? deleted : []) }
  const holds = new Map<Address, Hold>(await readRecoveries(open.hub, plan, actual, options))
  await mapBounded(options.resolved, client.pace, async (resolved) => {
    const { kind, id, path } = resolved.entry
    const address = addressOf(kind, id)
    if (!written.has(address) && !drifted.has(address)) return
    const there = found.get(address) ?? []
    const stored = originalOf(there, path) ?? there.find(({ metadata }) => !isCopy(metadata))
    const hold = await check(open, resolved, stored, known, options)
    const refusal =
      hold.refusal ?? (written.has(address) ? await refusalOf(open.hub, resolved, stored, options) : undefined)
    if (refusal !== undefined || hold.returns.length + hold.samples.length > 0)
      holds.set(address, { ...holds.get(address), ...hold, refusal: refusal ?? holds.get(address)?.refusal })
  })
  // Warn only about entries that already exist. A new entry has no earlier values of its own that could have been
  // revoked.
  const unchecked = [...revoked.unchecked].filter((address) => found.has(address as Address))
  if (unchecked.length > 0)
    warn(
      observer,
      `this token cannot read Plenum's list of revoked values, so the new values of ${abridged(unchecked.sort(), 5)} were checked only against earlier versions`,
      `ask the hub's operator to run ${plenum('apply')}, which lets the hub's roles read the list of revoked values`,
      'revoked-values-unchecked',
    )
  return holds
}

/**
 * Returns the reason to block a write, if any. A write is blocked if it would replace an expired value that exists only
 * in Vault. It is also blocked if it would exceed the server's size limit.
 */
async function refusalOf(
  hub: Hub,
  resolved: ResolvedEntry,
  stored: ActualEntry | undefined,
  { client, overwrite, signal }: HoldOptions,
): Promise<Hold['refusal']> {
  const { mount } = hub.vault
  const kept = [...resolved.fields].flatMap(([name, { kind }]) => (kind === 'keep' ? name : []))
  if (
    !overwrite &&
    kept.length > 0 &&
    stored?.deleted === true &&
    (await hasExpired(client, mount, stored.path, signal))
  )
    return {
      text: `this entry expired on ${expiryDate(stored.changedAt)} (delete_version_after). Applying the plan would set a new value for ${kept.join(', ')}`,
      hint: `restore the expired version with \`vault kv undelete -mount=${mount} -versions=${stored.version} ${stored.path}\`, or pass --overwrite to set a new value`,
    }
  const limit = await exceededLimit(client, knownData(resolved), signal)
  if (limit === undefined) return undefined
  return {
    text: `too large to save: ${limit}`,
    hint: 'store the value in a file or an object store, or raise the limit',
  }
}

function knownData({ entry, fields }: ResolvedEntry): SecretData {
  const given = [...fields].flatMap(([name, field]) => (field.kind === 'value' ? [[name, field.value] as const] : []))
  return assembleData(entry.kind, new Map(given))
}

interface HoldCheckContext {
  readonly kv: KvMount
  readonly revoked: RevokedValues
  readonly inPredecessors: Awaited<ReturnType<typeof readPredecessors>>
}

async function check(
  open: OpenHub,
  resolved: ResolvedEntry,
  stored: ActualEntry | undefined,
  { kv, revoked, inPredecessors }: HoldCheckContext,
  { isPrivate, overwrite, client, signal }: HoldOptions,
): Promise<Hold> {
  const { entry } = resolved
  const { path = entry.path, version = 0, metadata: marks = {} } = stored ?? {}
  const data = stored?.deleted === false ? (await kv.readValue(path, version)).data : undefined
  const present = data && fieldsOf(entry, data)
  const after = fieldsAfter(resolved, present)
  const sourceOf = (field: string) => resolved.source ?? valueSource(entry, field, open)
  const isOwnHistory = resolved.followsHistory !== version && open.hasMixedHistory !== true
  let returns = await readReturns(kv, {
    entry,
    path,
    version: isOwnHistory ? version : 0,
    present,
    after,
    files: { marks, checkout: checkoutId(open.hub) },
    revoked: [revoked],
    hasPassword: entry.kind === 'connection' && resolved.fields.has('password'),
  })
  if (isPrivate && present !== undefined && returns.length > 0) {
    const history = await readSecretVersions(client, open.hub.vault.mount, path, signal)
    returns = returns.filter((one) => history === undefined || !followsBranch(entry, one, history))
  }
  const samples = refusedSamples({ entry, present, after }, open, sourceOf)
  const mayStartEmpty = open.target.kind !== 'remote' || isDevelopment(open.environment)
  const empty =
    overwrite || resolved.source !== undefined ? [] : emptiedSecrets(entry, { present, after }, mayStartEmpty)
  return {
    refusal: samples.length > 0 ? undefined : refusalOfEmpty(empty, sourceOf),
    samples,
    returns: (returns.length > 0 ? returns : inPredecessors(entry, after, present)).map((one) => ({
      ...one,
      source: sourceOf(one.field).text,
    })),
  }
}

function refusalOfEmpty(fields: readonly string[], sourceOf: (field: string) => ValueSource): Hold['refusal'] {
  if (fields.length === 0) return undefined
  return {
    text: fields.map((field) => `${field} would be empty, from ${sourceOf(field).text}`).join('; '),
    hint: 'set the value at its source, or pass --overwrite to store it empty',
  }
}

/**
 * Returns the fields that the entry will have after the apply. Fields with a `generate`, `prompt` or `vault` reference
 * are returned with their current value in Vault. A `vault` reference may bring in a new value, but the checks on the
 * source entry already cover that value.
 */
export function fieldsAfter(resolved: ResolvedEntry, present: Fields | undefined): Fields {
  const { entry, fields } = resolved
  const others = [...fields].flatMap(([name, { kind }]) => (kind === 'value' ? [] : `${name}.`))
  const kept = [...(present ?? [])].filter(([name]) => others.some((other) => `${name}.`.startsWith(other)))
  return new Map([...kept, ...fieldsOf(entry, knownData(resolved))])
}
