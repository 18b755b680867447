/**
 * The results of a verification, as plain data that can be displayed, printed as JSON or sent to another process.
 * Findings never contain a secret value. They may contain keyed digests, which reveal nothing without the key of that
 * run.
 */
import type { DeclaredEntry, RolePurpose, ValueProblem } from '../../hub/index.ts'

/** A lookup that Airflow will perform. */
export interface Lookup {
  readonly kind: 'connection' | 'variable' | 'option' | 'env'
  /** The conn_id, the variable key, an Airflow option such as `core.fernet_key`, or a name under `env_vars`. */
  readonly id: string
  /** For `env`, the keys that lead to the value. */
  readonly keys?: readonly string[]
  readonly project: string
  /** The request path without `/v1/`, such as `secret/data/airflow/connections/x`. */
  readonly request: string
  /** True if the entry is declared `external`, so `plenum apply` never writes it. */
  readonly external?: boolean
  /**
   * The role that performs the lookup. Set only if teams have their own roles. A shared entry is looked up once per
   * role that reads it.
   */
  readonly role?: string
}

export type LookupOutcome =
  /**
   * Airflow can read the entry. `digests` has one digest per field if a key was passed. `warning` is set if other
   * provider versions could not read the entry.
   */
  | {
      readonly kind: 'resolved'
      readonly digests: Readonly<Record<string, string>>
      readonly warning: string | undefined
      /** Set if a team's own entry hides this shared entry from Airflow. The value is the path of the team's entry. */
      readonly hiddenBy?: string
    }
  /**
   * Vault returned 404, which Airflow reports as "isn't defined". `deleted` is true if the newest version is deleted or
   * destroyed.
   */
  | { readonly kind: 'missing'; readonly deleted: boolean }
  /** Vault returned 403. */
  | { readonly kind: 'denied' }
  /** The entry exists but Airflow cannot parse it, which Airflow also reports as "isn't defined". */
  | { readonly kind: 'lost'; readonly reason: string }
  /** The server returned an unexpected response. */
  | { readonly kind: 'failed'; readonly text: string }
  /** The role could not log in. If it can log in only from another machine, `elsewhere` says where. */
  | { readonly kind: 'untried'; readonly elsewhere?: string | undefined }

export interface LookupFinding extends Lookup {
  readonly outcome: LookupOutcome
  /** True if the role did not log in, and the entry was read with the user's token. */
  readonly isSimulated?: true
  /** Set if the entry is missing and `plenum restore` can restore it. */
  readonly restoreHint?: string
  /** How to supply the missing value. */
  readonly addHint?: string | undefined
}

/** The result of one permission check for a role. */
export interface IsolationFinding {
  /** The role's name in Vault. */
  readonly role: string
  /** The purpose of the role, such as Airflow or a project's services. */
  readonly subject: RolePurpose
  readonly expected: 'login' | 'found' | 'miss' | 'refused' | 'gone'
  /** For example `GET secret/data/projects/trading/api_keys`. */
  readonly request: string
  /** Undefined if the check passed. */
  readonly problem: { readonly text: string; readonly hint: string | undefined } | undefined
  /** True if the only problem is that the check cannot run from this machine. */
  readonly isUntried?: true
  /**
   * True if the check did not run because this machine has no Kubernetes token or JWT for the role, which is normal
   * outside a pod.
   */
  readonly lacksToken?: true
  /** True if this login does not matter, because nothing uses the role or Airflow itself has logged in with it. */
  readonly isExcused?: true
}

/** A malformed or missing field value in an entry that is otherwise readable. */
export type ValueFinding = Pick<DeclaredEntry, 'kind' | 'id' | 'project'> &
  ValueProblem & { readonly isPlaceholder?: true }

export interface VerifyReport {
  /** The declared version of apache-airflow-providers-hashicorp. */
  readonly provider: string
  /** The name of Airflow's role in Vault. */
  readonly role: string
  readonly lookups: readonly LookupFinding[]
  readonly isolation: readonly IsolationFinding[]
  readonly values?: readonly ValueFinding[]
  readonly ok: boolean
}
