/**
 * Creates hubs, each with its own folder and home, and runs the built CLI on them. Used by tests of failures in a hub's
 * surroundings.
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeAll, expect } from 'vitest'
import { useFolder } from './folder.helper.ts'
import { allowCopy, storesOf } from './stores.helper.ts'
import { type Ran, runPlenum, startPlenum } from './plenum.helper.ts'

export const work: string = mkdtempSync(join(tmpdir(), 'plenum-bad-'))

/**
 * Creates the `work` folder with mode 0755, because some tests enter it as another user. Call it at the top of a test
 * file that uses `work` or `newPlace`.
 */
export function usePlaces(): void {
  useFolder(work, 0o755)
}

const HUB = `version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8" }
env_files: [.env]
environments:
  dev: { vault: embedded }
projects:
  trading:
    variables:
      project_trading_symbols: "AAPL,MSFT"
      project_trading_key: { env: TRADING_KEY }
`
const SECRET = 'planted-trading-key'

/** A hub's folder and its user's home folder. */
export interface Place {
  readonly hub: string
  readonly run: string
  /** The folder of the hub's embedded stores. */
  readonly data: string
  readonly vault: string
  readonly home: string
  readonly unseal: string
}

function placeAt(folder: string): Place {
  const hub = join(folder, 'hub')
  const home = join(folder, 'home')
  return {
    hub,
    run: join(hub, '.plenum'),
    get data() {
      return storesOf(hub, foldersOf(this))
    },
    get vault() {
      return join(this.data, 'vault')
    },
    home,
    unseal: join(home, 'config/plenum/unseal'),
  }
}

let made = 0
export function newPlace(inside: string = work): Place {
  made += 1
  const place = placeAt(join(inside, String(made)))
  for (const folder of [place.hub, place.home]) mkdirSync(folder, { recursive: true })
  writeFileSync(join(place.hub, 'plenum.yaml'), HUB)
  writeFileSync(join(place.hub, '.env'), `TRADING_KEY=${SECRET}\n`)
  return place
}

interface How {
  readonly env?: Readonly<Record<string, string>>
  readonly input?: string
  /** The ID of a non-root user to run the command as. */
  readonly uid?: number
  /** Shell syntax to append to the command, such as `| true`. */
  readonly redirect?: string
  /** Runs the command in a new process. Implied by `uid` and `redirect`. */
  readonly isOwnProcess?: boolean
}

/** Any command may write to the cache. It is outside the place, so that tests can assert that nothing there changed. */
export function foldersOf({ home }: Place): Record<string, string> {
  return { HOME: home, XDG_CONFIG_HOME: join(home, 'config'), XDG_CACHE_HOME: join(work, 'cache') }
}

/** Runs `plenum` in the hub's folder. */
export function plenum(place: Place, args: readonly string[], how: How = {}): Promise<Ran> {
  const { env, input, uid, redirect, isOwnProcess = false } = how
  const options = { cwd: place.hub, input, env: { ...foldersOf(place), ...env } }
  const through = [
    ...(redirect === undefined ? [] : ['sh', '-c', `"$@" ${redirect}`, 'sh']),
    ...(uid === undefined ? [] : ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups']),
  ]
  if (through.length === 0 && !isOwnProcess) return runPlenum(args, options)
  return startPlenum(args, { ...options, through }).ended
}

export const UP: readonly string[] = ['up', '--port', '0', '-q']

/** A hub whose store was created by `up` and closed by `down`. Each test gets a copy. */
let good: Place | undefined

/**
 * Like `usePlaces`, but also creates a hub with a working store before the tests. Call it at the top of a test file
 * instead of `usePlaces`.
 */
export function useGoodPlace(): void {
  usePlaces()
  beforeAll(async () => {
    const place = newPlace()
    for (const args of [
      [...UP, '--detach'],
      ['down', '-q'],
    ]) {
      const ran = await plenum(place, args)
      expect(ran, ran.stderr).toEqual({ status: 0, stdout: '', stderr: '' })
    }
    good = place
  })
}

export function goodPlace(): Place {
  if (good === undefined) throw new Error('useGoodPlace has not run')
  const place = newPlace()
  cpSync(dirname(good.hub), dirname(place.hub), { recursive: true })
  allowCopy(place.hub, foldersOf(place))
  return place
}

export const keyFile = ({ unseal }: Place): string => join(unseal, readdirSync(unseal)[0] ?? 'none')

interface Refusal {
  readonly message: RegExp
  readonly status?: number
}

/** Expects exactly one error message, with a hint in or below it, and no other output. */
export function expectRefusal({ status, stdout, stderr }: Ran, { message, status: wanted = 1 }: Refusal): void {
  expect(stderr).toMatch(message)
  expect(stderr.match(/^plenum: /gm)).toHaveLength(1)
  expect(stderr).not.toMatch(/^\s+at .*:\d+:\d+\)?$/m)
  expect(stderr).not.toContain('internal error')
  expect(stderr + stdout).not.toContain(SECRET)
  expect([status, stdout]).toEqual([wanted, ''])
}
