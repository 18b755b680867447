/** Gives the importers access to files on disk. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { ImportError, type TextFile, type TextFiles } from '../../sources/read/index.ts'
import { MAX_FILE_SIZE, readBytes } from '../../base/text/index.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { reading } from './reading.ts'

/** Returns a reader for files on disk. `instead` overrides the contents of individual files, by absolute path. */
export function diskFilesWith(instead: ReadonlyMap<string, TextFile>): TextFiles {
  return {
    read(path, from) {
      const absolute = resolve(from ?? '.', path)
      const edited = instead.get(absolute)
      if (edited !== undefined) return edited
      try {
        if (!statSync(absolute).isFile()) return undefined
        return { ...openText(absolute), shown: shown(absolute) }
      } catch (error) {
        if (error instanceof ImportError || (error instanceof Error && 'syscall' in error)) return undefined
        throw error
      }
    },
  }
}

export function openText(path: string): TextFile {
  const absolute = resolve(path)
  return { shown: path, path: absolute, bytes: reading(path, () => bytesOf(absolute, path)) }
}

export function bytesOf(path: string, named: string = path): Buffer {
  const bytes = readBytes(path)
  if (bytes.length <= MAX_FILE_SIZE) return bytes
  throw new ImportError('import-too-large', `${named} is larger than ${MAX_FILE_SIZE / 1024 / 1024} MB`)
}
