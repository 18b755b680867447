/**
 * Infers a repository's projects from IDs such as `project_trading_ibkr`, and from the folders `dags/<team>` and
 * `plugins/<team>`. A repository with fewer than two teams becomes a single project named after the hub. Pure.
 */
import type { CodeFile } from '../../../sources/dags/index.ts'
import { isProjectName } from '../../../hub/index.ts'
import { mentionsOf, type ProjectRules } from '../../../sources/read/index.ts'
import { defaultProject } from '../../../hub/default-project.ts'

export interface Teams {
  readonly rules: ProjectRules
  /** The projects that the repository names explicitly. They are declared even if they have no entries. */
  readonly named: readonly string[]
}

export interface Structure {
  readonly hub: string
  readonly isApart?: boolean
  /** Whether detected teams are added to the declared projects. */
  readonly addsTeams?: boolean
  /** The projects in an existing plenum.yaml. No others are added unless `addsTeams` is set. */
  readonly declared: readonly string[] | undefined
  readonly code: readonly CodeFile[]
  /** The IDs and environment variables that the project defines or looks up. */
  readonly ids: readonly string[]
}

const TEAM_FOLDER = /(?:^|\/)(?:dags|plugins)\/([^/]+)\//
const PREFIX = /^(?:project|team)_/
const NO_TEAM =
  /^(?:_.*|common|shared|core|base|libs?|utils?|utilities|helpers?|hooks|operators|sensors|macros|tasks|sql|queries|scripts|src|configs?|templates|data|tests?|examples?|example_dags|archived?|old|deprecated|dbt|docs|include|modules|dags|plugins)$/
const HAS_DAG = /\bDAG\(|^[ \t]*@(?:\w+\.)?dag\b|^\s*(?:dag_id|schedule(?:_interval)?):/m
/** The project for entries that do not belong to a single team. */
const SHARED = 'shared'
/** Replaces `SHARED` when teams are isolated. Team isolation reserves the name `shared` for a folder in Vault. */
const COMMON = 'common'

export function teamsOf({ hub, isApart = false, addsTeams = false, declared, code, ids }: Structure): Teams {
  const folders = code.map((file) => ({ ...file, folder: normalised(TEAM_FOLDER.exec(file.path)?.[1] ?? '') }))
  const prefixed = ids.flatMap((id) => /(?:^|_)(?:project|team)_(.+)/.exec(normalised(id))?.[1] ?? [])
  const isPrefix = (team: string): boolean => prefixed.some((rest) => `${rest}_`.startsWith(`${team}_`))
  const inFolders = teamNames(
    folders.flatMap(({ folder }) => (PREFIX.test(folder) || isPrefix(folder) ? folder.replace(PREFIX, '') : [])),
  )
  // Require another word after the team name, so that IDs such as `project_id` are not mistaken for teams.
  const inIds = ids.flatMap((id) => {
    const [, rest = '', team = ''] = /^project_(([a-z\d]+)[_/].+)/.exec(id) ?? []
    return inFolders.some((one) => rest.startsWith(one)) || /^(?:id|name|root|dir|path)$/.test(team) ? [] : team
  })
  const named = teamNames([...inFolders, ...inIds])
  const withDags = teamNames(folders.flatMap(({ folder, text }) => (HAS_DAG.test(text) ? folder : [])))
  const found = teamNames([...named, ...withDags.map((folder) => folder.replace(PREFIX, ''))])
  const added = addsTeams ? found.filter((name) => declared?.some((one) => normalised(one) === name) === false) : []
  const projects =
    declared === undefined ? (found.length > 1 || named.length > 0 ? found : []) : [...declared, ...added]
  const planned = projects.length > 1 ? [...projects, SHARED] : [projects[0] ?? hub]
  const holding = defaultProject(declared ?? planned)
  const teamOf = (folder: string): string | undefined =>
    projects.find((name) => [folder, folder.replace(PREFIX, '')].includes(normalised(name)))
  const byTeam = folders.map(({ folder, text }) => ({ path: `/teams/${teamOf(folder) ?? '.'}/file.py`, text }))
  return {
    named: declared === undefined ? (isApart ? projects : named) : added,
    rules: {
      rules: [],
      map: [],
      projects,
      mentions: mentionsOf(byTeam, ids, '/teams'),
      holding: isApart && holding === SHARED ? COMMON : holding,
    },
  }
}

function teamNames(names: readonly string[]): string[] {
  return [...new Set(names)].filter((name) => isProjectName(name) && !NO_TEAM.test(name))
}

function normalised(name: string): string {
  return name.toLowerCase().replaceAll('-', '_')
}
