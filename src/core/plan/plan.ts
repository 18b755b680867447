/**
 * The types of a plan and its inputs: the resources that the hub declares (`Desired`) and those in Vault (`Actual`).
 * `make.ts` builds the plan. `apply/` reads the actual state and executes the changes.
 *
 * Invariant: a plan never contains a value. Fields are compared by fingerprint (`base/sensitive/fingerprint.ts`), and
 * only the names of differing fields are shown. Resources that Plenum does not manage are listed but never deleted.
 */
import type { EntryPaths } from '../../hub/index.ts'
import type { Fingerprint, Json } from '../../base/sensitive/index.ts'

export type SettingsKind = 'mount' | 'auth' | 'policy' | 'role'
export type EntryKind = 'connection' | 'variable' | 'secret'
export type ResourceKind = SettingsKind | EntryKind

/**
 * A resource's kind and ID, such as `connection:project_trading_ibkr`, `secret:trading/api_keys`,
 * `policy:plenum-airflow`, `mount:secret`, `auth:approle`, `role:plenum-airflow` or `role:kubernetes/plenum-airflow`.
 */
export type Address = `${ResourceKind}:${string}`

/**
 * One field of a desired entry.
 *
 * `keep` accepts any existing value, and creates a value if there is none. `same` copies a field of another entry. If
 * this plan changes that source field, the new value is copied.
 */
export type DesiredField =
  | { readonly kind: 'exact'; readonly fingerprint: Fingerprint }
  | { readonly kind: 'keep' }
  | { readonly kind: 'same'; readonly path: string; readonly field: string }

/** Settings that are not secret and may be shown: a policy's text, a role's parameters, a mount's options. */
export type Settings = { readonly [name: string]: Json }

/** A declared mount, auth method, policy or role. */
export interface DesiredSettings {
  readonly kind: SettingsKind
  readonly address: Address
  readonly settings: Settings
  /**
   * Set for an auth method that Plenum does not create, such as Kubernetes or JWT. An administrator must enable it and
   * configure it for the platform.
   */
  readonly isForeign?: true
  /** A policy's undeclared rules that stay. */
  readonly kept?: readonly string[]
}

export interface DesiredEntry {
  readonly kind: EntryKind
  readonly address: Address
  /** The path relative to the KV mount. */
  readonly path: string
  /** Additional paths that must have the same data. Default: none. */
  readonly copies?: readonly string[] | undefined
  /** With `teams: apart`, the name that the entry's project has in Vault paths. */
  readonly team?: string | undefined
  /** The IDs that the entry had before it was renamed. Default: none. */
  readonly formerIds?: readonly string[] | undefined
  readonly external: boolean
  /** How to supply an `external` entry whose shape is recorded. */
  readonly addHint?: string | undefined
  readonly fields: ReadonlyMap<string, DesiredField>
  /** Undeclared fields that stay if they exist. */
  readonly kept?: readonly string[]
  /** The custom_metadata that Plenum sets: managed-by, hub, project, owner and source. Excludes `plenum-version`. */
  readonly metadata: Readonly<Record<string, string>>
}

export type Desired = DesiredSettings | DesiredEntry

export interface ActualSettings {
  readonly kind: SettingsKind
  readonly address: Address
  readonly settings: Settings
  /**
   * Whether Plenum created the resource for this hub. A managed policy has a marker in its text. A role is managed if
   * all of its policies have that marker.
   */
  readonly managed: boolean
}

export interface ActualEntry {
  readonly kind: EntryKind
  readonly address: Address
  readonly path: string
  /** The newest version, even if it is deleted. Used for check-and-set. */
  readonly version: number
  /**
   * Whether the newest version is deleted or destroyed. Clients see no value, but check-and-set still counts the
   * version.
   */
  readonly deleted: boolean
  /** The newest version is deleted, but not destroyed. */
  readonly isRestorable?: boolean
  /** The fingerprint of each field. Empty for an undeclared entry, because Plenum does not read its value. */
  readonly fields: ReadonlyMap<string, Fingerprint>
  readonly metadata: Readonly<Record<string, string>>
  /** Whether custom_metadata marks the entry as created by Plenum for this hub. */
  readonly managed: boolean
  /** When the newest version changed, in Unix milliseconds. */
  readonly changedAt: number
  /** When the newest version was written, in Unix milliseconds. Set only if that version is known to be readable. */
  readonly liveSince?: number | undefined
  /** When `delete_version_after` will delete, or has deleted, the newest version, in Unix milliseconds. */
  readonly expiresAt?: number | undefined
  /**
   * A fingerprint of all of the entry's data, for comparing entries that have the same ID at different paths. Set only
   * for a renamed entry, or if teams have their own folders.
   */
  readonly digest?: Fingerprint | undefined
  /**
   * Where an undeclared entry should be stored, based on the project that an import or a save in Airflow assigned to it. `nowhere`
   * means that the entry has no project, so it will not be moved to a team's folder.
   */
  readonly belongs?: EntryPaths | 'nowhere' | undefined
  /** With `teams: apart`, the team that owns the entry, as named in the entry's Vault path. */
  readonly team?: string | undefined
  /**
   * Set if the operator transfers this entry to another team with `--hand-over`. If the receiving team already has an
   * entry with the same ID, the transferred entry wins.
   */
  readonly isHandedOver?: boolean | undefined
  /** Set if the entry is still stored under this former ID. `address` has its new one. */
  readonly formerId?: string
  /**
   * Set if this stored entry belongs to one team, but a different team declares the same ID.
   * - `mayBeCopy`: the entry lacks Plenum's metadata, and is stored where a copy of the declared entry belongs.
   * - `mayBeGivenUp`: the owning team seems to have stopped declaring the entry, but only forgeable data shows this.
   * - `isOutsider`: the entry is outside the team folders, and this hub never managed or declared it. `team` is empty.
   */
  readonly keptBy?:
    | { readonly team: string; readonly mayBeCopy: boolean; readonly mayBeGivenUp: boolean; readonly isOutsider?: true }
    | undefined
}

