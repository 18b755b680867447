/**
 * Python's syntax trees, by tree-sitter as WebAssembly: no Python is needed, and nothing of the code runs. Offsets count
 * UTF-16 units, as strings do. A tree lives outside the heap of JavaScript, so it is only lent to a function.
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Node } from 'web-tree-sitter'

export type { Node }

/** No node may outlive `read`. A text with a syntax error has a tree too: see `root.hasError`. */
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
    if (tree === null) throw new Error('the parser has no grammar')
    try {
      return read(tree.rootNode)
    } finally {
      tree.delete()
    }
  }
}

/** The build puts the grammar beside this module. The sources take it from its package, which users do not install. */
function grammarFile(): string {
  const beside = join(import.meta.dirname, 'tree-sitter-python.wasm')
  if (existsSync(beside)) return beside
  return createRequire(import.meta.url).resolve('tree-sitter-python/tree-sitter-python.wasm')
}
