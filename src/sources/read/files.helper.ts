/** Source files in memory, for tests that cover several importers. */
import { basename } from 'node:path'
import { readCompose } from './compose/index.ts'
import type { Reading } from './found.ts'
import type { TextFile, TextFiles } from './text-files.ts'

export type Texts = Readonly<Record<string, string>>

export function textFile(name: string, text: string): TextFile {
  return { shown: name, path: `/hub/${name}`, bytes: Buffer.from(text) }
}

/** Runs the compose importer on the first file. The other files are available in the same folder. */
export function composeReading(texts: Texts, env: Texts = {}): Reading {
  const all = Object.entries(texts).map(([name, text]) => textFile(name, text))
  const files: TextFiles = { read: (path) => all.find(({ shown }) => shown === basename(path)) }
  return readCompose(all.slice(0, 1), { env: new Map(Object.entries(env)), files })
}

/** Returns a compose file with one service, whose `environment` contains `entry`. */
export function composeWith(entry: string): string {
  return `services:\n  scheduler:\n    environment:\n      ${entry}\n`
}
