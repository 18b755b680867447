/** Unpacks the hubs in `test/older-hubs/releases`, whose README says what they hold. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import { onTestFinished } from 'vitest'
import { freePort } from '../ports.helper.ts'
import { newPlace, type Place, plenum } from './hub-place.helper.ts'

const SAMPLES = join(import.meta.dirname, '../older-hubs/releases')
export const RELEASES: readonly string[] = readdirSync(SAMPLES)
export const ENVIRONMENTS = ['dev', 'staging'] as const

/** Where the hub was when the samples were made. */
export const MADE_IN = '/home/you/harbour'

export interface Sample extends Place {
  /** The ports that replace 8200 and 8201. */
  readonly ports: Readonly<Record<(typeof ENVIRONMENTS)[number], number>>
}

/**
 * Puts a release's hub and home folder into a new place, as if that release had run there. Stops the hub's servers after
 * the test. The test file needs `usePlaces`.
 */
export async function unpackRelease(version: string, folder: string = join(SAMPLES, version)): Promise<Sample> {
  const place = newPlace()
  const { hub, home } = place
  const input = zstdDecompressSync(readFileSync(join(folder, 'home.tar.zst')))
  execFileSync('tar', ['-xpf', '-', '--no-same-owner', '-C', home], { input })
  rmSync(hub, { recursive: true })
  renameSync(join(home, basename(MADE_IN)), hub)
  renameSync(join(home, '.config'), join(home, 'config'))

  const dev = await freePort(2)
  const replacePort = (_: string, before: string, last: string): string => `${before}${dev + Number(last)}`
  for (const file of [hub, home].flatMap(textFilesIn)) {
    const text = readFileSync(file, 'utf8')
    const moved = text
      .replaceAll(MADE_IN, realpathSync(hub))
      .replaceAll('/home/you/.config', join(home, 'config'))
      .replaceAll('/home/you', home)
      .replaceAll(/(127\.0\.0\.1:|"port": ?|^)820([01])\b/g, replacePort)
    if (moved !== text) writeFileSync(file, moved)
  }
  // This release recorded no port, so the server would take the machine's port 8200.
  if (version === '0.1.0') writeFileSync(join(place.run, 'port'), `${dev}\n`)
  renameRecords(join(home, 'config/plenum'), realpathSync(hub))

  onTestFinished(async () => {
    for (const name of ENVIRONMENTS) await plenum(place, ['down', '-e', name])
  })
  return Object.assign(place, { ports: { dev, staging: dev + 1 } })
}

function textFilesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .flatMap((one) => (one.isFile() ? join(one.parentPath, one.name) : []))
    .filter((path) => !/\/\.git\/|\.(?:mdb|age|py)$/.test(path))
}

/** The records in the configuration folder are named after a digest that includes the hub's path. */
function renameRecords(config: string, hub: string): void {
  const rename = (kind: string, keyOf: (folder: string) => string): void => {
    const fileOf = (folder: string): string => join(config, kind, `${hash('sha256', keyOf(folder))}.json`)
    if (existsSync(fileOf(MADE_IN))) renameSync(fileOf(MADE_IN), fileOf(hub))
  }
  rename('hubs', (folder) => folder)
  for (const name of ENVIRONMENTS) rename('locations', (folder) => JSON.stringify([folder, 'harbour', name]))
  const trusted = join(config, 'trusted')
  for (const file of existsSync(trusted) ? textFilesIn(trusted) : []) {
    const { target, sends } = JSON.parse(readFileSync(file, 'utf8'))
    for (const kind of ['store', 'probe'])
      rename('trusted', (folder) => JSON.stringify([folder, kind, target, sends, '']))
  }
}
