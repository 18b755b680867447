/**
 * Unseals the server on this host with the key shares that root keeps there.
 *
 * Invariant: the shares go only to this host's own listener, and only after its certificate is verified.
 */
import { statSync } from 'node:fs'
import { CommandError } from '../../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { readText } from '../../../core/cluster/folder.ts'
import type { PreviewOptions } from '../../../core/runtime/preview.ts'
import { UNSEAL_SHARES_FILE } from '../../../core/systemd/installed-server.ts'
import { VaultError } from '../../../vault/index.ts'
import { withClient } from '../../../vault/with-client.ts'
import { submitShares } from '../keys/unseal.ts'
import { localSealStatus, openLocalNode, requireLocalNode } from './local-node.ts'

interface UnsealOptions extends PreviewOptions {
  readonly waitMs?: number | undefined
  readonly signal: AbortSignal
}

/** Returns the addresses that were unsealed: this node's, or none. @throws {CommandError | VaultError} */
export async function unsealInstalled({ waitMs = 120_000, signal, preview }: UnsealOptions): Promise<string[]> {
  const local = requireLocalNode()
  const { address } = local.node
  const shares = readShares()
  return withClient(openLocalNode(local), async (client) => {
    const read = () => localSealStatus(client, signal)
    const seal = await waitUntil({ waitMs, signal }, read, (one) => !(one instanceof VaultError))
    if (seal instanceof VaultError) throw seal
    if (!seal.initialized || !seal.sealed || seal.type !== 'shamir') return []
    if (shares.length < seal.threshold)
      throw unusable(
        `has ${shares.length} of the ${seal.threshold} key shares that are needed`,
        'add the missing shares',
      )
    if (preview !== undefined) {
      preview(`unseal ${address} with ${UNSEAL_SHARES_FILE}`)
      return []
    }
    await submitShares(client, shares, signal)
    const isOpen = await waitUntil({ waitMs, signal }, async () => {
      const after = await read()
      return !(after instanceof VaultError) && !after.sealed
    })
    if (isOpen) return [address]
    throw new CommandError('cluster-sealed', `${address} is still sealed`, {
      hint: `see \`journalctl -u ${local.unit}\``,
    })
  })
}

function readShares(): Sensitive<string>[] {
  const found = statSync(UNSEAL_SHARES_FILE, { throwIfNoEntry: false })
  if (found === undefined) throw unusable('does not exist', 'omit --installed, and pass --identity or --shares')
  if (found.uid !== 0 || (found.mode & 0o077) !== 0)
    throw unusable('is accessible to other users', 'give it to root, with mode 0600')
  const lines = readText(UNSEAL_SHARES_FILE).split('\n')
  return [...new Set(lines.map((line) => line.trim()))].flatMap((line) => (line === '' ? [] : [sensitive(line)]))
}

function unusable(why: string, hint: string): CommandError {
  return new CommandError('unseal-shares', `${UNSEAL_SHARES_FILE} ${why}`, { hint })
}
