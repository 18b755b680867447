/** The files of the page. They are read once, at the start, so no text of a request ever becomes a path on the disk. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import type { Reply } from './reply.ts'

/** The package is three folders up, both in the sources and when it is built. */
const BUILT = join(import.meta.dirname, '../../../dist/web')

const TYPES: ReadonlyMap<string, string> = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.css', 'text/css; charset=utf-8'],
  ['.txt', 'text/plain; charset=utf-8'],
  ['.svg', 'image/svg+xml'],
  ['.woff2', 'font/woff2'],
])

/** A name that is no file is one of the page's own addresses, and gets index.html. @throws {CommandError} */
export function readPage(folder: string = BUILT): (name: string) => Reply {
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
    throw new CommandError('ui-not-built', `the files of the page are not in ${folder}`, {
      hint: 'in a clone `npm run build` makes them; otherwise install Plenum again',
    })
  return (name) => files.get(name) ?? index
}
