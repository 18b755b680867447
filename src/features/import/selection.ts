/**
 * Reads an import's sources and selects the entries to import. All of this happens before the hub's Vault is changed.
 */
import { resolve } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import {
  findDagSpellings,
  CLASSES,
  type DagFile,
  ENV_SECRET,
  ImportError,
  mentionsOf,
  type NameClass,
  parseProjectMap,
  type ProjectRules,
  type Reading,
  readVaultSource,
  type VaultReading,
  selectEntriesToImport,
  type Selection,
  SOURCE_KINDS,
  type SourceKind,
  type SpellingRules,
} from '../../sources/read/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import type { SelectOptions } from '../../sources/read/selection.ts'
import { declaringOptions } from './backend/declare-options.ts'
import { readBackend } from './backend/read.ts'
import { dagFiles, lazyDagFiles } from './dags.ts'
import { openText } from './files.ts'
import { historyOf } from './history.ts'
import { type ImportHub, openImportHub } from './import-hub.ts'
import { importedEnvVars, listingEnvVars } from './list-env-vars.ts'
import { otherVault } from './other-vault.ts'
import { withOwnSources } from './own-sources.ts'
import type { ImportOptions, ImportSource } from './options.ts'
import { readLocalSources, type ReadSources } from './sources.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import type { OpenedImport } from './opened-import.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { defaultProject } from '../../hub/default-project.ts'
import { withNewVault } from './new-vault.ts'

export async function openImport(
  source: ImportSource,
  paths: readonly string[],
  given: ImportOptions,
  observer: Observer,
  signal: AbortSignal,
): Promise<OpenedImport> {
  const options = await withNewVault(given, signal)
  if (options.projectMap !== undefined) warnOfEmptyMap(options.projectMap, observer)
  if (source === 'vault') {
    const hub = openImportHub(options, observer, [])
    const read = await readOtherVault(hub, options, observer, signal)
    const sources = withoutFiles(read)
    const dags = lazyDagFiles(options, sources, observer)
    const selection = withOwnSources(selectFrom([read], hub, options, dags), hub, options)
    return { ...sources, hub, history: historyOf(read), selection, dags }
  }
  if (source === 'backend') {
    const first = openImportHub(options, observer, [])
    const open = first.current ?? first.declaring([], 'trial').hub
    const read = await readBackend(open, paths, { ...options, observer, signal })
    const sources = withoutFiles(read)
    const hub = first.current === undefined ? openImportHub(options, observer, sources.versions) : first
    const dags = lazyDagFiles(options, sources, observer)
    const selection = selectFrom([read], hub, options, dags)
    return { ...sources, hub: declaringOptions(hub, selection.entries, observer), history: new Map(), selection, dags }
  }
  const local = await readLocalSources(source, paths, options, signal)
  const { readings } = local
  for (const { file, why, call } of local.passedOver)
    warn(observer, `skipped ${file}: ${why}`, `run \`${call}\` to import it`)
  const hub = openImportHub(options, observer, local.versions)
  const dags = lazyDagFiles(options, local, observer)
  const selection = selectFrom(readings, hub, options, dags)
  const unserved = selection.entries.find(
    ({ id, project, addsFields }) => id === `${project}/${ENV_SECRET}` && !addsFields,
  )
  if (source === 'env-file' && unserved !== undefined && hub.current !== undefined && !isAfterImport(options))
    warn(
      observer,
      `Airflow and ${plenum('run')} do not get the variables that go to the service secret ${unserved.id}`,
      'to import them as environment variables instead, pass --names env',
    )
  const envVars = importedEnvVars(hub, options.names === 'env' ? selection.entries : [], options)
  return { ...local, hub: listingEnvVars(hub, envVars), history: new Map(), selection, dags, envVars }
}

function withoutFiles(read: Reading): ReadSources {
  return {
    readings: [read],
    versions: read.versions ?? [],
    database: undefined,
    passedOver: [],
    files: [],
    airflowHome: undefined,
    reread: () => [],
  }
}

/**
 * Warns if the file that maps entries to projects is empty. The script or spreadsheet export that produced the file
 * probably failed.
 */
