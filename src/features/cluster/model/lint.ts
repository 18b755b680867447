/**
 * Lints a cluster's files. Checks each node's configuration against `node-rules.ts`, and looks for mismatches between
 * nodes. Also checks the systemd units, Compose files and scripts that start the nodes.
 */
import type { Finding } from '../../../base/findings/index.ts'
import { HclSyntaxError, parseSyntax } from '../../../server/hcl/index.ts'
import { type Block, blocks, canonicalBlocks, textOf } from '../../../core/cluster/block.ts'
import type { RaftServer } from '../../../core/cluster/description.ts'
import { broken, type Fault, faultsOfNode } from './node-rules.ts'

interface Parsed {
  readonly file: string
  readonly root: Block
}

/**
 * Matches files that start a node: systemd units, Compose files and scripts. Any other file is treated as one node's
 * complete configuration.
 */
export const STARTER: RegExp = /\.(?:service|ya?ml|sh)$/

/** Lints the files. `files` maps each file name to its contents. */
export function lintCluster(files: ReadonlyMap<string, string>, server: RaftServer): Finding[] {
  const nodes: Parsed[] = []
  const faultsOf = (file: string, text: string): Fault[] => {
    if (STARTER.test(file)) return devFlags(text)
    try {
      const root = parseSyntax(text)
      const faults = [...faultsOfNode(root, server), ...conflictsWithOtherNodes(nodes, root)]
      nodes.push({ file, root })
      return faults
    } catch (error) {
      if (!(error instanceof HclSyntaxError)) throw error
      // Do not show the parser's message, because it may quote a secret from the file.
      return [
        { code: 'cluster-config-broken', at: error, text: 'the file is not valid HCL or JSON', hint: 'fix the syntax' },
      ]
    }
  }
  return [...files].flatMap(([file, text]) =>
    faultsOf(file, text).map(({ at: { line, column }, ...fault }): Finding => {
      const where = `${file}:${line}:${column}`
      return { ...fault, severity: 'error', where, at: { file, line, column }, id: undefined }
    }),
  )
}

const UNIQUE_PER_NODE = [
  [[], 'api_addr'],
  [[], 'cluster_addr'],
  [['storage', 'raft'], 'node_id'],
] as const

function* conflictsWithOtherNodes(earlier: readonly Parsed[], root: Block): Generator<Fault> {
  const [first] = earlier
  if (first === undefined) return
  if (canonicalBlocks(blocks(root, 'audit')) !== canonicalBlocks(blocks(first.root, 'audit')))
    yield broken(
      root,
      'audit',
      `differs from ${first.file}, so one node cannot take over from the other`,
      'use identical audit blocks on all nodes, including the paths',
    )
  if (sealsOf(root) !== sealsOf(first.root))
    yield broken(root, 'seal', `has a different type in ${first.file}`, 'use the same seal on all nodes')
  const founder = earlier.find((node) => blocks(node.root, 'initialize').length > 0)
  if (founder !== undefined && blocks(root, 'initialize').length > 0)
    yield broken(
      root,
      'initialize',
      `is also set in ${founder.file}, so each node would create its own cluster`,
      'keep the initialize block on only one node',
    )
  for (const [path, key] of UNIQUE_PER_NODE)
    for (const block of blocks(root, ...path).filter((one) => textOf(one, key) !== '')) {
      const twin = earlier.find((node) =>
        blocks(node.root, ...path).some((one) => textOf(one, key) === textOf(block, key)),
      )
      if (twin !== undefined)
        yield broken(block, key, `has the same value in ${twin.file}`, 'use a unique value for each node')
    }
}

function sealsOf(root: Block): string {
  const kinds = blocks(root, 'seal').flatMap(({ entries }) => entries.map(({ key }) => key))
  return kinds.sort().join()
}

function devFlags(text: string): Fault[] {
  return text.split('\n').flatMap((line, index): Fault[] => {
    const found = /(?<![\w-])--?dev(?:-tls)?(?![\w-]|=false)/.exec(line.replace(/(?:^|\s)#.*/, ''))
    if (found === null) return []
    const at = { line: index + 1, column: found.index + 1 }
    return [
      {
        code: 'cluster-config-unsafe',
        at,
        text: 'with the -dev flag, the server keeps secrets only in memory',
        hint: 'remove the -dev flag',
      },
    ]
  })
}
