import { describe, expect, it } from 'vitest'
import type { SecretIdInfo } from '../../vault/index.ts'
import { canKeepSecretId } from './credentials.ts'

const info = (expiresAt: number | undefined): SecretIdInfo => ({
  accessor: 'a',
  createdAt: 0,
  expiresAt,
  usesLeft: 0,
  metadata: {},
})

describe('a secret ID', () => {
  it('that the role does not recognize is reissued', () => {
    expect(canKeepSecretId(undefined, 0)).toBe(false)
  })

  it('that never expires is kept', () => {
    expect(canKeepSecretId(info(undefined), Number.MAX_SAFE_INTEGER)).toBe(true)
  })

  it.each([
    [0, true],
    [799, true],
    [800, false],
    [1000, false],
    [1001, false],
  ])('that lives for 1000 ms is kept after %i ms: %s', (now, kept) => {
    expect(canKeepSecretId(info(1000), now)).toBe(kept)
  })
})
