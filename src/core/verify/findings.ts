/**
 * What verification finds, as plain data: it can be shown here, printed as JSON or sent to another process. No finding
 * holds a value; digests mean something only to whoever has the key of the run.
 */
import type { DeclaredEntry, RolePurpose, ValueProblem } from '../../hub/index.ts'

/** One look-up that Airflow will make. */
export interface Lookup {
  readonly kind: 'connection' | 'variable' | 'option'
  /** conn_id, variable key, or an option of Airflow's own: `core.fernet_key`. */
  readonly id: string
  readonly project: string
  /** The request without `/v1/`: `secret/data/airflow/connections/x`. */
  readonly request: string
  /** Declared `external`: no apply can write it. */
  readonly external?: boolean
  /** Where teams have roles: the one that makes it. A shared object is looked up once for each of its readers. */
  readonly role?: string
}

export type LookupOutcome =
  /**
   * Airflow gets it. `digests`: one for each field that it gets, when a key was given. `warning`: the other provider
   * versions could not read it.
   */
  | {
      readonly kind: 'resolved'
      readonly digests: Readonly<Record<string, string>>
      readonly warning: string | undefined
      /** The path of a team's own entry, which Airflow finds before the shared one. */
      readonly hiddenBy?: string
    }
  /** 404: Airflow says "isn't defined". `deleted`: the newest version is deleted or destroyed. */
  | { readonly kind: 'missing'; readonly deleted: boolean }
  /** 403. */
  | { readonly kind: 'denied' }
  /** It is there, but Airflow cannot read it, and says "isn't defined" as well. */
  | { readonly kind: 'lost'; readonly reason: string }
  /** The server did not answer as a Vault should. */
  | { readonly kind: 'failed'; readonly text: string }
  /** The role could not log in. `elsewhere`: it can do so only on another machine, and this says where. */
  | { readonly kind: 'untried'; readonly elsewhere?: string | undefined }

export interface LookupFinding extends Lookup {
  readonly outcome: LookupOutcome
  /** Set if the entry is missing, and `plenum restore` brings it back. */
  readonly restoreHint?: string
}

/** What a role must and must not be able to do, and whether that holds. */
export interface IsolationFinding {
  /** The role's name in Vault. */
  readonly role: string
  /** Whom the role serves. */
  readonly subject: RolePurpose
  readonly expected: 'login' | 'found' | 'miss' | 'refused' | 'gone'
  /** `GET secret/data/projects/trading/api_keys` */
  readonly request: string
  /** `undefined`: it holds. */
  readonly problem: { readonly text: string; readonly hint: string | undefined } | undefined
  /** The problem is only that this machine cannot try it. */
  readonly isUntried?: true
  /** It was not tried because there is no token of the role's platform here, which is normal outside a pod. */
  readonly lacksToken?: true
}

/** A value that its reader gets, but that is malformed or missing from its entry. */
export type ValueFinding = Pick<DeclaredEntry, 'kind' | 'id' | 'project'> & ValueProblem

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
