/**
 * Rule: no two entries have the same path, none lies below another, and no ids differ only in case.
 *
 * A path that is an entry and a folder at once is legal in KV and a trap in Airflow: with teams, Airflow looks for the
 * keys of team `x` at `{base}/{team}/{key}`, so `x` beside `x/y` would be an entry and a team. Names that differ only
 * in case are two entries in Vault, but one `AIRFLOW_CONN_…`, which has its name in capitals, and one row in MySQL,
 * which compares without case. Two external entries may differ only in case: DAGs that write the id of one environment
 * variable in two ways need both.
 */
import { objectPath } from '../layout.ts'
import { formatPosition } from '../messages.ts'
import type { DraftEntry } from '../normalise.ts'
import type { RuleContext } from './rule.ts'

export function checkCollisions({ draft, findings }: RuleContext): void {
  const byPath = new Map<string, DraftEntry>()
  const byEnvName = new Map<string, DraftEntry>()
  // Teams that are apart have different ids too: Airflow's database has each once, and the hub can move back.
  const commonPath = ({ entry: { kind, id, path } }: DraftEntry): string =>
    kind === 'secret' ? path : objectPath(draft.hub.vault, kind, id)
  for (const one of draft.entries) {
    const { kind, id } = one.entry
    const path = commonPath(one)
    const spot = { path: one.path, on: 'key' } as const
    const same = byPath.get(path)
    if (same !== undefined) {
      const isApart = draft.hub.teams !== undefined
      const text = `${isApart ? 'two projects declare this id' : `two entries would lie at ${path}`}; the other is in ${lineOf(same, one, draft.hub.folder)} (project ${same.entry.project})`
      findings.error(spot, {
        code: 'hub-same-path',
        text,
        hint: `${kind} ids are shared by all projects: rename one, or declare it once${isApart ? ' with share_with' : ''}`,
      })
    } else {
      byPath.set(path, one)
    }
    if (kind === 'secret') continue
    const envName = `${kind} ${id.toLowerCase()}`
    const similar = byEnvName.get(envName)
    if (similar !== undefined && similar.entry.id !== id && !(similar.entry.external && one.entry.external)) {
      const text = `this differs only in case from ${similar.entry.id} in line ${similar.entry.at.line}`
      findings.error(spot, {
        code: 'hub-case',
        text,
        hint: 'Airflow has one environment variable for both: rename one, or declare both as external',
      })
    } else {
      byEnvName.set(envName, one)
    }
  }
  for (const one of draft.entries) {
    const above = entryAbove(commonPath(one), byPath)
    if (above === undefined) continue
    const text = `this lies below ${above.entry.path}, which is an entry itself (line ${above.entry.at.line})`
    findings.error(
      { path: one.path, on: 'key' },
      { code: 'hub-path-below', text, hint: 'use _ instead of / in the key' },
    )
  }
}

function lineOf({ entry: { at } }: DraftEntry, seenFrom: DraftEntry, folder: string): string {
  return at.file === seenFrom.entry.at.file ? `line ${at.line}` : formatPosition(at, folder)
}

/** The nearest entry whose path is a folder above this one. */
function entryAbove(path: string, byPath: ReadonlyMap<string, DraftEntry>): DraftEntry | undefined {
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const above = byPath.get(path.slice(0, end))
    if (above !== undefined) return above
  }
  return undefined
}