/**
 * The current values behind a declared entry's `vault` references, in the format in which the declared entry would
 * store them. The plan only compares these values and never changes them.
 */
export interface ActualSource {
  readonly kind: 'source'
  /** The kind and ID of the declared entry. */
  readonly address: Address
  /**
   * The fingerprint of each field that has a `vault` reference, by name. Fields with a broken reference are omitted.
   */
  readonly fields: ReadonlyMap<string, Fingerprint>
}

/**
 * A declared resource that the token may not read, or a folder that it may not list. Declared entries in such a folder
 * are still read individually.
 */
export interface ActualHidden {
  readonly kind: 'hidden'
  readonly address: Address | `folder:${string}`
}

/** A declared rename that the plan must not make. */
export interface ActualRefusal {
  readonly kind: 'refusal'
  readonly address: Address
  readonly blocked: Blocked
  /** The entries that the plan must neither write nor delete. */
  readonly leftAlone: readonly Address[]
}

export type Actual = ActualSettings | ActualEntry | ActualSource | ActualHidden | ActualRefusal

export type FieldChange = { readonly field: string; readonly change: 'added' | 'removed' | 'changed' }

/**
 * The path that a change applies to, in a rename or if teams have their own folders. "The original" is the owning team's entry, as
 * opposed to the copies made for other teams.
 *
 * - `move`: writes the original to its new `path`. The data at the old path, `from`, becomes a copy. `version` is the
 *   version at the old path. `formerId` is set if the move is a rename.
 * - `copy`: copies the original from `from` to `path`.
 * - `surplus`: deletes the copy at `path`. `endsMove` means that an interrupted move left the data there.
 * - `original`: deletes an original that is no longer declared.
 */
export type ChangePlace =
  | {
      readonly kind: 'move'
      readonly path: string
      readonly from: string
      readonly version: number
      readonly formerId?: string
    }
  | { readonly kind: 'copy'; readonly path: string; readonly from: string }
  | { readonly kind: 'surplus'; readonly path: string; readonly endsMove?: true }
  | { readonly kind: 'original'; readonly path: string }

/** Where the value of a field is declared. */
export type Origin = {
  readonly field: string
  /** The position of the entry or its override, such as `plenum.yaml:12:7`. */
  readonly at: string
  /** The environment whose override sets the field, or null if it is not overridden. */
  readonly overrides: string | null
  /** The field's reference, such as `$NAME` or `generated`. Null for a literal value. */
  readonly reference: string | null
  /**
   * Where a `$NAME` reference gets its value, such as `NAME in .env` or `NAME in the environment`. Set only for
   * updates.
   */
  readonly source?: string
}

/** A field that the plan would revert to an earlier value. */
export type RevertedField = {
  readonly field: string
  /**
   * Why the write counts as a revert:
   * - `replaced`: it would restore a secret that was replaced.
   * - `revoked`: it would restore a secret that was revoked.
   * - `set`: it would undo a `plenum set` change that the files do not include yet.
   */
  readonly reason: 'replaced' | 'revoked' | 'set'
  /** The newest version that had the value. Null if no readable version has it. */
  readonly version: number | null
  /**
   * The `kind:id` of the entry that `version` belongs to. Set only if that is a different entry, which this plan would
   * delete. For example, after an ID changes in plenum.yaml, this names the old entry.
   */
  readonly of?: Address
  /** Set if the newest version is deleted and could therefore not be compared. */
  readonly isAfterDeletion?: true
  /** The value's current source, such as `BROKER_PASSWORD in .env`. */
  readonly source?: string
}

