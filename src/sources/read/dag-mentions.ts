/**
 * Finds the folder of DAGs that an id belongs to: the one folder directly below the root whose files alone mention the
 * id. `assign.ts` derives the id's project from it.
 *
 * Files are searched for words, not parsed as Python: a mention is the id as a whole word anywhere in a .py, .sql,
 * .yaml or .json file, or the name of its environment variable. An id has no folder if a file directly in the root
 * mentions it, or if several folders do, as with everyday words.
 *
 * Each file is cut into words once and words are looked up, so the number of ids does not matter.
 */
import { relative, sep } from 'node:path'
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { append } from '../../base/collections/groups.ts'

export interface DagFile {
  /** Absolute. */
  readonly path: string
  readonly text: string
}

const READ = /\.(?:py|sql|ya?ml|json)$/i

/** A word has the characters of ids, and all characters that are not ASCII: `ümy_conn` does not mention `my_conn`. */
const WORDS = /[\w./\u0080-\uFFFF-]+/g

/** The folder of each id. `root` is absolute. */
export function mentionsOf(
  files: readonly DagFile[],
  ids: readonly string[],
  root: string,
): ReadonlyMap<string, string> {
  const index = new IdIndex(ids)
  /** The folder of each id; `undefined` where several folders mention it, or a file that is in none. */
  const folders = new Map<string, string | undefined>()
  for (const { path, text } of files) {
    if (!READ.test(path)) continue
    const [folder = '', ...below] = relative(root, path).split(sep)
    if (folder === '..') continue
    const place = below.length === 0 ? undefined : folder
    for (const id of index.idsIn(text)) {
      folders.set(id, !folders.has(id) || folders.get(id) === place ? place : undefined)
    }
  }
  return new Map([...folders].filter((one): one is [string, string] => one[1] !== undefined))
}

class IdIndex {
  readonly #ids: ReadonlySet<string>
  /** Ids by the environment variable that they would have: two that differ in case share one. */
  readonly #byEnvName = new Map<string, string[]>()
  readonly #longest: number

  constructor(ids: readonly string[]) {
    this.#ids = new Set(ids)
    for (const id of this.#ids) {
      for (const name of [connectionEnvName(id), variableEnvName(id)]) append(this.#byEnvName, name, id)
    }
    this.#longest = ids.reduce((most, { length }) => Math.max(most, length), 0)
  }

  idsIn(text: string): ReadonlySet<string> {
    const found = new Set<string>()
    for (const [word] of text.matchAll(WORDS)) this.#look(word, found)
    return found
  }

  #look(word: string, found: Set<string>): void {
    if (this.#ids.has(word)) {
      found.add(word)
      return
    }
    if (word.startsWith('AIRFLOW_')) for (const id of this.#byEnvName.get(word) ?? []) found.add(id)
    if (/[./-]/.test(word)) this.#lookInside(word, found)
  }

  /**
   * Finds ids inside of `conn.my_db.host`, `s3/my_db` and `see my_db.`: dots and slashes may be part of an id or only
   * surround it. The longest id that begins at a part counts, and the search goes on after it. A `-` separates nothing.
   */
  #lookInside(word: string, found: Set<string>): void {
    const ends = [...word.matchAll(/[./]|$/g)].map(({ index }) => index)
    let start = 0
    let first = 0
    while (first < ends.length) {
      let next = first + 1
      let longest: string | undefined
      for (let last = first; last < ends.length && (ends[last] ?? 0) - start <= this.#longest + 2; last += 1) {
        const part = word.slice(start, ends[last])
        const id = [part, part.replaceAll(/^-+|-+$/g, '')].find((text) => this.#ids.has(text))
        if (id === undefined) continue
        longest = id
        next = last + 1
      }
      if (longest !== undefined) found.add(longest)
      start = (ends[next - 1] ?? word.length) + 1
      first = next
    }
  }
}
