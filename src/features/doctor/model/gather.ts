/**
 * Collects facts from a project's files, one file at a time. Runs no code, and accesses the disk only through `files`.
 */
import { type CodeFile, isCodeFile, readDagCode, type ReadCodeOptions } from '../../../sources/dags/index.ts'
import { imageVersion, pinnedVersions } from '../../../sources/read/detected-version.ts'
import { backendsOf, definitionsIn, foldersOf, readsVault } from './backends.ts'
import type { Definition, Facts, FileFacts, ProjectFiles, Setting } from './facts.ts'
import { findCodeMounts } from './mounts.ts'
import { isSample, NOT_IN_USE } from './places.ts'
import { withImportedIds } from './read/commands.ts'
import { readDagLiterals } from './read/dag-literals.ts'
import { kindOfFile, readFile } from './read/file.ts'
import { isSnowflakePassword } from './read/snowflake-logins.ts'
import { readManaged } from './read/managed.ts'
import { markAirflow } from './read/merged-services.ts'
import { readWrites } from './read/python-writes.ts'
import { readPythonSetUp, VAULT_SETUP_CODE } from './read/vault-files.ts'

export async function gatherFacts(files: ProjectFiles, onProgress?: ReadCodeOptions['onProgress']): Promise<Facts> {
  const [used, unused] = [emptyFileFacts(), emptyFileFacts()]
  const kinds = new Map(files.paths.map((path) => [path, kindOfFile(path)]))
  const read = (path: string): string | undefined => (kinds.has(path) ? files.read(path) : undefined)
  // Read environment files first, because compose files refer to them.
  for (const [path, kind] of [...kinds].sort(([, a], [, b]) => Number(b === 'env') - Number(a === 'env')))
    if (kind !== undefined) readFile(path, kind, read, NOT_IN_USE.test(path) ? unused : used)
  for (const path of new Set(used.services.flatMap(({ envFiles }) => envFiles)))
    if (kinds.get(path) === undefined) readFile(path, 'env', read, used)
  const services = markAirflow(used, { paths: files.paths, read })

  const setUps = new Set<string>()
  const codeFile = (path: string): CodeFile => ({
    path,
    get text() {
      const text = read(path) ?? ''
      if (path.endsWith('.py') && VAULT_SETUP_CODE.test(text)) setUps.add(path)
      return text
    },
  })
  const dags = await readDagCode(files.paths.filter((path) => isCodeFile(path)).map(codeFile), {
    mounts: findCodeMounts(used.services, read),
    cache: files.cache,
    onProgress,
  })
  for (const path of setUps) await readPythonSetUp(path, read(path) ?? '', used)
  readWrites(dags.uses, read, used)
  readDagLiterals(dags.files, files.paths, read, used)

  const { settings, packages, images, unread } = used
  const reported = new Set(unread.map(({ at }) => at.file))
  for (const at of dags.unparsed) if (!reported.has(at.file)) unread.push({ text: 'syntax error', at })
  for (const { name, value, at } of settings)
    if (name === '_PIP_ADDITIONAL_REQUIREMENTS') packages.push({ text: value, at })
  const managed = readManaged(files.paths, read)
  const backends = backendsOf(settings)
  const pins = packages.flatMap(({ text }) => pinnedVersions(text.replaceAll('~=', '=='), ''))
  const pinned = (what: string): string | undefined => pins.find(({ of }) => of === what)?.versions[0]
  const hubFile = [...kinds].find(([path, kind]) => kind === 'hub' && !NOT_IN_USE.test(path))?.[0]
  const namesAirflow = (image: string, file: string): boolean =>
    /airflow|astro/i.test(kinds.get(file) === 'dockerfile' ? (read(file) ?? '') : image)
  const isListed = (path: string): boolean =>
    /^(?:\.$|\.\.|\/)/.test(path) || files.paths.some((one) => `${one}/`.startsWith(`${path}/`))
  return {
    ...used,
    services,
    definitions: [
      ...used.definitions,
      ...settings.flatMap(definitionOf),
      ...definitionsIn(used.vaultSecrets, backends.flatMap(foldersOf)),
    ],
    rowCommands: used.rowCommands.flatMap((one) => withImportedIds(one, files.paths, read)),
    unused,
    dags,
    backends,
    managed,
    airflow:
      images.flatMap(({ text, at }) => (isSample(at) ? [] : (imageVersion(text) ?? [])))[0] ??
      pinned('airflow') ??
      managed.environments.find(({ airflow }) => airflow !== undefined)?.airflow,
    provider: pinned('provider'),
    hasAirflowImage:
      services.some(({ isAirflow, at }) => isAirflow && !isSample(at)) ||
      images.some(({ text, at }) => !isSample(at) && namesAirflow(text, at.file)),
    hasHub: hubFile !== undefined,
    hubFile,
    readsVault: readsVault(used),
    isDatabaseRead: false,
    exists: (path) => files.exists?.(path) ?? isListed(path),
    isIgnored: (path) => files.isIgnored?.(path) ?? !files.isShared(path),
    isShared: (path) => files.isShared(path),
  }
}

export function hasAirflow({
  charts,
  dags,
  hasHub,
  settings,
  definitions,
  images,
  packages,
  airflow,
  managed,
}: Facts): boolean {
  if (managed.environments.length > 0) return true
  if (hasHub || airflow !== undefined || dags.files.length + definitions.length + charts.length > 0) return true
  return (
    settings.some(({ name }) => name.startsWith('AIRFLOW_')) ||
    [...images, ...packages].some(({ text }) => /airflow/i.test(text))
  )
}

function definitionOf({ name, value, at }: Setting): Definition[] {
  const [, kind, id] = /^AIRFLOW_(CONN|VAR)_(.+)$/.exec(name) ?? []
  if (id === undefined) return []
  const defined = { id: id.toLowerCase(), store: 'environment', at } as const
  return [
    kind === 'CONN'
      ? { ...defined, kind: 'connection', isSnowflakePassword: isSnowflakePassword(value) }
      : { ...defined, kind: 'variable' },
  ]
}

function emptyFileFacts(): FileFacts {
  return {
    settings: [],
    nestedSettings: [],
    services: [],
    images: [],
    users: [],
    buildArguments: [],
    packages: [],
    definitions: [],
    rowCommands: [],
    passwords: [],
    charts: [],
    hubOptions: [],
    hubEnvVars: [],
    vaultSecrets: [],
    hubFolders: [],
    hubVersions: [],
    devServers: [],
    plainListeners: [],
    idleSettings: [],
    unread: [],
  }
}
