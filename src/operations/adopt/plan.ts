/**
 * Plans all steps of `plenum adopt` in memory: the entries for Vault, and the draft of every file.
 *
 * Invariant: unless Airflow is led to Vault, no value leaves its file, and no code comes to need a new entry.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { acceptedEntries, isAcceptedRead } from '../../adopt/accepted.ts'
import { airflowServices } from '../../adopt/compose.ts'
import { requireProvider } from '../../adopt/mends.ts'
import { OldValues, sourcesOf } from '../../adopt/needs.ts'
import { SharedYaml } from '../../adopt/shared-yaml.ts'
import { type CodeEdits, editDagCode, type EditOptions } from '../../dags/edits/index.ts'
import type { ImportedEntry } from '../../importers/index.ts'
import { examine } from '../doctor/examine.ts'
import { CommandError } from '../failure.ts'
import type { ImportOptions } from '../importing/options.ts'
import { findReaders, type FoundReaders } from '../importing/readers.ts'
import { openImport, type OpenedImport } from '../importing/selection.ts'
import { type Observer, silent } from '../observer.ts'
import { HUB_FILE, type OpenHub, openHubText } from '../open-hub.ts'
import { connect, type Connection, type ConnectOptions } from './connect.ts'
import { removeLeftovers, unreadNames } from './leftovers.ts'
import { Project } from './project.ts'

export interface PlanOptions
  extends ConnectOptions,
    Required<Pick<ImportOptions, 'mayRun'>>,
    Pick<ImportOptions, 'environment' | 'except' | 'prefer' | 'airflowVersion'> {
  readonly skip?: readonly ('secrets' | 'wiring' | 'code' | 'proof')[] | undefined
  /** Airflow reads this hub's Vault already, by settings that adopt need not touch. */
  readonly wired?: boolean | undefined
  readonly observer: Observer
  readonly signal: AbortSignal
}

export interface Planned {
  readonly project: Project
  readonly opened: OpenedImport
  /** With the new entries. */
  readonly hub: OpenHub
  /** plenum.yaml and the files of its projects, absolute. */
  readonly hubFiles: readonly string[]
  readonly connection: Connection | undefined
}

const HOLDING = 'unassigned'
const ROWS_UNREAD =
  'it was not read, and Vault will hide its rows of the same ids: `plenum import airflow-db --dsn URL` reads it'
const ROWS_STAY = 'its rows stay; once Airflow reads Vault, `plenum import folder . --finish` empties them'
const CODE_UNSEEN =
  'this code lies outside of the project or cannot be read, and may need any value, so all stay in their files'
const NO_EDITS: CodeEdits = { files: [], made: [], left: [], needs: [] }

export async function planAdoption(path: string, options: PlanOptions): Promise<Planned> {
  const { skip = [], environment } = options
  const { findings, silenced, airflow: seenVersion } = await examine({ folder: path })
  const project = new Project(path, environment)
  const { draft } = project
  if (options.wired === true && !existsSync(project.at(HUB_FILE)))
    throw new CommandError('call-wrong', `there is no ${HUB_FILE} yet, so Airflow cannot be reading its Vault`, {
      hint: 'run `plenum adopt --skip wiring`, give Airflow what `plenum airflow config` prints, and then use --wired',
      status: 2,
    })
  const accepted = acceptedEntries(silenced, project.settings)
  for (const { where, pattern } of accepted)
    draft.remarks.push({ where, text: `${pattern} stays: a comment accepts it` })
  const chosen = {
    ...options,
    seenVersion,
    except: [...(options.except ?? []), ...accepted.map(({ pattern }) => pattern)],
  }
  const first = await readSources(path, chosen, [])
  const early = first.hub.declaring(first.selection.entries, 'trial').hub
  requireOwnVault(early)
  const readers = findReaders(first, { environment })
  const services = project.compose === undefined ? [] : airflowServices(new SharedYaml(draft.read(project.compose)))
  const { version, provider } = early.hub.airflow
  const isKnown = first.hub.doubts.length === 0

  const wires = !skip.includes('wiring') && options.wired !== true
  if (wires) project.mend(findings, isKnown ? version : undefined)
  const connection = wires ? await connect(project, early, options, silenced) : undefined
  if (connection !== undefined)
    draft.attempt('requirements', () => requireProvider(draft, project.requirements, isKnown ? provider : undefined))
  const { code: before, unseen } = project.code()
  draft.remarks.push(...unseen.map((where) => ({ where, text: CODE_UNSEEN })))
  const moves =
    !skip.includes('secrets') &&
    unseen.length === 0 &&
    (options.wired === true || isWired(project, connection, readers, services))

  const given = new Set(
    readers.services.flatMap(({ name, variables }) =>
      services.includes(name) ? variables.map((one) => one.name) : [],
    ),
  )
  const refused = new Set(first.selection.leftOut.flatMap(({ id, reason }) => (reason === 'not-asked' ? id : [])))
  const values = new OldValues(
    first.readings,
    first.selection.entries,
    (name) => !refused.has(name) && (services.length === 0 || given.has(name)),
  )
  // The imports of Airflow 2 work on both, so they serve where the version is a guess.
  const airflow = version.startsWith('2') || !isKnown ? 2 : 3
  const edits = skip.includes('code')
    ? NO_EDITS
    : await editDagCode(before, {
        airflow,
        ...(moves ? values.names() : {}),
        stays: (read) => isAcceptedRead(silenced, read),
        holdJinja: values.withJinja(),
        taken: takenIds(first, early),
      })
  project.takeCode(before, edits)
  draft.remarks.push(...edits.left.map(({ path: file, line, why }) => ({ where: `${file}:${line}`, text: why })))

  const code = before.map((file) => (draft.isChanged(file.path) ? { ...file, text: draft.read(file.path) } : file))
  const needs = edits.needs.filter(
    ({ kind, id }) => !first.selection.entries.some((one) => one.kind === kind && one.id === id),
  )
  const names = needs.flatMap(sourcesOf).flatMap(({ from, name }) => (from === 'environment' ? name : []))
  const moved = unreadNames(names, code, readers, services)
  // What becomes part of a connection or a variable is not kept a second time, in the project's secret.
  const rest = moved.length === 0 ? first : await readSources(path, { ...chosen, observer: silent }, moved)
  const opened = withEntries(rest, [...rest.selection.entries, ...needs.map((need) => values.entryFor(need, HOLDING))])

  const declared = opened.hub.declaring(opened.selection.entries)
  for (const { file, text } of declared.changed) draft.write(project.pathOf(file), text)
  draft.write(HUB_FILE, connection?.declare(declared.text) ?? declared.text)
  // A wrong address has to show before it is written.
  if (options.listen !== undefined) openHubText(opened.hub.found, draft.read(HUB_FILE), options, silent, 'unchecked')
  if (moves) removeLeftovers(project, opened, declared.hub, { ...readers, moved }, code)
  if (moves)
    draft.remarks.push({ where: "Airflow's database", text: first.database === undefined ? ROWS_UNREAD : ROWS_STAY })
  return {
    project,
    connection,
    hub: declared.hub,
    hubFiles: [project.at(HUB_FILE), ...declared.changed.map(({ file }) => file)],
    // The declarations are written with the other files, so that they are undone with them.
    opened: { ...opened, hub: { ...opened.hub, declaring: () => ({ ...declared, changed: [] }) } },
  }
}