function warnOfEmptyMap(path: string, observer: Observer): void {
  if (parseProjectMap(openText(path)).length === 0)
    warn(observer, `${path} contains no rules, so it does not assign any entries to projects`)
}

function selectFrom(
  readings: readonly Reading[],
  hub: ImportHub,
  options: ImportOptions,
  dags: OpenedImport['dags'],
): Selection {
  const found = readings.flatMap((one) => one.found)
  const caseless = found.filter(({ kind, environmentName }) =>
    kind === 'name' ? options.names === 'variables' : environmentName !== undefined,
  )
  const asked = findDagSpellings(
    (caseless.length === 0 ? [] : dags()).map(({ path, text }) => ({ path: shown(path), text })),
    caseless.map(({ id }) => id),
  )
  const holding = options.holding ?? importedInto(hub, options)
  const rules = projectRules(
    { ...options, holding },
    hub.current?.hub.projects.map(({ name }) => name) ?? [],
    [...found.map(({ id }) => id), ...[...asked.values()].flatMap((spellings) => [...spellings.keys()])],
    options.dags === undefined ? [] : dags(),
  )
  const selectFor = (project: string): Selection =>
    selectWith(readings, hub, options, {
      asked,
      rules: { ...rules, holding: project },
      listing: hub.current?.hub.entries,
    })
  const first = selectFor(rules.holding)
  // The projects that this import adds count too, or the next import would choose another default.
  const added = first.entries.flatMap(({ because, project }) => (because === 'holding' ? [] : project))
  const settled = holding ?? defaultProject([...new Set([...rules.projects, ...added])])
  const selection = settled === rules.holding ? first : selectFor(settled)
  if (isAfterImport(options)) requireKnownProjects(hub, selection)
  return selection
}

const isAfterImport = ({ check, finish }: ImportOptions): boolean => check === true || finish !== undefined

/**
 * When checking or finishing an import, fails if a service secret's project is missing from plenum.yaml. The import
 * would have declared that project, because only the project's role can read the secret. So the secret was imported
 * into another project, or not at all.
 */
function requireKnownProjects({ current }: ImportHub, { entries }: Selection): void {
  const names = current?.hub.projects.map(({ name }) => name)
  const stray = entries.find(({ kind, project }) => kind === 'secret' && names?.includes(project) === false)
  if (stray === undefined) return
  throw new CommandError('project-unknown', 'cannot find the project that the service secrets were imported into', {
    hint: `pass the --project that you used for the import (projects in plenum.yaml: ${names?.join(', ')}), or import the source first`,
    status: 2,
  })
}

/**
 * `import check` and `import finish` look for the service secrets in the project that has them, because the hub may have
 * gained projects since the import. A wrong guess is harmless, because values are compared before anything is removed.
 */
function importedInto({ current }: ImportHub, options: ImportOptions): string | undefined {
  if (current === undefined || !isAfterImport(options)) return undefined
  const holders = current.hub.entries.flatMap(({ id, project }) => (id === `${project}/${ENV_SECRET}` ? project : []))
  return holders.length === 1 ? holders[0] : undefined
}

/** Selects entries using id spellings and project rules that the caller has already determined. */
export function selectWith(
  readings: readonly Reading[],
  hub: ImportHub,
  options: ImportOptions,
  { asked, rules, listing }: Pick<SpellingRules, 'asked'> & Pick<SelectOptions, 'rules' | 'listing'>,
): Selection {
  const { entries = [], projects = [], teams } = hub.current?.hub ?? {}
  const ownFiles = new Set(projects.flatMap(({ name, file }) => (teams === 'apart' && file !== undefined ? name : [])))
  return selectEntriesToImport(readings, {
    only: options.only ?? [],
    except: options.except ?? [],
    withDefaults: options.withDefaults === true,
    openTeams: options.openTeams === true,
    areTeamsApart: teams === 'apart',
    rules,
    names: options.names,
    listing,
    classes: classesOf(options),
    prefer: preferred(options),
    key: fingerprintKey(),
    declared: new Map(
      entries.map(({ kind, id, external, project }) => [
        `${kind}:${id}`,
        { external, project, isByTeam: kind !== 'secret' && ownFiles.has(project) },
      ]),
    ),
    spelling: { asked, otherwise: options.spelling },
  })
}

