/**
 * State transitions for the versions of one key. Each takes the metadata and the current time, and returns new
 * metadata.
 *
 * Invariant: all functions are pure. They use no storage or clock, never throw, and never modify a `KeyMetadata` in
 * place. A transition that changes nothing returns the same metadata object.
 *
 * Times are Unix milliseconds, and durations are whole seconds.
 */

export interface MountConfig {
  /** 0 means that the key's own setting applies. */
  readonly maxVersions: number
  readonly casRequired: boolean
  /**
   * Seconds until a version is deleted automatically. With 0, each key's own setting applies. A negative value disables
   * automatic deletion for all keys.
   */
  readonly deleteVersionAfter: number
}

/** `actor`, `operation` and `entity_id`, as returned by the API. Missing for data written by older servers. */
export type Attribution = Readonly<Record<string, string>>

export interface VersionMetadata {
  readonly createdBy?: Attribution | undefined
  readonly createdTime: number
  /** When the version was or will be deleted. `undefined` if it is neither deleted nor scheduled for deletion. */
  readonly deletionTime: number | undefined
  readonly destroyed: boolean
  /**
   * The secret's change counter (`KeyMetadata.revision`) when this version was written. The version's data is stored
   * with the same number, so that a rollback can be detected.
   */
  readonly revision: number
}

export interface KeySettings {
  readonly maxVersions: number
  readonly casRequired: boolean
  readonly deleteVersionAfter: number
  /** `null` until it is set for the first time. */
  readonly customMetadata: ReadonlyMap<string, string> | null
}

export interface KeyMetadata extends KeySettings {
  /** Increases with every change. It keeps increasing even if the key is deleted and recreated. */
  readonly revision: number
  /** 0 if the key has metadata but no versions yet. */
  readonly currentVersion: number
  /** 0 until old versions start to be pruned. */
  readonly oldestVersion: number
  readonly createdTime: number
  readonly updatedTime: number
  readonly updatedBy?: Attribution | undefined
  readonly versions: ReadonlyMap<number, VersionMetadata>
}

type VersionState = 'live' | 'deleted' | 'destroyed' | 'absent'
export type Cas = { readonly kind: 'unset' } | { readonly kind: 'expect'; readonly version: number }
export type CasResult = 'ok' | 'cas-required' | 'cas-mismatch'

export interface Transition {
  readonly next: KeyMetadata
  /** Versions whose stored values must be deleted. */
  readonly prune: readonly number[]
}

/** Number of versions to keep if neither the key nor the mount sets a limit. */
const DEFAULT_MAX_VERSIONS = 10

export const DEFAULT_CONFIG: MountConfig = { maxVersions: 0, casRequired: false, deleteVersionAfter: 0 }

/**
 * Returns a version's state. A version counts as deleted from the exact millisecond of its deletion time, so a read
 * right after a delete cannot see the secret.
 */
export function versionState(meta: KeyMetadata, version: number, now: number): VersionState {
  const found = meta.versions.get(version)
  if (found === undefined) return 'absent'
  if (found.destroyed) return 'destroyed'
  return found.deletionTime !== undefined && found.deletionTime <= now ? 'deleted' : 'live'
}

/**
 * Checks that `cas` equals the current version number. A deleted version still counts as current, so a `cas` of 0 fails
 * even after a soft delete.
 */
export function checkCas(meta: KeyMetadata | undefined, config: MountConfig, cas: Cas): CasResult {
  if (cas.kind === 'unset') return config.casRequired || meta?.casRequired === true ? 'cas-required' : 'ok'
  return cas.version === (meta?.currentVersion ?? 0) ? 'ok' : 'cas-mismatch'
}

export function addVersion(
  meta: KeyMetadata | undefined,
  config: MountConfig,
  now: number,
  by?: Attribution,
): Transition {
  const before = meta ?? emptyKey(now)
  const revision = nextRevision(meta, now)
  const currentVersion = before.currentVersion + 1
  const versions = new Map(before.versions)
  versions.set(currentVersion, {
    createdTime: now,
    deletionTime: deletionTime(now, config, before),
    destroyed: false,
    revision,
    createdBy: by,
  })
  const oldestVersion = oldestKept(before.oldestVersion, currentVersion, versionsKept(config, before))
  const prune: number[] = []
  for (const [version, { destroyed }] of versions) {
    if (version >= oldestVersion) continue
    versions.delete(version)
    if (!destroyed) prune.push(version)
  }
  return {
    next: {
      ...before,
      revision,
      currentVersion,
      oldestVersion,
      versions,
      updatedTime: now,
      updatedBy: by ?? before.updatedBy,
    },
    prune,
  }
}

