/** Finds plenum.yaml without loading the parser. */
import { existsSync, statSync } from 'node:fs'
import { devNull } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { plenum } from '../../base/findings/command-line.ts'

export const HUB_FILE = 'plenum.yaml'

export interface FoundHub {
  /** The absolute path of the hub's folder. */
  readonly folder: string
  readonly file: string
}

/**
 * Finds the hub. `given` is the value of `--hub`: the path of plenum.yaml or of its folder. If `given` is undefined,
 * uses the nearest plenum.yaml in `from` or a parent folder.
 * @throws {CommandError} if no plenum.yaml is found.
 */
export function findHub(given: string | undefined, from: string = process.cwd()): FoundHub {
  if (given !== undefined) return givenHub(resolve(from, given))
  const found = nearestHub(from)
  if (found === undefined) throw noHub(hubNotFoundMessage(from))
  return found
}

/** Returns the nearest plenum.yaml in `from` or a parent folder. */
export function nearestHub(from: string = process.cwd()): FoundHub | undefined {
  for (let folder = resolve(from); ; folder = dirname(folder)) {
    const file = join(folder, HUB_FILE)
    if (existsSync(file)) return { folder, file }
    if (dirname(folder) === folder) return undefined
  }
}

/** Returns the error message for when no plenum.yaml is found. */
export function hubNotFoundMessage(from: string = process.cwd()): string {
  return `no ${HUB_FILE} found in ${resolve(from)} or any parent folder`
}

function givenHub(path: string): FoundHub {
  if (existsSync(path) && statSync(path).isFile()) {
    if (basename(path) !== HUB_FILE) throw noHub(`${path} is not a ${HUB_FILE} file`)
    return { folder: dirname(path), file: path }
  }
  const file = join(path, HUB_FILE)
  if (!existsSync(path)) throw noHub(`folder ${path} not found`)
  if (!existsSync(file)) throw noHub(`no ${HUB_FILE} in ${path}`)
  return { folder: path, file }
}

function noHub(message: string): CommandError {
  return new CommandError('hub-not-found', message, {
    hint: `run ${plenum('init')} to create a hub, or ${plenum('adopt')} in an existing Airflow project\nif you already have a hub, change to its folder or pass --hub DIR`,
  })
}

/** Where a hub without a checkout claims to be. See visitor.ts. */
export const NO_CHECKOUT: FoundHub = { folder: join(devNull, 'plenum'), file: join(devNull, 'plenum/plenum.yaml') }