/** The options that determine which project an entry is assigned to. */
export type ProjectOptions = Pick<ImportOptions, 'project' | 'projectMap' | 'dags' | 'holding'>

/**
 * Builds the rules that assign entries to the declared `projects`. If `dags` is set, also searches the DAG `files` for
 * the entries' `ids`.
 */
export function projectRules(
  { project = [], projectMap, dags, holding }: ProjectOptions,
  projects: readonly string[],
  ids: readonly string[],
  files: readonly DagFile[] = dags === undefined ? [] : dagFiles(dags),
): ProjectRules {
  const given = project.map(parseRule)
  const rules = given.flatMap((one) => (one.pattern === undefined ? [] : [{ ...one, pattern: one.pattern }]))
  const rest = given.flatMap((one) => (one.pattern === undefined ? [{ ...one, pattern: '*' }] : []))
  const map = projectMap === undefined ? [] : parseProjectMap(openText(projectMap))
  return {
    // `--project NAME` without a pattern matches every entry. The order of precedence is then: `--project` with a
    // pattern, the project map file, `--project NAME`, and finally guesses from entry names or DAGs.
    rules: rest.length === 0 ? rules : [...rules, ...map, ...rest],
    map: rest.length === 0 ? map : [],
    projects,
    mentions: dags === undefined ? new Map() : mentionsOf(files, ids, resolve(dags)),
    holding: holding ?? defaultProject(projects),
  }
}

/** Parses `PATTERN=PROJECT`, or a bare project name, which matches all entries. */
function parseRule(text: string): { readonly pattern: string | undefined; readonly project: string } {
  const at = text.lastIndexOf('=')
  const pattern = at === -1 ? undefined : text.slice(0, at)
  const project = text.slice(at + 1)
  if (pattern !== '' && project !== '') return { pattern, project }
  throw usageError(
    `invalid --project ${text}: expected PROJECT or PATTERN=PROJECT`,
    "use a format such as --project 'trading_*=trading' or --project trading",
  )
}

function classesOf({ class: given, names }: ImportOptions): readonly NameClass[] {
  const classes = given ?? (names === 'env' ? CLASSES : ['secret'])
  return classes.map((one) => {
    const known = CLASSES.find((name) => name === one)
    if (known !== undefined) return known
    throw usageError(`unknown class in --class ${one}`, `use one of: ${CLASSES.join(', ')}`)
  })
}

function preferred({ prefer }: ImportOptions): SourceKind | undefined {
  if (prefer === undefined) return undefined
  const known = SOURCE_KINDS.find((kind) => kind === prefer)
  if (known !== undefined) return known
  throw usageError(`unknown source in --prefer ${prefer}`, `use one of: ${SOURCE_KINDS.join(', ')}`)
}

async function readOtherVault(
  { current }: ImportHub,
  options: ImportOptions,
  observer: Observer,
  signal: AbortSignal,
): Promise<VaultReading> {
  const { mount = 'secret', prefix = '', kvVersion, connectionsPath, variablesPath, projectsPath } = options
  if (/^\/*$/.test(prefix))
    throw usageError(
      'missing --prefix <path>: the rest of the mount may belong to other teams',
      `name the folder that has this hub's secrets; \`vault kv list ${mount}\` shows the folders`,
    )
  const read = {
    mount,
    prefix,
    version: kvVersion === '1' ? (1 as const) : (2 as const),
    layout: { connections: connectionsPath, variables: variablesPath, projects: projectsPath },
    withVersions: options.withVersions === true,
    signal,
  }
  const other = await otherVault(options)
  if (other !== undefined) {
    try {
      return await readVaultSource(other, { ...read, concurrency: other.pace })
    } finally {
      await other.close()
    }
  }
  if (current === undefined)
    throw new ImportError('import-no-vault', 'cannot determine which Vault to read: no plenum.yaml found', {
      hint: 'specify the Vault with --from-address and --from-token-file',
    })
  const { port } = options
  return withVault({
    hub: current,
    port,
    observer,
    readOnly: true,
    work: (_, client) => readVaultSource(client, { ...read, concurrency: client.pace }),
  })
}
