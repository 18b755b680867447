/**
 * The types of a plan and of what it is made from: the things that the hub declares (`Desired`) and the things that
 * Vault has (`Actual`). `make.ts` makes the plan; `apply/` brings the actual state and carries the changes out.
 *
 * Invariant: a plan never holds a value. Fields are compared by fingerprint (`base/sensitive/fingerprint.ts`), and only the
 * names of fields that differ are shown. What Plenum does not manage is listed and never deleted.
 */
import type { EntryPaths } from '../../hub/index.ts'
import type { Fingerprint, Json } from '../../base/sensitive/index.ts'

export type SettingsKind = 'mount' | 'auth' | 'policy' | 'role'
export type EntryKind = 'connection' | 'variable' | 'secret'
export type ResourceKind = SettingsKind | EntryKind

/**
 * The kind and the id of a thing: `connection:project_trading_ibkr`, `secret:trading/api_keys`,
 * `policy:plenum-airflow`, `mount:secret`, `auth:approle`, `role:plenum-airflow`, `role:kubernetes/plenum-airflow`.
 */
export type Address = `${ResourceKind}:${string}`

/**
 * One field of a desired entry. `keep`: any value in Vault will do; one is made when there is none. `same`: whatever
 * that field of another entry holds, after this plan is carried out.
 */
export type DesiredField =
  | { readonly kind: 'exact'; readonly fingerprint: Fingerprint }
  | { readonly kind: 'keep' }
  | { readonly kind: 'same'; readonly path: string; readonly field: string }

/** Settings that are not secret and may be shown: a policy's text, a role's parameters, a mount's options. */
export type Settings = { readonly [name: string]: Json }

/** Where entries live and who may read them. */
export interface DesiredSettings {
  readonly kind: SettingsKind
  readonly address: Address
  readonly settings: Settings
  /** An auth method that a person has to enable and configure, because that needs details of the platform. */
  readonly isForeign?: true
}

export interface DesiredEntry {
  readonly kind: EntryKind
  readonly address: Address
  /** Below the KV mount. */
  readonly path: string
  /** Further paths that are to have the same data. Default: none. */
  readonly copies?: readonly string[] | undefined
  /** With teams apart: the name in Vault of its project. */
  readonly team?: string | undefined
  readonly external: boolean
  readonly fields: ReadonlyMap<string, DesiredField>
  /** custom_metadata that Plenum sets: managed-by, hub, project, owner, source. Without `plenum-version`. */
  readonly metadata: Readonly<Record<string, string>>
}

export type Desired = DesiredSettings | DesiredEntry

export interface ActualSettings {
  readonly kind: SettingsKind
  readonly address: Address
  readonly settings: Settings
  /** Plenum made it for this hub (the mark in a policy's text; a role whose policies all carry it). */
  readonly managed: boolean
}

export interface ActualEntry {
  readonly kind: EntryKind
  readonly address: Address
  readonly path: string
  /** The check-and-set number: the newest version, also when it is deleted. */
  readonly version: number
  /** The newest version is deleted or destroyed: absent for readers, but check-and-set still counts it. */
  readonly deleted: boolean
  /** The newest version is deleted, but not destroyed. */
  readonly isRestorable?: boolean
  /** Empty for what is not declared: Plenum does not read it. */
  readonly fields: ReadonlyMap<string, Fingerprint>
  readonly metadata: Readonly<Record<string, string>>
  /** custom_metadata says that Plenum made it for this hub. */
  readonly managed: boolean
  /** Unix milliseconds of the newest version. */
  readonly changedAt: number
  /** When the newest version was written, in Unix milliseconds. Only if it was seen to be readable. */
  readonly liveSince?: number | undefined
  /** Unix milliseconds at which `delete_version_after` deletes the newest version, or has deleted it. */
  readonly expiresAt?: number | undefined
  /** A fingerprint of all its data. Only where teams have folders: one address can then be at several paths. */
  readonly digest?: Fingerprint | undefined
  /**
   * Where an undeclared entry belongs, by the project that an import or sync has marked it with. `nowhere`: Airflow
   * reads it now, and no move takes it along.
   */
  readonly belongs?: EntryPaths | 'nowhere' | undefined
  /** With teams apart: the name in Vault of the team that it belongs to, by its path. */
  readonly team?: string | undefined
  /** The operator has ordered it to be taken from its team, so it counts before an entry that the new owner has. */
  readonly isHandedOver?: boolean | undefined
  /**
   * Set if it has the id of a declared entry, but belongs to another team. `mayBeCopy`: it is where that entry's copy
   * goes, and has no marks. `mayBeGivenUp`: only what that team can write says that it has given up a declaration.
   * `isOutsider`: it is in the common folder, where the hub has never marked or declared it. `team` is then empty.
   */
  readonly keptBy?:
    | { readonly team: string; readonly mayBeCopy: boolean; readonly mayBeGivenUp: boolean; readonly isOutsider?: true }
    | undefined
}

