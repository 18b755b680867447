/**
 * Makes hubs, each in a folder of its own and with a home of its own, and runs the built command line on them. For
 * tests of what can go wrong around a hub.
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeAll, expect } from 'vitest'
import { useFolder } from './folder.helper.ts'
import { type Ran, runPlenum, startPlenum } from './plenum.helper.ts'

export const work: string = mkdtempSync(join(tmpdir(), 'plenum-bad-'))

/** Call it at the top of a file that uses `work` or `newPlace`. Some tests enter the folder as another user. */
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

/** A hub's folder and the home of whoever works with it. */
export interface Place {
  readonly hub: string
  readonly run: string
  readonly vault: string
  readonly home: string
  readonly unseal: string
}

function placeAt(folder: string): Place {
  const hub = join(folder, 'hub')
  const home = join(folder, 'home')
  const run = join(hub, '.plenum')
  return { hub, run, vault: join(run, 'vault'), home, unseal: join(home, 'config/plenum/unseal') }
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
  /** The user who runs the command, and who is not root. */
  readonly uid?: number
  /** Words of a shell behind the command, such as `| true`. */
  readonly redirect?: string
  /** Asks for a process of its own, as `uid` and `redirect` do. */
  readonly isOwnProcess?: boolean
}

/** Runs `plenum` in the hub's folder. */
export function plenum({ hub, home }: Place, args: readonly string[], how: How = {}): Promise<Ran> {
  const { env, input, uid, redirect, isOwnProcess = false } = how
  const options = { cwd: hub, input, env: { HOME: home, XDG_CONFIG_HOME: join(home, 'config'), ...env } }
  const through = [
    ...(redirect === undefined ? [] : ['sh', '-c', `"$@" ${redirect}`, 'sh']),
    ...(uid === undefined ? [] : ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups']),
  ]
  if (through.length === 0 && !isOwnProcess) return runPlenum(args, options)
  return startPlenum(args, { ...options, through }).ended
}

export const UP: readonly string[] = ['up', '--port', '0', '-q']

/** A hub with a store that `up` made and `down` left. Each test gets a copy. */
let good: Place | undefined

/** Call it at the top of a file, in place of `usePlaces`: it also makes that store before the tests. */
export function useGoodPlace(): void {
  usePlaces()
  beforeAll(async () => {
    const place = newPlace()
    expect(await plenum(place, [...UP, '--detach'])).toEqual({ status: 0, stdout: '', stderr: '' })
    expect(await plenum(place, ['down', '-q'])).toEqual({ status: 0, stdout: '', stderr: '' })
    good = place
  })
}

export function goodPlace(): Place {
  if (good === undefined) throw new Error('useGoodPlace has not run')
  const place = newPlace()
  cpSync(dirname(good.hub), dirname(place.hub), { recursive: true })
  return place
}

export const keyFile = ({ unseal }: Place): string => join(unseal, readdirSync(unseal)[0] ?? 'none')

interface Refusal {
  readonly message: RegExp
  readonly status?: number
}

/** Expects one message, with advice in it or below it, and no other output. */
export function expectRefusal({ status, stdout, stderr }: Ran, { message, status: wanted = 1 }: Refusal): void {
  expect(stderr).toMatch(message)
  expect(stderr.match(/^plenum: /gm)).toHaveLength(1)
  expect(stderr).not.toMatch(/^\s+at .*:\d+:\d+\)?$/m)
  expect(stderr).not.toContain('internal error')
  expect(stderr + stdout).not.toContain(SECRET)
  expect([status, stdout]).toEqual([wanted, ''])
}
