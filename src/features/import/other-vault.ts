/**
 * Opens the source Vault for `plenum import vault --from-address`. The source Vault never receives a token for the
 * destination Vault.
 */
import { readBytes, decodeLossy } from '../../base/text/index.ts'
import { fileToken, newPace, VaultClient } from '../../vault/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import type { ImportOptions } from './options.ts'
import { reading } from './reading.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { mayBeOwnServer, proxySettings } from '../../vault/proxy.ts'

/**
 * Returns a client for the source Vault. Returns undefined if no address was passed, in which case the import reads the
 * hub's own Vault.
 */
export async function otherVault(options: ImportOptions): Promise<VaultClient | undefined> {
  const { fromAddress, fromTokenFile, fromCaCert, fromNamespace } = options
  if (fromAddress === undefined) return undefined
  if (fromTokenFile === undefined)
    throw usageError(
      '--from-address requires --from-token-file',
      'pass a file that contains a token for the source Vault, such as ~/.vault-token after `vault login` to that Vault',
    )
  return new VaultClient({
    address: fromAddress,
    tokens: fileToken(fromTokenFile),
    namespace: fromNamespace,
    pace: newPace(),
    ...(!mayBeOwnServer(fromAddress) && proxySettings(fromAddress, processEnvOf(options))),
    caCert:
      fromCaCert === undefined ? undefined : reading(fromCaCert, () => decodeLossy({ bytes: readBytes(fromCaCert) })),
  })
}
