/** One user's checkout of the hub's repository. Only plenum.yaml is under version control. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parse, stringify } from 'yaml'
import { type Declaration, entriesOf, formerIds } from './hub.helper.ts'

export interface Repository {
  head: Declaration
}

export class Checkout {
  readonly name: string
  readonly folder: string
  readonly #repository: Repository
  #base: Declaration
  #parsed: { text: string; declaration: Declaration } | undefined

  constructor(name: string, parent: string, repository: Repository) {
    this.name = name
    this.folder = join(parent, name)
    this.#repository = repository
    this.#base = repository.head
    mkdirSync(this.folder, { recursive: true })
    this.declaration = repository.head
  }

  get declaration(): Declaration {
    const text = this.read('plenum.yaml')
    if (this.#parsed?.text !== text) this.#parsed = { text, declaration: parse(text) }
    return structuredClone(this.#parsed.declaration)
  }

  set declaration(declaration: Declaration) {
    this.write('plenum.yaml', stringify(declaration, { aliasDuplicateObjects: false }))
  }

  /** Returns the file's content, or an empty string if the file does not exist. */
  read(file: string): string {
    const path = join(this.folder, file)
    return existsSync(path) ? readFileSync(path, 'utf8') : ''
  }

  /** Returns the variables of an env file. */
  variables(file = '.env'): Record<string, string> {
    const lines = [...this.read(file).matchAll(/^(\w+)=['"]?([^'"\n]*)/gm)]
    return Object.fromEntries(lines.map(([, name, value]) => [name, value]))
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.folder, file), text, { mode: 0o600 })
  }

  /** Keeps uncommitted changes, unless they conflict. Returns whether there was anything to pull. */
  pull(): boolean {
    const { head } = this.#repository
    if (isDeepStrictEqual(head, this.#base)) return false
    const merged = merge(this.#base, this.declaration, head) as Declaration
    const hasFormerId = entriesOf(merged).some(({ id }) => formerIds(merged).includes(id))
    this.declaration = entryCount(merged) === entryCount(head) && !hasFormerId ? merged : head
    this.#base = head
    return true
  }

  /** Returns whether there was anything to push. */
  push(): boolean {
    if (isDeepStrictEqual(this.declaration, this.#base)) return false
    this.pull()
    this.#base = this.declaration
    this.#repository.head = this.#base
    return true
  }
}

function merge(base: unknown, ours: unknown, theirs: unknown): unknown {
  if (isDeepStrictEqual(base, theirs)) return ours
  if (!isMapping(base) || !isMapping(ours) || !isMapping(theirs)) return theirs
  const merged = Object.keys({ ...theirs, ...ours }).map((key) => [key, merge(base[key], ours[key], theirs[key])])
  const both = Object.fromEntries(merged.filter(([, value]) => value !== undefined))
  // In git, two ways of sharing one entry would be a conflict on the same line.
  return 'shared' in both && 'share_with' in both ? theirs : both
}

function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/**
 * Counts the declared connections, to detect merge conflicts. A merge duplicates an entry that one side renamed or
 * moved while the other side changed it.
 */
function entryCount({ projects }: Declaration): number {
  return Object.values(projects).flatMap(({ connections = {} }) => Object.keys(connections)).length
}
