/** Follows Python's imports by name alone, so it may include too many files. Pure. */
import type { CodeFile } from '../../../sources/dags/index.ts'

const IMPORT = /^[ \t]*(?:from +([\w.]+) +import +(\([^)]*\)|.*)|import +(.*))/gm

/** Returns `first` and the files of `code` that they may import. */
export function withImports(first: readonly CodeFile[], code: readonly CodeFile[]): CodeFile[] {
  const moduleOf = ({ path }: CodeFile): string => /([^/]*)\.py$/.exec(path.replace('/__init__.py', '.py'))?.[1] ?? ''
  const reached = new Set(first)
  for (const { text } of reached) {
    const names = new Set([...text.matchAll(IMPORT)].flatMap((found) => found.slice(1).join(' ').match(/\w+/g) ?? []))
    for (const file of code) if (names.has(moduleOf(file))) reached.add(file)
  }
  return [...reached]
}
