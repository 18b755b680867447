/**
 * The text that `plenum server` prints when it has started. It has the layout of `vault server`, for scripts that wait
 * for certain lines. Pure.
 */
import type { Serving } from './settings.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'

export interface Started {
  readonly serving: Serving
  /** One for each listener. */
  readonly addresses: readonly string[]
  /** This program's own version; `vaultVersion` is that of the Vault whose API it speaks. */
  readonly version: string
  readonly vaultVersion: string
}

/** Vault aligns the names at this column. */
const NAMES_END = 24

export function startedMessage({ serving, addresses, version, vaultVersion }: Started): string {
  const { listeners, storageType, apiAddress, logLevel } = serving
  const facts: readonly (readonly [string, string])[] = [
    ['Api Address', apiAddress ?? addresses[0] ?? ''],
    ...listeners.map((listener, index): [string, string] => {
      const place = (addresses[index] ?? '').replace(/^[a-z]+:\/\//, '')
      const tls = listener.kind === 'tcp' && listener.tls !== undefined ? 'enabled' : 'disabled'
      return [`Listener ${index + 1}`, `${listener.kind} (addr: "${place}", tls: "${tls}")`]
    }),
    ['Log Level', logLevel],
    ['Storage', storageType],
    ['Version', `Plenum v${version}, API of Vault v${vaultVersion}`],
  ]
  const lines = facts.map(([name, value]) => `${name.padStart(NAMES_END)}: ${value}`)
  return [
    '==> Vault server configuration:',
    '',
    ...lines,
    '',
    '==> Vault server started! Log data will stream in below:',
  ].join('\n')
}

export interface DevSecrets {
  /** The certificate of the authority that `--dev-tls` made. */
  readonly authorityFile: string | undefined
  /** base64 */
  readonly unsealKey: string
  readonly rootToken: Sensitive<string>
}

/** What `--dev` prints, with its two secrets: the unseal key and the root token. */
export function devBanner(address: string, { authorityFile, unsealKey, rootToken }: DevSecrets): string {
  return [
    '',
    'WARNING! dev mode is enabled: NOT SAFE for production. The server is unsealed, keeps everything in memory,',
    'and forgets it when it ends.',
    '',
    'For clients in another terminal:',
    '',
    `    $ export VAULT_ADDR='${address}'`,
    ...(authorityFile === undefined ? [] : [`    $ export VAULT_CACERT='${authorityFile}'`]),
    '',
    `Unseal Key: ${unsealKey}`,
    `Root Token: ${rootToken.reveal()}`,
    '',
  ].join('\n')
}
