/** Every stable code of Plenum, by group. A code that was released stays, and keeps its meaning. */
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
import { SYNCING } from './sync.ts'
import { TESTING } from './testing.ts'
import { VAULT } from './vault.ts'

/** The texts are Markdown for `docs/errors.md`, except for `hint`, which the command line prints as it is. */
export interface Explanation {
  /** The HTTP status that clients of the embedded server get. */
  readonly status?: number
  readonly happened: string
  readonly mend: string
  /**
   * What the command line shows below an error that brings no hint of its own. Its message may say a part of `mend`.
   */
  readonly hint?: string
}

/** An explanation as the files of this folder write it: without `mend` when `hint` already says everything. */
type Entry = Omit<Explanation, 'mend'> & ({ readonly mend: string } | { readonly hint: string })

interface Group {
  /** The heading in `docs/errors.md`. */
  readonly title: string
  readonly codes: ReadonlyMap<string, Explanation>
}

export const GROUPS: readonly Group[] = [
  group('The call and the machine', COMMAND),
  group('plenum.yaml', HUB),
  group('plan, apply and verify', APPLY),
  group('Seeing and changing one entry', ENTRIES),
  group('Adopting a project', ADOPTING),
  group('Pipelines', PIPELINES),
  group('Promoting and comparing environments', ENVIRONMENTS),
  group('Doctor: DAG code', DAG_CODE),
  group('Rotation', ROTATION),
  group('Services', SERVICES),
  group('The agent', AGENT),
  group('Kubernetes', KUBERNETES),
  group('Vault', VAULT),
  group('Access and its review', ACCESS),
  group('The web page and people', PEOPLE),
  group('A cluster: files and nodes', NODES),
  group('A running cluster and its keys', CLUSTER_KEYS),
  group('Credentials of roles', CREDENTIALS),
  group('Emergencies', REVOKING),
  group('Backups and their keys', BACKUP),
  group("Airflow's forms", AIRFLOW),
  group('The embedded server: start, store, keys', STORE),
  group('The embedded server: records and policies', RECORDS),
  group('The embedded server: refusals', REFUSALS),
  group("A test's own server", TESTING),
  group('Importing: every source', IMPORTING),
  group("Importing: Airflow's database", DATABASE),
  group('Importing: files of a deployment', FILES),
  group('Importing: another Vault', OTHER_VAULT),
  group('Staying in step', SYNCING),
  group('Cleaning up and bringing back', CLEANING),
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
  | keyof typeof SYNCING
  | keyof typeof CLEANING
  | keyof typeof DOCTOR

const ALL: ReadonlyMap<string, Explanation> = new Map(GROUPS.flatMap(({ codes }) => [...codes]))

/** Returns undefined for a code that is not Plenum's, such as those of Node and of the operating system. */
export function explain(code: string): Explanation | undefined {
  return ALL.get(code)
}

function group(title: string, codes: Readonly<Record<string, Entry>>): Group {
  return { title, codes: new Map(Object.entries(codes).map(([code, entry]) => [code, explanationOf(entry)])) }
}

function explanationOf(entry: Entry): Explanation {
  return 'mend' in entry ? entry : { ...entry, mend: entry.hint.replaceAll('\n', '; ') }
}