/** Soft-deletes versions. Versions that are already deleted, destroyed or unknown are left unchanged. */
export function softDelete(meta: KeyMetadata, wanted: readonly number[], now: number): Transition {
  return changeVersions(meta, wanted, now, (version, known) =>
    versionState(meta, version, now) === 'live'
      ? { ...known, deletionTime: requestedAt(now, known.createdTime) }
      : known,
  )
}

/**
 * Clients recognise an expiry because it comes a whole number of seconds after the write. Vault's nanoseconds keep a
 * requested deletion from looking like one. Milliseconds do not, so such a deletion is dated one millisecond earlier.
 */
function requestedAt(now: number, createdTime: number): number {
  return now > createdTime && (now - createdTime) % 1000 === 0 ? now - 1 : now
}

/** Restores deleted versions and restarts their automatic deletion timer. Destroyed versions cannot be restored. */
export function undelete(meta: KeyMetadata, wanted: readonly number[], config: MountConfig, now: number): Transition {
  return changeVersions(meta, wanted, now, (_, known) =>
    known.destroyed ? known : { ...known, deletionTime: deletionTime(now, config, meta) },
  )
}

export function destroy(meta: KeyMetadata, wanted: readonly number[], now: number): Transition {
  const { next } = changeVersions(meta, wanted, now, (_, known) =>
    known.destroyed ? known : { ...known, destroyed: true },
  )
  const prune = [...next.versions].filter(([version, { destroyed }]) => destroyed && isKept(meta, version))
  return { next, prune: prune.map(([version]) => version) }
}

/** Updates a key's settings. If the key does not exist, creates it with no versions. */
export function changeSettings(meta: KeyMetadata | undefined, changes: Partial<KeySettings>, now: number): Transition {
  const before = meta ?? emptyKey(now)
  return { next: { ...before, ...changes, revision: nextRevision(meta, now), updatedTime: now }, prune: [] }
}

/** Returns the versions whose values are in storage. */
export function storedVersions(meta: KeyMetadata): number[] {
  return [...meta.versions.keys()].filter((version) => isKept(meta, version))
}

function isKept(meta: KeyMetadata, version: number): boolean {
  return meta.versions.get(version)?.destroyed === false
}

function changeVersions(
  meta: KeyMetadata,
  wanted: readonly number[],
  now: number,
  change: (version: number, known: VersionMetadata) => VersionMetadata,
): Transition {
  const versions = new Map(meta.versions)
  let changed = false
  for (const version of new Set(wanted)) {
    const known = versions.get(version)
    if (known === undefined) continue
    const next = change(version, known)
    changed ||= next !== known
    versions.set(version, next)
  }
  return { next: changed ? { ...meta, versions, revision: nextRevision(meta, now) } : meta, prune: [] }
}

/**
 * Returns the number of versions to keep. Both the key and the mount can set a limit, and the larger limit wins. A key
 * therefore cannot keep fewer versions than the mount's limit.
 */
function versionsKept(config: MountConfig, key: KeySettings): number {
  const kept = Math.max(config.maxVersions, key.maxVersions)
  return kept === 0 ? DEFAULT_MAX_VERSIONS : kept
}

/**
 * Returns the oldest version number to keep, given the key's version limit. The result never decreases. It can jump by
 * more than one if the limit was lowered.
 */
function oldestKept(oldest: number, current: number, kept: number): number {
  return current - oldest >= kept ? current - kept + 1 : oldest
}

/**
 * Returns the automatic deletion time, using the shorter of the mount's and the key's durations. Returns `undefined` if
 * the mount or the key disables automatic deletion. Also returns `undefined` if neither of them sets a duration.
 */
function deletionTime(from: number, config: MountConfig, key: KeySettings): number | undefined {
  const mount = config.deleteVersionAfter
  const own = key.deleteVersionAfter
  if (mount < 0 || own < 0 || (mount === 0 && own === 0)) return undefined
  const seconds = mount === 0 || own === 0 ? mount + own : Math.min(mount, own)
  return from + seconds * 1000
}

/**
 * Returns a secret's next revision number. A new secret uses the current time as its first revision. A secret that is
 * deleted and recreated therefore does not reuse its old revision numbers.
 */
function nextRevision(meta: KeyMetadata | undefined, now: number): number {
  return meta === undefined ? Math.max(1, now) : meta.revision + 1
}

function emptyKey(now: number): KeyMetadata {
  return {
    revision: 0,
    currentVersion: 0,
    oldestVersion: 0,
    createdTime: now,
    updatedTime: now,
    updatedBy: undefined,
    versions: new Map(),
    maxVersions: 0,
    casRequired: false,
    deleteVersionAfter: 0,
    customMetadata: null,
  }
}
