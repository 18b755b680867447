/** Finds plenum.yaml without loading what parses it. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'

export const HUB_FILE = 'plenum.yaml'

export interface FoundHub {
  /** Absolute. */
  readonly folder: string
  readonly file: string
}

/**
 * `--hub` names the folder (or the file itself). Without it, the nearest plenum.yaml in this folder or above it counts.
 * @throws {CommandError} if there is none.
 */
export function findHub(given: string | undefined, from: string = process.cwd()): FoundHub {
  if (given !== undefined) return givenHub(resolve(from, given))
  const found = nearestHub(from)
  if (found === undefined) throw noHub(noneFrom(from))
  return found
}

/** The nearest plenum.yaml in this folder or above it. */
export function nearestHub(from: string = process.cwd()): FoundHub | undefined {
  for (let folder = resolve(from); ; folder = dirname(folder)) {
    const file = join(folder, HUB_FILE)
    if (existsSync(file)) return { folder, file }
    if (dirname(folder) === folder) return undefined
  }
}

/** The message for the case that there is none. */
export function noneFrom(from: string = process.cwd()): string {
  return `no ${HUB_FILE} in ${resolve(from)} or any folder above it`
}

function givenHub(path: string): FoundHub {
  if (existsSync(path) && statSync(path).isFile()) {
    if (basename(path) !== HUB_FILE) throw noHub(`${path} is not a ${HUB_FILE}`)
    return { folder: dirname(path), file: path }
  }
  const file = join(path, HUB_FILE)
  if (!existsSync(path)) throw noHub(`there is no folder ${path}`)
  if (!existsSync(file)) throw noHub(`no ${HUB_FILE} in ${path}`)
  return { folder: path, file }
}

function noHub(message: string): CommandError {
  return new CommandError('hub-not-found', message, {
    hint: 'run `plenum init` to create a hub, or `plenum adopt` in an existing Airflow project\nif you have a hub, go to its folder or pass --hub DIR',
  })
}
