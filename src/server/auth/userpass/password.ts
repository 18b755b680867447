/**
 * Hashes and verifies passwords with scrypt (which is memory-hard) and a per-password salt.
 *
 * Invariant: verification costs the same whether or not the user exists (security statement S1), and hashes are
 * compared in constant time. Each record stores its own cost parameters, so the cost can be raised without breaking
 * existing hashes.
 *
 * Vault stores bcrypt hashes. They cannot be imported, because Node has no bcrypt.
 */
import { scrypt, timingSafeEqual } from 'node:crypto'
import { KeyedMutex } from '../../../base/concurrency/index.ts'

/** scrypt cost parameters. `n` must be a power of two. Hashing needs 128 * n * r bytes of memory. */
export interface PasswordCost {
  readonly n: number
  readonly r: number
  readonly p: number
}

export interface HashedPassword extends PasswordCost {
  readonly salt: Buffer
  readonly hash: Buffer
}

/** Uses 32 MiB and takes about twice the work of Vault's bcrypt (cost 10). */
export const PASSWORD_COST: PasswordCost = { n: 32_768, r: 8, p: 1 }

const SALT_BYTES = 16
const HASH_BYTES = 32

/**
 * Maximum number of concurrent password hashes in this process. Node's thread pool has four threads, and two must stay
 * free for writing the store and the audit log.
 */
const LANES = 2
const turns = new KeyedMutex()
let next = 0

export async function hashPassword(
  password: string,
  cost: PasswordCost,
  random: (bytes: number) => Buffer,
): Promise<HashedPassword> {
  const { n, r, p } = cost
  const salt = random(SALT_BYTES)
  return { n, r, p, salt, hash: await derive(password, salt, cost) }
}

/** Verifies a password. If the user does not exist (`stored` is `undefined`), does the same work and returns false. */
export async function passwordMatches(
  password: string,
  stored: HashedPassword | undefined,
  cost: PasswordCost,
): Promise<boolean> {
  const { salt, hash, ...of } = stored ?? { ...cost, salt: Buffer.alloc(SALT_BYTES), hash: Buffer.alloc(HASH_BYTES) }
  const same = timingSafeEqual(await derive(password, salt, of), hash)
  return same && stored !== undefined
}

function derive(password: string, salt: Buffer, { n, r, p }: PasswordCost): Promise<Buffer> {
  next = (next + 1) % LANES
  return turns.run(
    String(next),
    () =>
      new Promise((resolve, reject) => {
        const options = { N: n, r, p, maxmem: 256 * r * (n + p + 2) }
        scrypt(password, salt, HASH_BYTES, options, (error, hash) => {
          if (error === null) resolve(hash)
          else reject(error)
        })
      }),
  )
}
