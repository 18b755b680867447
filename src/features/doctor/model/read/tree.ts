/** A null-safe view of a YAML or JSON tree: looking up a missing key returns an empty node. */
import type { FilePosition } from '../../../../base/findings/index.ts'
import type { Finding } from '../../../../sources/read/found.ts'
import type { MergedNode, LocatedNode } from '../../../../sources/read/helm/merge.ts'
import type { YamlItem, YamlNode } from '../../../../sources/read/located-tree.ts'
import { readLocatedYaml } from '../../../../sources/read/located-yaml.ts'
import type { LocatedText } from '../facts.ts'

type AnyNode = YamlNode | MergedNode

export class Tree {
  readonly #node: AnyNode | undefined
  readonly at: FilePosition

  constructor(node: AnyNode | undefined, at: FilePosition) {
    const isNull = node?.kind === 'scalar' && node.isPlain && /^(?:|~|null)$/.test(node.text)
    this.#node = isNull ? undefined : node
    this.at = at
  }

  get kind(): YamlNode['kind'] | undefined {
    return this.#node?.kind
  }

  get text(): string {
    return this.#node?.kind === 'scalar' ? this.#node.text : ''
  }

  get entries(): [string, Tree][] {
    return this.#node?.kind === 'map' ? [...this.#node.entries].map(([key, item]) => [key, this.#child(item)]) : []
  }

  /** The items of a list. A scalar is treated as a one-item list, as in compose files. */
  get items(): Tree[] {
    if (this.#node?.kind === 'scalar') return [this]
    return this.#node?.kind === 'list' ? this.#node.items.map((item) => this.#child(item)) : []
  }

  get(key: string): Tree {
    const item = this.#node?.kind === 'map' ? this.#node.entries.get(key) : undefined
    return item === undefined ? new Tree(undefined, this.at) : this.#child(item)
  }

  #child({ node, span: { line, column } }: YamlItem | LocatedNode): Tree {
    return new Tree(node, { file: this.at.file, line, column })
  }
}

/** Parses the documents in a file. The first parse error, if any, is added to `unread`. */
export function treesOf(file: string, text: string, unread: LocatedText[]): Tree[] {
  return documentsOf(file, text, unread).map((node) => new Tree(node, { file, line: 1, column: 1 }))
}

export function documentsOf(file: string, text: string, unread: LocatedText[]): readonly YamlNode[] {
  const findings: Finding[] = []
  const documents = readLocatedYaml({ shown: '', text, findings, hasNamesAlone: true })
  unread.push(...firstError(file, findings))
  return documents
}

/**
 * Returns the first error among `findings`, with its position in `file`. Expects each finding's `where` in the form
 * `:LINE:COLUMN`.
 */
export function firstError(file: string, findings: readonly Finding[]): LocatedText[] {
  return findings
    .filter(({ severity }) => severity === 'error')
    .slice(0, 1)
    .map(({ where, text }) => {
      const [, line = 1, column = 1] = where.split(':').map(Number)
      return { text, at: { file, line, column } }
    })
}
