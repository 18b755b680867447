/** Saves and restores the files of a folder, so that a killed command's cleanup can be undone. */
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Returns a function that restores the folder's files to their current state. */
export function saveFiles(folder: string): () => void {
  const saved = filesIn(folder)
  return () => {
    const now = filesIn(folder)
    for (const path of now.keys()) if (!saved.has(path)) rmSync(path)
    for (const [path, { bytes, mode }] of saved) {
      if (now.get(path)?.bytes.equals(bytes) === true) continue
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      writeFileSync(path, bytes, { mode })
    }
  }
}

function filesIn(folder: string): Map<string, { bytes: Buffer; mode: number }> {
  return new Map(
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((name) => {
      const path = join(folder, name)
      const stats = statSync(path)
      return stats.isFile() ? [[path, { bytes: readFileSync(path), mode: stats.mode }] as const] : []
    }),
  )
}
