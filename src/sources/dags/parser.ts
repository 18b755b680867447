/**
 * Parses Python with tree-sitter compiled to WebAssembly, so Python does not need to be installed and no code is
 * executed. Offsets are in UTF-16 code units, as in JavaScript strings. Trees are allocated outside the JavaScript
 * heap, so each one is passed to a callback and then freed.
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Node } from 'web-tree-sitter'

export type { Node }

/**
 * Parses `text` and passes the root node to `read`. Nodes must not be used after `read` returns. Code with syntax
 * errors still produces a tree, so check `root.hasError`.
 */
export type ParsePython = <T>(text: string, read: (root: Node) => T) => T

let loaded: Promise<ParsePython> | undefined

export function pythonParser(): Promise<ParsePython> {
  loaded ??= load()
  return loaded
}

async function load(): Promise<ParsePython> {
  const { Language, Parser } = await import('web-tree-sitter')
  await Parser.init()
  const parser = new Parser().setLanguage(await Language.load(grammarFile()))
  return (text, read) => {
    const tree = parser.parse(text)
    if (tree === null) throw new Error('the Python parser has no grammar loaded')
    try {
      return read(tree.rootNode)
    } finally {
      tree.delete()
    }
  }
}

/**
 * Returns the path of the Python grammar. When running from source, the grammar is in the tree-sitter-python package.
 * Users do not install that package, so the build copies the grammar next to this module.
 */
function grammarFile(): string {
  const beside = join(import.meta.dirname, 'tree-sitter-python.wasm')
  if (existsSync(beside)) return beside
  return createRequire(import.meta.url).resolve('tree-sitter-python/tree-sitter-python.wasm')
}