/** Why a removal is held back, and how to make it anyway. */
export type HeldRemoval = Pick<Blocked, 'text' | 'hint'>

export interface AppliedCommit {
  /** The repository's folder relative to the hub's. Empty for the repository that contains plenum.yaml. */
  readonly repository: string
  readonly id: string
  /** The committer date, in Unix seconds. */
  readonly time: number
  /** The repository's first commit. Unknown in a shallow clone. */
  readonly root?: string | undefined
  /** The digests of what the commit declares, for clones that never fetched it. */
  readonly declared?: Readonly<Record<string, string>> | undefined
}

/** A commit to record for the hub, or for the project whose name in Vault is `team`. */
export interface CommitUpdate {
  readonly team: string | undefined
  readonly commit: AppliedCommit
  /** The commit that was on record when the plan was made. */
  readonly replaces: string | undefined
}

/** Where to find the last values of the `generate` and `prompt` fields that an entry has lost. */
export interface Recovery {
  readonly path: string
  /** The newest version at `path` when the plan was made. */
  readonly newest: number
  readonly fields: readonly string[]
  /** The versions to search, newest first. */
  readonly versions: readonly { readonly version: number; readonly isDeleted: boolean }[]
}

/** The reasons why an entry must not be written with its declared values. */
export interface Hold {
  /** Set if the write would drop a field that must be kept. */
  readonly removal?: HeldRemoval | undefined
  /** The values that the write must recover instead of creating new ones. */
  readonly recovery?: Recovery | undefined
  readonly returns: readonly RevertedField[]
  /** The fields that must not get their values from a sample file. */
  readonly samples: readonly { readonly field: string; readonly source: string }[]
  /** A reason to block the write. Takes precedence over `returns` and `samples`. */
  readonly refusal?: Pick<Blocked, 'text' | 'hint'> | undefined
}

interface ChangeOf<Action extends string, Kind extends ResourceKind> {
  readonly action: Action
  readonly kind: Kind
  readonly address: Address
  /**
   * The entry version that the change is based on, for check-and-set. 0 if there is none, and for unversioned
   * resources.
   */
  readonly cas: number
  /** The path that the change applies to. Default: the entry's own path, which is derived from its kind and ID. */
  readonly place?: ChangePlace
  /**
   * Where the changed values are declared. Always set for an update. Set for a new entry in two cases:
   * - The environment has overrides.
   * - The entry uses references, and its project has its own YAML file.
   */
  readonly origins?: readonly Origin[]
  /** The fields that the change reverts. Set only if the caller asked to overwrite. */
  readonly returns?: readonly RevertedField[]
  readonly recovery?: Recovery
  /** The undeclared fields or policy rules that an update keeps. Not displayed. */
  readonly kept?: readonly string[]
  /** A warning to show before the change is approved. Not included in JSON output. */
  readonly caution?: string
  readonly fields: readonly FieldChange[]
}

export type Change =
  | ChangeOf<'create', ResourceKind>
  | ChangeOf<'update', ResourceKind>
  /** Only custom_metadata changes, to adopt an existing entry or to complete an interrupted apply. */
  | ChangeOf<'mark', EntryKind>
  | ChangeOf<'delete', ResourceKind>

/**
 * A declared resource that conflicts with what is in Vault: either the contents differ, or this hub does not manage the
 * stored resource. To prevent accidental loss, Plenum overwrites it only on request.
 */
export interface Drift {
  readonly kind: ResourceKind
  readonly address: Address
  /**
   * Why the resource counts as drifted:
   * - `changed`: it was modified after Plenum wrote it.
   * - `foreign`: it existed before Plenum and differs from the declaration.
   * - `other-hub`: Plenum created it for another hub, so two hubs declare the same resource.
   * - `goes-back`: the fields in `returns` would revert to earlier values.
   * - `removal`: the change would drop a field, which `plenum run` never does. `held` says why.
   */
  readonly reason: 'changed' | 'foreign' | 'other-hub' | 'goes-back' | 'removal'
  readonly held?: HeldRemoval
  /** The fields that an overwrite would revert to earlier values. Can be set with any `reason`. */
  readonly returns?: readonly RevertedField[]
  /** The path of the drifted copy. Set only if the drift is in a copy of a shared entry. */
  readonly path?: string
  /** The newest version. 0 for policies and roles, which have no versions. */
  readonly version: number
  /** When the resource changed, in Unix milliseconds. 0 if Vault does not report it. */
  readonly changedAt: number
  readonly fields: readonly FieldChange[]
}

/** A resource that `apply` cannot change until a user follows the hint. */
export interface Blocked {
  readonly kind: ResourceKind
  readonly address: Address
  readonly text: string
  readonly hint: string
}

/**
 * A declared connection or variable that is also set as an environment variable. Airflow ignores the environment
 * variable while Vault responds, but falls back to it if Vault fails.
 */
