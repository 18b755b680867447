/** Reads what the installer needs from a `server.hcl`, which the user may have written or edited. Pure. */
import { dirname, resolve } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { type Block, blocks, flagOf, textOf } from '../../../core/cluster/block.ts'
import type { HostPaths } from '../../../core/cluster/host-paths.ts'
import { HclSyntaxError, parseSyntax } from '../../../server/hcl/index.ts'
import { parseAddress } from '../../../server/index.ts'

export interface TlsListener {
  readonly host: string
  readonly port: number
  readonly certificate: string
  readonly key: string
}

export interface HostSettings {
  /** The listener that serves the node's certificate. */
  readonly listener: TlsListener
  readonly ports: readonly number[]
  readonly apiAddress: string
  readonly nodeId: string
  readonly auditFolder: string
  /** The folders that Plenum's server writes to. */
  readonly writable: readonly string[]
}

/** @throws {CommandError} */
export function settingsOf(text: string, paths: HostPaths): HostSettings {
  const root = parse(text, paths.config)
  const located = (list: string): string[] => list.split(',').flatMap((one) => (one ? resolve(paths.home, one) : []))
  const all = blocks(root, 'listener', 'tcp').flatMap((block) => {
    const place = parseAddress(textOf(block, 'address') || '127.0.0.1:8200')
    const file = (key: string): string => resolve(paths.home, textOf(block, key))
    const hasTls = flagOf(block, 'tls_disable') !== true
    return place ? { ...place, certificate: file('tls_cert_file'), key: file('tls_key_file'), hasTls } : []
  })
  const withTls = all.filter(({ hasTls }) => hasTls)
  const listener = withTls.find(({ certificate }) => certificate === paths.certificate) ?? withTls[0]
  if (listener === undefined) throw unusable(`${paths.config} has no listener with TLS`)
  const stores = [...blocks(root, 'storage', '*'), ...blocks(root, 'backend', '*')]
  const auditFolders = located(textOf(root, 'audit_folders'))
  const files = [root, ...blocks(root, 'listener', 'unix')].flatMap((block) =>
    located(textOf(block, block === root ? 'pid_file' : 'address')),
  )
  return {
    listener,
    ports: all.map(({ port }) => port),
    apiAddress: textOf(root, 'api_addr'),
    nodeId: stores.map((store) => textOf(store, 'node_id')).join(),
    auditFolder: auditFolders.includes(paths.logs) ? paths.logs : (auditFolders[0] ?? paths.logs),
    writable: [...stores.flatMap((store) => located(textOf(store, 'path'))), ...auditFolders, ...files.map(dirname)],
  }
}

function parse(text: string, file: string): Block {
  try {
    return parseSyntax(text)
  } catch (error) {
    if (!(error instanceof HclSyntaxError)) throw error
    // The parser's message may quote a secret from the file.
    throw unusable(`${file}:${error.line}:${error.column}: invalid HCL or JSON`)
  }
}

function unusable(why: string): CommandError {
  return new CommandError('server-config', `${why}; nothing was changed`, { hint: 'fix the file and run this again' })
}

/** Hides the values of settings that may be secret, such as a seal's token, so that the text can be shown. */
export function withoutSecrets(text: string): string {
  const secret = /((?:\w*(?:token|secret|password|pin|_key)|\bkey)"?\s*[=:]\s*)"(?!(?:file|env):\/\/)(?:[^"\\]|\\.)*"/gi
  return text.replaceAll(secret, '$1"(hidden)"')
}