/**
 * The values that the `same` fields of a declared entry would copy at the moment, in the form in which this entry would
 * store them. They are only used to compare: nothing is planned for them.
 */
export interface ActualSource {
  readonly kind: 'source'
  /** The address of the declared entry. */
  readonly address: Address
  /** The fingerprint for each `same` field, by its name. Fields that lead nowhere are left out. */
  readonly fields: ReadonlyMap<string, Fingerprint>
}

/**
 * What the token may not read: declared settings, or the list of a folder. The declared entries in such a folder are
 * seen all the same.
 */
export interface ActualHidden {
  readonly kind: 'hidden'
  readonly address: Address | `folder:${string}`
}

export type Actual = ActualSettings | ActualEntry | ActualSource | ActualHidden

export type FieldChange = { readonly field: string; readonly change: 'added' | 'removed' | 'changed' }

/**
 * Says at which path a change is made, where teams have folders.
 *
 * - `move`: the original comes to `path`, and what stays at `from` is a copy from then on. `version` is the one there.
 * - `copy`: `path` gets the data of the original at `from`.
 * - `surplus`: the copy at `path` is deleted. With `endsMove`, it is the original that an interrupted move left.
 * - `original`: an original that nobody declares is deleted.
 */
export type ChangePlace =
  | { readonly kind: 'move'; readonly path: string; readonly from: string; readonly version: number }
  | { readonly kind: 'copy'; readonly path: string; readonly from: string }
  | { readonly kind: 'surplus'; readonly path: string; readonly endsMove?: true }
  | { readonly kind: 'original'; readonly path: string }

/** Where the value of a field is declared. */
export type Origin = {
  readonly field: string
  /** The position of the entry or of its override: `plenum.yaml:12:7`. */
  readonly at: string
  /** The environment whose overrides these are. */
  readonly overrides: string | null
  /** `$NAME`, `generated` and so on. Null for a value that is written out. */
  readonly reference: string | null
  /** For `$NAME` in an update: `NAME in .env`, or `NAME in the environment`. */
  readonly source?: string
}

/** A field that would go back to an earlier value. */
export type Return = {
  readonly field: string
  /** `replaced` and `revoked` are said of a secret. `set`: the files lack a change that `plenum set` made to Vault. */
  readonly reason: 'replaced' | 'revoked' | 'set'
  /** The newest version that had the value. Null if no readable version has it. */
  readonly version: number | null
  /** The entry that has this version, if it is one that the same plan would delete. */
  readonly of?: Address
  /** The newest version is deleted, so it could not be compared. */
  readonly isAfterDeletion?: true
  /** Where the value comes from now: `BROKER_PASSWORD in .env`. */
  readonly source?: string
}

/** Why an entry should not be written as it is declared. */
export interface Hold {
  readonly returns: readonly Return[]
  /** The secrets that a sample file would replace. */
  readonly samples: readonly { readonly field: string; readonly source: string }[]
  /** Counts before the others. */
  readonly refusal?: Pick<Blocked, 'text' | 'hint'> | undefined
}

interface ChangeOf<Action extends string, Kind extends ResourceKind> {
  readonly action: Action
  readonly kind: Kind
  readonly address: Address
  /** The version of an entry that the change follows: 0 for none, and for everything that has no versions. */
  readonly cas: number
  /** Default: the change is made to the original, at the path that its address stands for. */
  readonly place?: ChangePlace
  /** For an update. For a new entry: in an environment with overrides, and for the references of a project's own file. */
  readonly origins?: readonly Origin[]
  /** Only where the caller asked to overwrite. */
  readonly returns?: readonly Return[]
  /** What to know before approving it. Shown to people only. */
  readonly caution?: string
  readonly fields: readonly FieldChange[]
}