export interface Shadow {
  readonly address: Address
  /** The name of the variable, such as `AIRFLOW_CONN_X`, and where it is set: `the environment` or `.env`. */
  readonly variable: string
  readonly where: string
}

/** A change to the line of a name under `env_vars` in Vault's lists. */
export interface ListChange {
  readonly name: string
  readonly change: 'added' | 'changed' | 'removed'
}

export interface Plan {
  readonly formatVersion: 1
  /**
   * The changes, sorted by kind and then by ID, with deletions last. `apply/` follows this order, except that it writes
   * an entry after the entries that it copies from.
   */
  readonly changes: readonly Change[]
  /** The number of declared resources that already match Vault. */
  readonly unchanged: number
  readonly drifted: readonly Drift[]
  readonly blocked: readonly Blocked[]
  /**
   * Undeclared resources that the plan keeps: resources that Plenum did not create for this hub, entries that an import
   * or a save in Airflow created, and roles that clients still log in with.
   */
  readonly unmanaged: readonly Address[]
  /** The entries in `unmanaged` that were created in the web UI. Default: none. */
  readonly fromUi?: readonly Address[]
  /** `external` entries that do not exist. */
  readonly missing: readonly Address[]
  /** Hints for the entries in `missing` that `plenum restore` can recover. */
  readonly restoreHints?: Readonly<Record<Address, string>>
  /** Hints for the entries in `missing` whose shape is recorded. */
  readonly addHints?: Readonly<Record<Address, string>>
  readonly shadowing: readonly Shadow[]
  /** The resources that the token may not read. They are neither compared nor changed. */
  readonly hidden: readonly ActualHidden['address'][]
  /** The projects that were skipped because of a broken reference, which is reported in `blocked`. Default: none. */
  readonly leftOut?: readonly string[]
  /**
   * The teams that have stopped declaring an entry whose move to another team is still pending. Plenum keeps these
   * teams' previous declarations for the next run (see `apply/applied-catalog.ts`). Not displayed.
   */
  readonly handingOver?: readonly string[]
  /**
   * The entries that were changed with `plenum set`, if the files being applied now include that change. The apply
   * records this in each entry's metadata. Not displayed.
   */
  readonly arrivals?: readonly Pick<ActualEntry, 'address' | 'path' | 'version'>[]
  /**
   * The paths where a shared entry cannot be copied, because the receiving team already has its own entry there. The
   * sharing team's policies must not grant access to these paths. Not displayed.
   */
  readonly occupied?: readonly string[]
  /** The revocations whose deny rules are missing from a policy. An apply restores them. */
  readonly lostRevocations?: readonly string[]
  /** The names under `env_vars` that Vault's lists gain, lose or serve differently. An apply publishes them last. */
  readonly envVars?: readonly ListChange[]
  /** The joined hosts whose files or roles change. `roles` has the short names of those that a host gains. */
  readonly hosts?: readonly { readonly host: string; readonly roles: readonly string[] }[]
  /** The names that a command has listed in Vault, and that this plenum.yaml lacks. They stay. */
  readonly pendingEnvVars?: readonly string[]
  /** Set if the plan keeps what other branches may need. Not displayed. */
  readonly keepsUndeclared?: true | undefined
  /** The commits to record after the apply. Not displayed. */
  readonly commits?: readonly CommitUpdate[]
  /** Set if the checkout is behind what was applied. Such a plan is never executed. */
  readonly outdated?: Pick<Blocked, 'text' | 'hint'>
  /**
   * The changes that only Vault's administrator can make, because plenum.yaml sets `confined: true`. The plan reports
   * them as blocked. This field adds their desired and stored settings, and is not displayed.
   */
  readonly administrator?: {
    readonly changes: readonly Change[]
    readonly desired: readonly DesiredSettings[]
    readonly stored: readonly ActualSettings[]
  }
}

export interface PlanOptions {
  /** Whether to overwrite drift. Default: false. */
  readonly overwrite: boolean
  readonly shadowing: readonly Shadow[]
  /**
   * For a single-project plan: the paths that other projects copy values from. Each path maps to one of the entries
   * that copy from it. The plan never deletes these source paths. Default: none.
   */
  readonly usedByOthers?: ReadonlyMap<string, Address> | undefined
  /** The reasons for not writing an entry, keyed by `kind:id`. Default: none. */
  readonly holds?: ReadonlyMap<Address, Hold> | undefined
}

/** The result of comparing one declared resource with Vault. */
export type Verdict =
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'change'; readonly change: Change }
  | { readonly kind: 'drift'; readonly drift: Drift }
  /** An external entry that does not exist. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'blocked'; readonly blocked: Blocked }

export interface ResourceVerdict {
  readonly one: Desired
  readonly verdict: Verdict
}
