/**
 * Reads blocks of a server's configuration as the server does: the source may be HCL or JSON, and `"true"` and `1`
 * count as true.
 */
import type { Position, SyntaxEntry, SyntaxNode } from '../../server/hcl/index.ts'

export interface Block {
  readonly at: Position
  readonly entries: readonly SyntaxEntry[]
}

/** Returns the blocks at the given path of keys and labels. `*` matches any label. */
export function blocks(block: Block, ...[key, ...rest]: readonly string[]): Block[] {
  if (key === undefined) return [block]
  return block.entries
    .filter((entry) => key === '*' || entry.key.toLowerCase() === key)
    .flatMap(({ value, at }) =>
      (value.kind === 'list' ? value.items : [value]).flatMap((item) =>
        item.kind === 'object' ? blocks({ at, entries: item.entries }, ...rest) : [],
      ),
    )
}

/** Returns the position of the key, or of the block if the key is missing. */
export function positionOfKey(block: Block, key: string): Position {
  return (entryOf(block, key) ?? block).at
}

/** Returns the key's value as a string, or an empty string if the key is missing. */
export function textOf(block: Block, key: string): string {
  const entry = entryOf(block, key)
  return entry === undefined ? '' : leavesOf(entry.value).join(',')
}

/** Returns the key's value as a boolean, or undefined if the key is missing. */
export function flagOf(block: Block, key: string): boolean | undefined {
  const text = textOf(block, key)
  return text === '' ? undefined : !/^(?:0|f|false)$/i.test(text)
}

/** Returns a canonical string for comparing blocks. It does not depend on the order of settings or on their syntax. */
export function canonicalBlocks(all: readonly Block[]): string {
  return JSON.stringify(all.flatMap((block) => leavesOf({ kind: 'object', ...block })).sort())
}

function entryOf({ entries }: Block, key: string): SyntaxEntry | undefined {
  return entries.findLast((entry) => entry.key.toLowerCase() === key)
}

function leavesOf(node: SyntaxNode): string[] {
  if (node.kind === 'null') return []
  if (node.kind === 'list') return node.items.flatMap(leavesOf)
  if (node.kind !== 'object') return [node.kind === 'number' ? node.text : String(node.value)]
  if (node.entries.length === 0) return ['{}']
  return node.entries.flatMap(({ key, value }) => leavesOf(value).map((leaf) => `${key}=${leaf}`))
}
