/** Reads what the installer needs from a `server.hcl`, which the user may have written or edited. Pure. */
import { resolve } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { type Block, blocks, flagOf, textOf } from '../../../core/cluster/block.ts'
import type { HostPaths } from '../../../core/cluster/host-paths.ts'
import { HclSyntaxError, parseSyntax } from '../../../server/hcl/index.ts'

export interface TlsListener {
  readonly host: string
  readonly port: number
  readonly certificate: string
  readonly key: string
}

export interface HostSettings {
  /** The listener that serves the node's certificate. */
  readonly listener: TlsListener
  readonly nodeId: string
}

/** @throws {CommandError} */
export function settingsOf(text: string, paths: HostPaths): HostSettings {
  const root = parse(text, paths.config)
  const all = blocks(root, 'listener', 'tcp').flatMap((block) => {
    const place = hostAndPortOf(textOf(block, 'address') || '127.0.0.1:8200')
    const file = (key: string): string => resolve(paths.home, textOf(block, key))
    const hasTls = flagOf(block, 'tls_disable') !== true
    return place ? { ...place, certificate: file('tls_cert_file'), key: file('tls_key_file'), hasTls } : []
  })
  const withTls = all.filter(({ hasTls }) => hasTls)
  const listener = withTls.find(({ certificate }) => certificate === paths.certificate) ?? withTls[0]
  if (listener === undefined) throw unusable(`${paths.config} has no listener with TLS`)
  const stores = [...blocks(root, 'storage', '*'), ...blocks(root, 'backend', '*')]
  return {
    listener,
    nodeId: stores.map((store) => textOf(store, 'node_id')).join(),
  }
}

/** Parses an address such as `127.0.0.1:8200` or `[::1]:8200`. An empty host means all interfaces. */
function hostAndPortOf(address: string): Pick<TlsListener, 'host' | 'port'> | undefined {
  const [, bracketed, host, port] = /^(?:\[([^\]\s]+)\]|([^:\s[\]]*)):(\d{1,5})$/.exec(address) ?? []
  return port === undefined ? undefined : { host: bracketed ?? (host || '0.0.0.0'), port: Number(port) }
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
