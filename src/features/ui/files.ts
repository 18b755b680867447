/**
 * The static files of the web UI. They are read once at startup, so no part of a request is ever used as a file path.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import type { Reply } from './reply.ts'

/** The built web UI. The package root is three folders up, both in the sources and in the build output. */
const BUILT = join(import.meta.dirname, '../../../dist/web')

const TYPES: ReadonlyMap<string, string> = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.css', 'text/css; charset=utf-8'],
  ['.txt', 'text/plain; charset=utf-8'],
  ['.svg', 'image/svg+xml'],
  ['.woff2', 'font/woff2'],
])

/**
 * Loads the web UI's files and returns a function that serves them by name. Any other name is treated as a client-side
 * route and gets index.html.
 * @throws {CommandError}
 */
export function loadStaticFiles(folder: string = BUILT): (name: string) => Reply {
  const files = new Map<string, Reply>()
  for (const entry of existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : []) {
    const type = TYPES.get(extname(entry.name))
    if (type === undefined || !entry.isFile()) continue
    files.set(entry.name, {
      status: 200,
      body: readFileSync(join(folder, entry.name)),
      headers: { 'content-type': type },
    })
  }
  const index = files.get('index.html')
  if (index === undefined)
    throw new CommandError('ui-not-built', `web UI files not found in ${folder}`, {
      hint: 'in a git clone, run `npm run build`; otherwise reinstall Plenum',
    })
  return (name) => files.get(name) ?? index
}
