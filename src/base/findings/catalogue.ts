/** All of Plenum's error codes, by group. Once released, a code is never removed and never changes its meaning. */
import { ACCESS } from './access.ts'
import { ADOPTING } from './adopt.ts'
import { AGENT } from './agent.ts'
import { KUBERNETES } from './kubernetes.ts'
import { AIRFLOW } from './airflow.ts'
import { APPLY } from './apply.ts'
import { BACKUP } from './backup.ts'
import { CLEANING } from './clean-up.ts'
import { CLUSTER_KEYS } from './cluster-keys.ts'
import { COMMAND } from './command.ts'
import { CREDENTIALS } from './credentials.ts'
import { DAG_CODE } from './dag-code.ts'
import { DATABASE } from './database.ts'
import { DOCTOR } from './doctor.ts'
import { ENTRIES } from './entries.ts'
import { ENVIRONMENTS } from './environments.ts'
import { FILES } from './files.ts'
import { HUB } from './hub.ts'
import { IMPORTING } from './import.ts'
import { NODES } from './nodes.ts'
import { OTHER_VAULT } from './other-vault.ts'
import { PEOPLE } from './people.ts'
import { PIPELINES } from './pipelines.ts'
import { RECORDS } from './records.ts'
import { REFUSALS } from './refusals.ts'
import { ROTATION } from './rotation.ts'
import { SERVICES } from './services.ts'
import { REVOKING } from './revoke.ts'
import { STORE } from './store.ts'
import { HOSTS } from './hosts.ts'
import { TESTING } from './testing.ts'
import { VAULT } from './vault.ts'

/**
 * The documentation for one error code. `happened` and `fix` are Markdown for `docs/reference/errors.md`. `hint` is plain text
 * for the CLI.
 */
export interface Explanation {
  /** The HTTP status that the embedded server returns for this error. */
  readonly status?: number
  readonly happened: string
  readonly fix: string
  /**
   * The default hint, which the CLI prints below the error message if the thrown error does not set `hint`. A hint does
   * not need to repeat advice from the message.
   */
  readonly hint?: string
}

/**
 * An `Explanation` as written in the tables of error codes. `fix` is optional and defaults to `hint`. A hint that
 * suggests a command is a function, so that the command gets the flags of the run that prints it.
 */
export type Entry = Omit<Explanation, 'fix' | 'hint'> &
  ({ readonly fix: string; readonly hint?: Hint } | { readonly fix?: undefined; readonly hint: Hint })
type Hint = string | (() => string)

interface Group {
  /** The heading in `docs/reference/errors.md`. */
  readonly title: string
  readonly codes: ReadonlyMap<string, Entry>
}

export const GROUPS: readonly Group[] = [
  group('Command line and local machine', COMMAND),
  group('plenum.yaml', HUB),
  group('plan, apply and verify', APPLY),
  group('Viewing and editing entries', ENTRIES),
  group('Adopting a project', ADOPTING),
  group('Pipelines', PIPELINES),
  group('Promoting and comparing environments', ENVIRONMENTS),
  group('Doctor: DAG code', DAG_CODE),
  group('Rotation', ROTATION),
  group('Services', SERVICES),
  group('Installing on a host', HOSTS),
  group('Agent', AGENT),
  group('Kubernetes', KUBERNETES),
  group('Vault', VAULT),
  group('Access reviews', ACCESS),
  group('Web UI and users', PEOPLE),
  group('Cluster: configuration and nodes', NODES),
  group('Cluster: operation and keys', CLUSTER_KEYS),
  group('Role credentials', CREDENTIALS),
  group('Emergencies', REVOKING),
  group('Backups and encryption keys', BACKUP),
  group('Airflow formats and settings', AIRFLOW),
  group('Embedded server: startup, storage and keys', STORE),
  group('Embedded server: records and policies', RECORDS),
  group('Embedded server: rejected requests', REFUSALS),
  group('Test server', TESTING),
  group('Importing: all sources', IMPORTING),
  group("Importing: Airflow's database", DATABASE),
  group('Importing: deployment files', FILES),
  group('Importing: another Vault', OTHER_VAULT),
  group('Clean-up and undo', CLEANING),
  group('Doctor: settings and containers', DOCTOR),
]

export type FindingCode =
  | keyof typeof COMMAND
  | keyof typeof HUB
  | keyof typeof DAG_CODE
  | keyof typeof APPLY
  | keyof typeof ENTRIES
  | keyof typeof ADOPTING
  | keyof typeof PIPELINES
  | keyof typeof ENVIRONMENTS
  | keyof typeof SERVICES
  | keyof typeof HOSTS
  | keyof typeof AGENT
  | keyof typeof KUBERNETES
  | keyof typeof ROTATION
  | keyof typeof VAULT
  | keyof typeof ACCESS
  | keyof typeof PEOPLE
  | keyof typeof NODES
  | keyof typeof CLUSTER_KEYS
  | keyof typeof CREDENTIALS
  | keyof typeof REVOKING
  | keyof typeof BACKUP
  | keyof typeof AIRFLOW
  | keyof typeof STORE
  | keyof typeof RECORDS
  | keyof typeof REFUSALS
  | keyof typeof TESTING
  | keyof typeof IMPORTING
  | keyof typeof DATABASE
  | keyof typeof FILES
  | keyof typeof OTHER_VAULT
  | keyof typeof CLEANING
  | keyof typeof DOCTOR

const ALL: ReadonlyMap<string, Entry> = new Map(GROUPS.flatMap(({ codes }) => [...codes]))

/**
 * Returns the explanation of an error code, or undefined if the code is not Plenum's (for example, a Node or operating
 * system code).
 */
export function explain(code: string): Explanation | undefined {
  const entry = ALL.get(code)
  return entry && explanationOf(entry)
}

function group(title: string, codes: Readonly<Record<string, Entry>>): Group {
  return { title, codes: new Map(Object.entries(codes)) }
}

export function explanationOf({ fix, hint: given, ...rest }: Entry): Explanation {
  const hint = typeof given === 'function' ? given() : given
  return { ...rest, fix: fix ?? hint?.replaceAll('\n', '; ') ?? '', ...(hint !== undefined && { hint }) }
}
