/** Describes the key shares that Plenum last gave to their holders. It contains only digests and public keys. */
import * as z from 'zod'
import { ownFolder } from '../../hub/index.ts'
import type { VaultRecord } from './vault-record.ts'

export interface KeySet {
  /** See `fingerprintOf`. */
  readonly fingerprint?: string | undefined
  /** In Unix ms by Vault's clock, or 0 for the first shares. */
  readonly replacedAt: number
  readonly threshold: number
  /** `share` and `file` are the digests of a share and of its encrypted file. */
  readonly shares: readonly { readonly holder: readonly string[]; readonly share: string; readonly file: string }[]
}

export const KEY_SET: VaultRecord<KeySet | undefined> = {
  pathOf: (hub) => `${ownFolder(hub)}/key-set`,
  schema: z.object({
    fingerprint: z.string().optional(),
    replacedAt: z.number(),
    threshold: z.int(),
    shares: z.array(z.object({ holder: z.array(z.string()), share: z.string(), file: z.string() })),
  }),
  empty: undefined,
  ifDamaged: () => undefined,
}

export function holdersIn(set: KeySet | undefined): string[] | undefined {
  return set?.shares.flatMap(({ holder }) => holder)
}
