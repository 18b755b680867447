/**
 * Checks that no two entries have the same path, that no entry is nested under another, and that no ids differ only in
 * case.
 *
 * KV allows a path to be both an entry and a folder, but this is ambiguous in Airflow. Airflow looks up a team's keys
 * at `{base}/{team}/{key}`. If both `x` and `x/y` existed, `x` would be both an entry and a team.
 *
 * Ids such as `db` and `DB` are two entries in Vault. However, they map to the same `AIRFLOW_CONN_DB` variable, and to
 * the same row in MySQL. Such ids are allowed only for entries with `external: true`: if existing DAGs use both
 * spellings, Vault needs an entry for each.
 */
import { objectPath } from '../layout.ts'
import { formatPosition } from '../messages.ts'
import type { DraftEntry } from '../normalise.ts'
import type { RuleContext } from './rule.ts'
import { isEnvVarEntry } from '../env-var-entry.ts'

export function checkCollisions({ draft, findings }: RuleContext): void {
  const byPath = new Map<string, DraftEntry>()
  const byEnvName = new Map<string, DraftEntry>()
  // Ids must be unique even with `teams: apart`, where each team has its own Vault folders. Airflow's database stores
  // each id once, and team isolation may be turned off later.
  const commonPath = ({ entry: { kind, id, path } }: DraftEntry): string =>
    kind === 'secret' ? path : objectPath(draft.hub.vault, kind, id)
  for (const one of draft.entries) {
    const { kind, id } = one.entry
    const path = commonPath(one)
    const spot = { path: one.path, on: 'key' } as const
    const same = byPath.get(path)
    if (same !== undefined) {
      const isApart = draft.hub.teams !== undefined
      const text = `${isApart ? 'two projects declare this id' : `two entries would be stored at ${path}`}; the other declaration is at ${lineOf(same, one, draft.hub.folder)} (project ${same.entry.project})`
      findings.error(spot, {
        code: 'hub-same-path',
        text,
        hint: `${kind} ids must be unique across projects: rename one, or declare it only once${isApart ? ' and use share_with' : ''}`,
      })
    } else {
      byPath.set(path, one)
    }
    if (kind === 'secret') continue
    const envName = `${kind} ${id.toLowerCase()}`
    const similar = byEnvName.get(envName)
    if (similar !== undefined && similar.entry.id !== id && !(similar.entry.external && one.entry.external)) {
      const text = `this id differs only in case from ${similar.entry.id} on line ${similar.entry.at.line}`
      findings.error(spot, {
        code: 'hub-case',
        text,
        hint: 'rename one of the entries, or declare both as external (Airflow maps both ids to the same environment variable)',
      })
    } else {
      byEnvName.set(envName, one)
    }
  }
  for (const one of draft.entries) {
    const above = entryAbove(commonPath(one), byPath)
    // A service secret may be called `env`, like the folder of the environment variables.
    if (above === undefined || isEnvVarEntry(one.entry)) continue
    const text = `this entry would be nested under another entry, ${above.entry.path} (line ${above.entry.at.line})`
    findings.error(
      { path: one.path, on: 'key' },
      { code: 'hub-path-below', text, hint: 'use _ instead of / in the key' },
    )
  }
}

function lineOf({ entry: { at } }: DraftEntry, seenFrom: DraftEntry, folder: string): string {
  return at.file === seenFrom.entry.at.file ? `line ${at.line}` : formatPosition(at, folder)
}

/** Returns the nearest entry whose path is a parent folder of `path`. */
function entryAbove(path: string, byPath: ReadonlyMap<string, DraftEntry>): DraftEntry | undefined {
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const above = byPath.get(path.slice(0, end))
    if (above !== undefined) return above
  }
  return undefined
}
