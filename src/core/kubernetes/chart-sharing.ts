/**
 * Decides which pods need a connection or variable when teams are isolated. A team's tasks run with the team's role.
 * Everything else runs with the central role, which can read only entries shared with all teams. Pure.
 */
import { belowDagFolder, teamOfDagFile } from './team-policy.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import type { AlertUse, CodeFile, Launch, Use } from '../../sources/dags/index.ts'
import { matchesText } from '../../sources/read/patterns.ts'

export interface Code {
  readonly uses: readonly Use[]
  readonly alerts?: readonly AlertUse[]
  readonly launches: readonly Launch[]
  readonly files: readonly CodeFile[]
  /** The repository folder that Airflow uses as its DAG folder, if the chart values specify one. */
  readonly dagFolder: string | undefined
  /**
   * The chart's `config` as JSON. If an option such as `remote_log_conn_id` names a connection, every process needs
   * that connection.
   */
  readonly config: string
  readonly teams: readonly string[]
}

export interface EntryConsumer {
  /** The team that needs the entry. Undefined for pods that belong to no team. */
  readonly team: string | undefined
  /** Describes what needs the entry. In messages, this phrase follows the words "needed by". */
  readonly why: string
}

type Entry = Pick<DeclaredEntry, 'id' | 'project'> & { readonly kind: DeclaredEntry['kind'] | 'environment' }

export function readersOf({ kind, id }: Entry, code: Code): EntryConsumer[] {
  if (kind === 'secret') return []
  const isOption = kind === 'connection' && code.config.includes(JSON.stringify(id))
  const isForEmail = kind === 'connection' && id === 'smtp_default'
  const uses = code.uses.filter(
    (use) => use.kind === kind && use.isInScript !== true && /[^*]/.test(use.id) && matchesText(use.id, id),
  )
  return [
    ...(isOption ? [{ team: undefined, why: "an option in the chart's config" }] : []),
    ...uses.flatMap((use) => readersOfUse(use, code)),
    // The DAG processor runs a DAG's callbacks, and sends the alerts of a task that was killed.
    ...(code.alerts ?? [])
      .filter((one) => (one.kind === 'email' ? isForEmail : one.kind === kind && one.id === id))
      .map(({ file, line }) => ({ team: undefined, why: `a failure's alert (${file}:${line})` })),
  ]
}

/**
 * Returns the narrowest sharing setting that gives access to all pods that need the entry. Undefined if only the owning
 * team needs it.
 */
export function sharingFor(entry: Entry, code: Code): DeclaredEntry['sharedWith'] {
  if (entry.kind === 'secret') return undefined
  const readers = readersOf(entry, code).map(({ team }) => team)
  if (readers.includes(undefined) || !code.teams.includes(entry.project)) return 'all'
  const others = code.teams.filter((team) => team !== entry.project && readers.includes(team))
  return others.length === 0 ? undefined : others
}

/** Returns the first client that needs a declared entry but does not have access to it. */
export function refusedReader(entry: Entry & Pick<DeclaredEntry, 'sharedWith'>, code: Code): EntryConsumer | undefined {
  const { project, sharedWith = [] } = entry
  if (sharedWith === 'all') return undefined
  return readersOf(entry, code).find(({ team }) => team === undefined || ![project, ...sharedWith].includes(team))
}

export function defersByDefault({ config }: Code): boolean {
  return /default_deferrable"(?:,"value")?:"?true/i.test(config)
}

const IS_DEFERRED = /deferrable\s*=\s*(?!False)|\.defer\(|\w(?:Async|Trigger)\(/
const DAG_CALLBACK = /\b(?:DAG\(|@dag\()(?:(?!\bdef |\bas \w+:)[^])*?\b(?:on_\w+_callback|sla_miss_callback)\s*=/

function readersOfUse(use: Use, code: Code): EntryConsumer[] {
  const place = `${use.file}:${use.line}`
  if (use.atParseTime && use.how === 'read') return [{ team: undefined, why: `the DAG processor (${place})` }]
  const own = code.files.filter(({ path }) => path === use.file)
  const defining = (file: CodeFile): boolean =>
    use.dags.some((dag) => [`"${dag}"`, `'${dag}'`, `def ${dag}(`].some((text) => file.text.includes(text)))
  const dagFiles = [...own, ...code.files.filter(defining)].filter(({ text }) => /\bDAG\(|@(?:\w+\.)?dag\b/.test(text))
  if (dagFiles.length === 0) return [{ team: undefined, why: `code outside any team's DAGs (${place})` }]
  const texts = [...own, ...dagFiles].map(({ text }) => text)
  if (texts.some((text) => IS_DEFERRED.test(text)) || defersByDefault(code))
    return [{ team: undefined, why: `the triggerer (${place})` }]
  if (texts.some((text) => DAG_CALLBACK.test(text))) return [{ team: undefined, why: `a DAG's callback (${place})` }]
  return dagFiles.flatMap(({ path, text }) => {
    const below = belowDagFolder(path, code.dagFolder)
    const queues = [...text.matchAll(/\bqueue["']?\s*[=:]\s*["']?([\w-]+)/g)].map(([, name]) => name)
    const teams = [teamOfDagFile(below, code.teams), ...queues.map((name) => code.teams.find((one) => one === name))]
    return teams.map((team) => ({
      team,
      why: `${team === undefined ? 'other workers' : `the tasks of ${team}`} (${place})`,
    }))
  })
}