async function readSources(
  path: string,
  options: PlanOptions & Pick<ImportOptions, 'seenVersion'>,
  without: readonly string[],
): Promise<OpenedImport> {
  const { except = [], skip = [], observer, signal } = options
  const dags = join(path, 'dags')
  const asked: ImportOptions = {
    ...options,
    ...(existsSync(dags) ? { dags } : {}),
    hub: path,
    except: [...except, ...without.map((name) => `name:${name}`)],
    // A repository for Composer or MWAA has DAGs alone.
    mayBeEmpty: true,
    holding: HOLDING,
    names: 'secrets',
    spelling: 'lower',
  }
  const opened = await openImport('folder', [path], asked, observer, signal)
  return skip.includes('secrets') ? withEntries(opened, []) : opened
}

function withEntries(opened: OpenedImport, entries: readonly ImportedEntry[]): OpenedImport {
  return { ...opened, selection: { ...opened.selection, entries } }
}

function takenIds({ readings }: OpenedImport, { hub }: OpenHub): NonNullable<EditOptions['taken']> {
  const all = [...hub.entries, ...readings.flatMap(({ found }) => found)]
  const of = (wanted: string): Set<string> => new Set(all.flatMap(({ kind, id }) => (kind === wanted ? id : [])))
  // Code that reads AIRFLOW_VAR_X means the very variable that is imported from there.
  const plain = new Set([...of('name')].map((name) => name.toLowerCase()))
  const isMeant = (id: string): boolean =>
    !plain.has(id) &&
    readings.some(({ found }) =>
      found.some((one) => one.id === id && one.environmentName?.startsWith('AIRFLOW_VAR_') === true),
    )
  return { connections: of('connection'), variables: new Set([...of('variable')].filter((id) => !isMeant(id))) }
}

/** Whether every service that may need a connection or variable will ask Vault for it. */
function isWired(
  { draft }: Project,
  connection: Connection | undefined,
  readers: FoundReaders,
  wired: readonly string[],
): boolean {
  const other = readers.services.find(
    ({ name, mayRunAirflow, variables }) =>
      mayRunAirflow && !wired.includes(name) && variables.some((one) => /^AIRFLOW_(?:CONN|VAR)_/.test(one.name)),
  )
  if (connection !== undefined && other === undefined) return true
  const who = connection === undefined ? 'Airflow' : `the service ${other?.name}, which may run Airflow,`
  draft.remarks.push({
    where: 'wiring',
    text: `${who} is not led to Vault, so all values stay in their files. \`plenum airflow config\` prints the settings; then run \`plenum adopt --wired\``,
  })
  return false
}

/** In such a project VAULT_ADDR mostly names the dev server, which would take the secrets and the undo record with it. */
export function requireOwnVault({ target, env }: OpenHub): void {
  if (target.kind === 'remote' || (env.get('VAULT_ADDR') ?? '') === '') return
  throw new CommandError('call-wrong', 'VAULT_ADDR is set, and plenum.yaml does not name that Vault', {
    hint: 'unset VAULT_ADDR, or add its Vault to the environments of plenum.yaml and choose it with -e',
    status: 2,
  })
}