export type Change =
  | ChangeOf<'create', ResourceKind>
  | ChangeOf<'update', ResourceKind>
  /** Only custom_metadata differs: adopted, or an interrupted apply is completed. */
  | ChangeOf<'mark', EntryKind>
  | ChangeOf<'delete', ResourceKind>

/** Declared, but Vault has something that should not be lost by accident: not overwritten unless asked to. */
export interface Drift {
  readonly kind: ResourceKind
  readonly address: Address
  /**
   * `changed`: somebody wrote after Plenum did. `foreign`: it was there before Plenum and differs. `other-hub`: Plenum
   * made it for another hub, so two hubs declare one thing. `goes-back`: the fields in `returns` would get earlier values.
   */
  readonly reason: 'changed' | 'foreign' | 'other-hub' | 'goes-back'
  /** With any reason: the fields that an overwrite would take back. */
  readonly returns?: readonly Return[]
  /** The path of a copy that differs from its original. Default: the original itself has drifted. */
  readonly path?: string
  /** 0 for a policy and a role, which have no versions. */
  readonly version: number
  /** Unix milliseconds; 0 when Vault does not say. */
  readonly changedAt: number
  readonly fields: readonly FieldChange[]
}

/** Something that `apply` cannot change until a person has done what the hint says. */
export interface Blocked {
  readonly kind: ResourceKind
  readonly address: Address
  readonly text: string
  readonly hint: string
}

/**
 * A declared connection or variable that an environment variable holds as well. As long as Vault answers, that copy is
 * not used; when Vault fails, Airflow falls back to it.
 */
export interface Shadow {
  readonly address: Address
  /** The name of the variable, such as `AIRFLOW_CONN_X`, and where it is set: `the environment` or `.env`. */
  readonly variable: string
  readonly where: string
}

export interface Plan {
  readonly formatVersion: 1
  /**
   * By kind, then by address; deletions come last. `apply/` follows this order, but writes an entry after those that it
   * copies from.
   */
  readonly changes: readonly Change[]
  /** How many things are declared and were found as declared. */
  readonly unchanged: number
  readonly drifted: readonly Drift[]
  readonly blocked: readonly Blocked[]
  /**
   * Things that are not declared and are left alone, because Plenum did not make them for this hub, because an import
   * or sync brought them, or because a reader still logs in with them.
   */
  readonly unmanaged: readonly Address[]
  /** Those of `unmanaged` that were created in the web UI. Default: none. */
  readonly fromUi?: readonly Address[]
  /** `external` entries that do not exist. */
  readonly missing: readonly Address[]
  /** The advice for those of `missing` that `plenum restore` brings back. */
  readonly restoreHints?: Readonly<Record<Address, string>>
  readonly shadowing: readonly Shadow[]
  /** What the token may not read. It is neither compared nor changed. */
  readonly hidden: readonly ActualHidden['address'][]
  /** The projects that were not compared because of a broken reference, which `blocked` names. Default: none. */
  readonly leftOut?: readonly string[]
  /** The teams that have given up an entry which cannot move yet. Not shown: their applied catalogs stay. */
  readonly handingOver?: readonly string[]
  /** The entries whose pending `set` these files have. Not shown: it only changes a mark. */
  readonly arrivals?: readonly Pick<ActualEntry, 'address' | 'path' | 'version'>[]
  /** The paths of declared copies at which another team has an entry of its own. No policy may open them. Not shown. */
  readonly occupied?: readonly string[]
  /** Only with `confined: true`: the changes that `blocked` leaves to Vault's administrator, and their two sides. Not shown. */
  readonly administrator?: {
    readonly changes: readonly Change[]
    readonly desired: readonly DesiredSettings[]
    readonly stored: readonly ActualSettings[]
  }
}

export interface PlanOptions {
  /** Whether drift becomes updates. Default false. */
  readonly overwrite: boolean
  readonly shadowing: readonly Shadow[]
  /**
   * For a plan of one project: the entries from which other projects take a value, by path, each with one that does so.
   * They are not deleted. Default: none.
   */
  readonly usedByOthers?: ReadonlyMap<string, Address> | undefined
  /** Default: none. */
  readonly holds?: ReadonlyMap<Address, Hold> | undefined
}

/** The result of comparing one declared thing with what Vault has. */
export type Verdict =
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'change'; readonly change: Change }
  | { readonly kind: 'drift'; readonly drift: Drift }
  /** An external entry that does not exist. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'blocked'; readonly blocked: Blocked }

export interface Judged {
  readonly one: Desired
  readonly verdict: Verdict
}
