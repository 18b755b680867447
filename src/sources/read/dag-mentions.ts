/**
 * Finds the DAG folder that uses each id, so that `assign.ts` can choose the id's project. An id belongs to a top-level
 * folder if every file that mentions the id is in that folder. An id that appears in several folders, as common words
 * do, belongs to none. The same is true if a file directly in the root mentions the id.
 *
 * Python is not parsed. The .py, .sql, .yaml and .json files are searched for the id as a whole word, and for the name
 * of its environment variable.
 *
 * Each file is split into words once, and the words are looked up in an index. The running time therefore does not
 * depend on the number of ids.
 */
import { relative, sep } from 'node:path'
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { append } from '../../base/collections/groups.ts'

export interface DagFile {
  /** The absolute path of the file. */
  readonly path: string
  readonly text: string
}

const READ = /\.(?:py|sql|ya?ml|json)$/i

/**
 * Matches a word. A word consists of the characters that are allowed in ids, plus any non-ASCII characters. Including
 * non-ASCII characters prevents `ümy_conn` from counting as a mention of `my_conn`.
 */
const WORDS = /[\w./\u0080-\uFFFF-]+/g

/** Maps each id to the top-level folder that mentions it, if there is exactly one. `root` must be an absolute path. */
export function mentionsOf(
  files: readonly DagFile[],
  ids: readonly string[],
  root: string,
): ReadonlyMap<string, string> {
  const index = new IdIndex(ids)
  /**
   * Maps each id to the top-level folder whose files mention it. The value is `undefined` if several folders mention
   * the id, or if a file directly in the root does.
   */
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
  /**
   * Maps the name of an environment variable to the ids that it stands for. There can be several, such as `my_db` and
   * `MY_DB`.
   */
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
   * Finds ids inside words such as `conn.my_db.host`, `s3/my_db` and `my_db.`. A dot or slash can either separate ids
   * or be part of one. The search runs from left to right, always taking the longest matching id. `-` never separates
   * ids.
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
