/** Checks the files of one cluster: each node's by `node-rules.ts`, all against each other, and what starts them. */
import type { Finding } from '../../../base/findings/index.ts'
import { HclSyntaxError, parseSyntax } from '../../../server/hcl/index.ts'
import { type Block, blocks, meaningOf, textOf } from '../../../core/cluster/block.ts'
import type { ClusterDescription } from '../../../core/cluster/description.ts'
import { broken, type Fault, faultsOfNode } from './node-rules.ts'

interface Parsed {
  readonly file: string
  readonly root: Block
}

/** Units, compose files and scripts. Any other file is the whole configuration of one node. */
export const STARTER: RegExp = /\.(?:service|ya?ml|sh)$/

/** `files` are texts by their names. */
export function lintCluster(files: ReadonlyMap<string, string>, server: ClusterDescription['server']): Finding[] {
  const nodes: Parsed[] = []
  const faultsOf = (file: string, text: string): Fault[] => {
    if (STARTER.test(file)) return devFlags(text)
    try {
      const root = parseSyntax(text)
      const faults = [...faultsOfNode(root, server), ...against(nodes, root)]
      nodes.push({ file, root })
      return faults
    } catch (error) {
      if (!(error instanceof HclSyntaxError)) throw error
      // The parser's own message may quote the file.
      return [
        { code: 'cluster-config-broken', at: error, text: 'this is neither HCL nor JSON', hint: 'mend the syntax' },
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

const ONE_EACH = [
  [[], 'api_addr'],
  [[], 'cluster_addr'],
  [['storage', 'raft'], 'node_id'],
] as const

function* against(earlier: readonly Parsed[], root: Block): Generator<Fault> {
  const [first] = earlier
  if (first === undefined) return
  if (meaningOf(blocks(root, 'audit')) !== meaningOf(blocks(first.root, 'audit')))
    yield broken(
      root,
      'audit',
      `differs from ${first.file}: one node cannot take over from the other`,
      'write the same audit blocks on all nodes, paths included',
    )
  if (sealsOf(root) !== sealsOf(first.root))
    yield broken(root, 'seal', `is of another kind in ${first.file}`, 'give all nodes the same seal')
  const founder = earlier.find((node) => blocks(node.root, 'initialize').length > 0)
  if (founder !== undefined && blocks(root, 'initialize').length > 0)
    yield broken(root, 'initialize', `is in ${founder.file} too: each founds a cluster`, 'keep it on one node')
  for (const [path, key] of ONE_EACH)
    for (const block of blocks(root, ...path).filter((one) => textOf(one, key) !== '')) {
      const twin = earlier.find((node) =>
        blocks(node.root, ...path).some((one) => textOf(one, key) === textOf(block, key)),
      )
      if (twin !== undefined) yield broken(block, key, `is the same in ${twin.file}`, 'give each node its own')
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
    return [{ code: 'cluster-config-unsafe', at, text: '-dev keeps all secrets in memory alone', hint: 'remove it' }]
  })
}
