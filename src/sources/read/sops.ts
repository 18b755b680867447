/**
 * Detects SOPS-encrypted files. Also reads their metadata to find the Vault addresses that `sops` would send a token
 * to. Pure.
 */
import { decodeLossy } from '../../base/text/index.ts'
import { type Finding, ImportError } from './found.ts'
import type { YamlNode } from './located-tree.ts'
import type { TextFile } from './text-files.ts'
import { readYamlFile } from './yaml-file.ts'

export interface SopsFile {
  readonly format: 'binary' | 'dotenv' | 'json' | 'yaml'
  /** The Vault addresses of the file's `hc_vault` keys. */
  readonly vaults: readonly string[]
}

/**
 * Recognizes each SOPS file format by the `mac` field in its metadata. Looking for ciphertext instead would also match
 * an ordinary file with one pasted encrypted value.
 */
const FORMATS = [
  ['dotenv', /^sops_mac=ENC\[/m],
  ['json', /^\s*\{[^]*"mac":\s*"ENC\[/],
  ['yaml', /^ +mac: ["']?ENC\[/m],
] as const

const ADDRESS = /vault_address$/iu

/**
 * Returns the SOPS format and Vault addresses of a file, or undefined if it is not encrypted.
 * @throws {ImportError} if the file is encrypted but cannot be parsed.
 */
export function sopsFileOf(file: TextFile): SopsFile | undefined {
  const text = decodeLossy(file)
  const [format] = FORMATS.find(([, sign]) => sign.test(text)) ?? []
  if (format === undefined) return undefined
  if (format === 'dotenv') {
    const pairs = text.split('\n').map((line) => line.split(/=(.*)/s))
    return {
      format,
      vaults: pairs.flatMap(([name = '', value = '']) => (/^sops_.*vault_address/isu.test(name) ? value : [])),
    }
  }
  const findings: Finding[] = []
  const { documents } = readYamlFile(file, findings)
  const [fault] = findings
  if (fault !== undefined) throw new ImportError('import-sops', `cannot decrypt ${fault.where}: ${fault.text}`)
  const metadata = documents.flatMap((node) => (node.kind === 'map' ? [...node.entries] : []))
  const vaults = metadata.flatMap(([key, { node }]) => (/^sops$/iu.test(key) ? addressesIn(node) : []))
  // sops encrypts a file with an unknown extension as one blob, which it stores under the JSON key `data`.
  const isWhole = metadata.every(([key, { node }]) => key === 'sops' || (key === 'data' && node.kind === 'scalar'))
  return { format: format === 'json' && isWhole && !file.path.endsWith('.json') ? 'binary' : format, vaults }
}

function addressesIn(node: YamlNode): string[] {
  if (node.kind === 'scalar') return []
  if (node.kind === 'list') return node.items.flatMap((item) => addressesIn(item.node))
  return [...node.entries].flatMap(([key, item]) =>
    item.node.kind === 'scalar' && ADDRESS.test(key) ? item.node.text : addressesIn(item.node),
  )
}
