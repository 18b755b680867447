/** Finds the hub's timers and services on this machine whose program no longer exists. Runs nothing. */
import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { visible } from '../../base/sensitive/index.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { ENV_PROGRAM } from '../../core/schedule/program.ts'
import { commandOf, type UnitCommand } from '../../core/schedule/unit-command.ts'
import { jobName } from '../../core/schedule/write.ts'
import { type Finding, notChecked, problem } from '../../core/health/outcome.ts'

const INSTALLED_IN = ['/etc/systemd/system', '/etc/cron.d']
const MAX_SCRIPT_SIZE = 8192

export function findBrokenUnits(hub: OpenHub, installedIn: readonly string[] = INSTALLED_IN): Finding[] {
  return [...installedIn, join(dirname(hub.hub.file), 'schedule')].flatMap((folder) =>
    unlessClosed(() => readdirSync(folder), [])
      .filter((name) => isUnitOf(hub, name))
      .flatMap((name) => checkUnit(join(folder, name))),
  )
}

function isUnitOf(hub: OpenHub, file: string): boolean {
  const name = file.replace(/\.service$/, '')
  const [, word = ''] = name.split('-')
  return [word, 'review-check'].some((job) => jobName(hub, job) === name)
}

function checkUnit(file: string): Finding[] {
  // A masked unit is a link to /dev/null.
  if (!unlessClosed(() => statSync(file).isFile(), false)) return []
  const text = unlessClosed(() => readStoredFile(file, MAX_RECORD_SIZE).toString(), undefined)
  if (text === undefined) return [notChecked(`the program of ${shown(file)} (the file is not readable)`)]
  const command = commandOf(text)
  // A file that was committed on another machine names that machine's folder.
  if (command === undefined || isMissing(command.folder)) return []
  return missingPrograms(command)
    .slice(0, 1)
    .map((program) =>
      problem(
        `${shown(file)} cannot start: ${visible(program)}`,
        'run its command again with --schedule and install the new file, or delete the file if the job is no longer needed',
        { code: 'unit-program-missing' },
      ),
    )
}

function missingPrograms({ words: [program = '', second = '', third = ''], path }: UnitCommand): string[] {
  const isSearched = program === ENV_PROGRAM
  const find = (name: string): string | undefined =>
    path
      .split(':')
      .map((folder) => join(folder, name))
      .find((file) => !isMissing(file))
  const python = pythonOfWheel(isSearched ? find(second) : program)
  const files = isSearched ? (second === 'node' ? [third] : []) : [program, second]
  const names = [
    ...(isSearched && second === 'plenum' ? [second] : []),
    ...(python !== undefined || (isSearched && ['node', 'plenum'].includes(second)) ? ['node'] : []),
  ]
  return [
    ...names.filter((name) => find(name) === undefined).map((name) => `\`${name}\` is not on its PATH`),
    ...[...files, python ?? '']
      .filter((file) => isAbsolute(file) && isMissing(file))
      .map((file) => `${file} no longer exists`),
  ]
}

/** Returns the interpreter if `file` is the wheel's script. */
function pythonOfWheel(file: string | undefined): string | undefined {
  if (file === undefined || basename(file) !== 'plenum') return undefined
  // A version manager's shim can be a large binary.
  const isScript = (stats: Stats): boolean => stats.isFile() && stats.size <= MAX_SCRIPT_SIZE
  const text = unlessClosed(() => (isScript(statSync(file)) ? readFileSync(file, 'utf8') : ''), '')
  if (!text.includes('from plenum_cli import')) return undefined
  // pip and uv start Python through sh if its path is long or has a space.
  return (/^'''exec' ['"]?(.*?)['"]? "\$0"/m.exec(text) ?? /^#!(\S+)/.exec(text))?.[1]
}

/** False if this user may not look, because the job may run as another user. */
function isMissing(path: string): boolean {
  return unlessClosed(() => statSync(path, { throwIfNoEntry: false }) === undefined, false)
}

function unlessClosed<T>(read: () => T, otherwise: T): T {
  try {
    return read()
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return otherwise
    throw error
  }
}
