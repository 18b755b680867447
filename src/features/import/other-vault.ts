/** Opens the Vault that `plenum import vault --from-address` reads. It never gets a token of the hub's own Vault. */
import { readBytes, textWithGaps } from '../../base/text/index.ts'
import { fileToken, newPace, VaultClient } from '../../vault/index.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import type { ImportOptions } from './options.ts'
import { reading } from './reading.ts'

/** Undefined if no address was given: then the import reads the hub's own Vault. */
export async function otherVault(options: ImportOptions): Promise<VaultClient | undefined> {
  const { fromAddress, fromTokenFile, fromCaCert, fromNamespace } = options
  if (fromAddress === undefined) return undefined
  if (fromTokenFile === undefined)
    throw wrongCall(
      '--from-address needs --from-token-file',
      'a file that holds a token of that Vault; ~/.vault-token is one when you are logged in there',
    )
  return new VaultClient({
    address: fromAddress,
    tokens: fileToken(fromTokenFile),
    namespace: fromNamespace,
    pace: newPace(),
    caCert:
      fromCaCert === undefined ? undefined : reading(fromCaCert, () => textWithGaps({ bytes: readBytes(fromCaCert) })),
  })
}
