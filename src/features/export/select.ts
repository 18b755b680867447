/**
 * Selects the entries to export, using plenum.yaml and Vault's metadata. Also reports the Vault folders where the
 * user's token has limited access. Reads no values.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { locateInHub } from '../../core/apply/index.ts'
import { declaredEntry, type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import type { NamedEnvVar } from '../../core/entries/env-vars.ts'
import { findEntry, parseName, type Session } from '../../core/entries/find.ts'
import { surveyWithCopies } from '../../core/entries/inventory.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type Hub, objectFolder, type ObjectKind, projectNamed, vaultNameOf } from '../../hub/index.ts'
import { entriesSharedWith } from '../../core/entries/team-copies.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'

export interface Scope {
  readonly kinds: readonly ObjectKind[]
  readonly project?: string | undefined
  /** The ids to export, optionally qualified as in `variable:id`. If empty, all entries are exported. */
  readonly ids: readonly string[]
}

export interface Selection {
  readonly entries: readonly Entry[]
  /**
   * The Vault folders where the user's token has limited access. Entries in them may be missing from the selection,
   * unless plenum.yaml declares those entries.
   */
  readonly unseenFolders: readonly string[]
  /** The number of service secrets, which cannot be exported in Airflow's formats. */
  readonly serviceSecrets: number
}

/** `variables` are exported too. @throws {CommandError | VaultError} */
export async function selectEntries(
  session: Session,
  scope: Scope,
  variables: readonly NamedEnvVar[],
): Promise<Selection> {
  const { hub } = session
  const { kinds, project, ids } = scope
  const survey = await surveyWithCopies(session)
  const hidden = new Map(survey.hidden.flatMap((path) => hiddenEntry(hub, path)).map((one) => [one.path, one]))
  const visibleEntries = survey.entries.filter(
    ({ path, declared, stored }) => !hidden.has(path) && (declared !== undefined || isLive(stored)),
  )
  const own = [...visibleEntries, ...hidden.values()].filter((one) => project === undefined || one.project === project)
  // For a team's DAGs, the team's own entry takes precedence over a shared entry with the same id.
  const shared = (project === undefined ? [] : entriesSharedWith(hub, project)).filter(
    ({ kind, id }) => !own.some((one) => one.kind === kind && one.id === id),
  )
  const wanted = [...own, ...shared].filter(({ kind }) => kinds.some((one) => one === kind))
  if (ids.length > 0) {
    const named = new Map<string, Entry>()
    for (const name of ids) for (const one of await entriesNamed(session, scope, wanted, name)) named.set(one.path, one)
    const entries = inAirflowFolders(session, [...named.values()])
    const skipped = [...named.values()].find(
      ({ kind, id }) => !entries.some((one) => one.kind === kind && one.id === id),
    )
    if (skipped !== undefined)
      throw new CommandError('export-incomplete', `${titleOf(skipped)} cannot be exported, so nothing was written`)
    return { entries, unseenFolders: [], serviceSecrets: 0 }
  }
  const team = hub.teams === 'apart' && project !== undefined ? vaultNameOf(hub, project) : undefined
  const mayBeOwn = (kind: ObjectKind): boolean =>
    project !== undefined &&
    team === undefined &&
    [...hidden.values()].some((one) => one.kind === kind && one.project === undefined)
  const exported = new Set(variables.flatMap(({ entry }) => (isEnvVarEntry(entry) ? entry.id : [])))
  return {
    entries: inAirflowFolders(session, wanted),
    unseenFolders: kinds.flatMap((kind) => {
      const folder = objectFolder(hub.vault, kind, team)
      return survey.isListed(folder) && !mayBeOwn(kind) ? [] : folder
    }),
    serviceSecrets: own.filter(({ kind, id }) => kind === 'secret' && !exported.has(id)).length,
  }
}

/**
 * Builds an entry from its path alone, for a path that the user's token cannot read. Returns an empty list if the path
 * only holds a copy of a declared entry, made for sharing with other teams.
 */
function hiddenEntry(hub: Hub, path: string): Entry[] {
  const declared = hub.entries.find((one) => one.path === path)
  if (declared !== undefined) return [declaredEntry(declared, undefined)]
  const located = locateInHub(hub, path)
  if (located === undefined || hub.entries.some(({ copies }) => copies?.includes(path))) return []
  const { kind, id, team } = located
  return [{ kind, id, path, project: projectNamed(hub, team), declared: undefined, stored: undefined }]
}

async function entriesNamed(session: Session, scope: Scope, wanted: readonly Entry[], name: string): Promise<Entry[]> {
  const { kind, id } = parseName(name)
  const known = wanted.filter((one) => one.id === id && (kind === undefined || one.kind === kind))
  if (known.length > 0) return known
  // Look up the entry directly, because a token may be able to read an entry without being able to list its folder.
  const entry = await findEntry(session, name, 'or-copy')
  if (entry.kind === 'secret')
    throw usageError(`${visible(id)} is a service secret`, `use ${plenum('env')} to export a project's service secrets`)
  if (!scope.kinds.includes(entry.kind))
    throw usageError(`${visible(id)} is a ${entry.kind}`, `use ${plenum(`export ${entry.kind}s`)}`)
  if (scope.project !== undefined && entry.project !== scope.project)
    throw new CommandError('entry-unknown', `${titleOf(entry)} is not in project ${scope.project}`, {
      hint: 'omit --project',
    })
  return [entry]
}

/**
 * With `teams: apart`, drops the entries outside the team folders and warns about them. Airflow does not read those
 * entries.
 */
function inAirflowFolders({ hub, observer }: Session, entries: readonly Entry[]): Entry[] {
  if (hub.teams !== 'apart') return [...entries]
  const outside = new Set(entries.filter(({ path }) => locateInHub(hub, path)?.team === undefined))
  for (const { path } of outside)
    warn(observer, `skipped ${visible(path)}: it is not in a team's folder, so Airflow does not read it`)
  return entries.filter((one) => !outside.has(one))
}
