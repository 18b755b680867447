/**
 * Generates a new root token from a quorum of key shares (`sys/generate-root`). Only one attempt can run at a time.
 *
 * Invariant: the token is created once per attempt, after the shares have been verified. The token is never returned in
 * plaintext. It is either XORed with a one-time password (OTP) of the same length, or encrypted for one PGP key. The
 * response alone therefore reveals nothing. The OTP is kept in a Buffer and zeroed when the attempt ends.
 *
 * Authorization is handled by the pipeline, and OpenPGP by `pgp.ts`.
 */
import { invalidRequest } from '../logical/index.ts'
import type { PgpRecipient } from './pgp.ts'
import { Quorum } from './quorum.ts'
import type { Seal } from './seal.ts'
import { decodeShare } from './shares.ts'
import { newUuid } from '../logical/uuid.ts'

export interface RootGenerationStatus {
  readonly started: boolean
  /** Empty if no attempt is in progress. */
  readonly nonce: string
  readonly progress: number
  readonly required: number
  /** The required length of the one-time password, which equals a token's length in bytes. */
  readonly otpLength: number
  /** The fingerprint of the PGP key that the token is encrypted for. Empty if a one-time password is used. */
  readonly pgpFingerprint: string
}

export interface RootGenerationStep extends RootGenerationStatus {
  readonly complete: boolean
  /**
   * The token XORed with the one-time password (unpadded base64), or an OpenPGP message (padded base64). Empty until
   * the attempt is complete.
   */
  readonly encodedToken: string
}

/** The root generation operations. On a client error, each method throws a 400 `LogicalError` with Vault's message. */
export interface RootGeneration {
  status(): RootGenerationStatus
  /**
   * Starts an attempt. If `otp` is `undefined`, generates a one-time password and returns it. That password cannot be
   * retrieved later.
   */
  start(otp: string | undefined): RootGenerationStatus & { readonly otp: string }
  /**
   * Starts generating a root token. The token will be encrypted with the recipient's PGP key, so no one-time password
   * is needed.
   */
  startFor(recipient: PgpRecipient): RootGenerationStatus
  /** Cancels the attempt. Does nothing if no attempt is in progress. */
  cancel(): void
  /** Submits one share, in hex or base64. */
  submit(text: string, nonce: string): Promise<RootGenerationStep>
}

export interface RootGenerationOptions {
  readonly seal: Seal
  readonly random: (bytes: number) => Buffer
  readonly otpLength: number
  /** Generates a one-time password of `otpLength` single-byte characters. */
  readonly newOtp: () => string
  /** Creates a root token of `otpLength` bytes. */
  readonly createRoot: () => Promise<string>
}

/** How the token is protected in the response. */
type TokenProtection =
  { readonly kind: 'otp'; readonly otp: Buffer } | { readonly kind: 'pgp'; readonly recipient: PgpRecipient }

interface Attempt {
  readonly nonce: string
  readonly cover: TokenProtection
  readonly given: Quorum
}

export function createRootGeneration(options: RootGenerationOptions): RootGeneration {
  const { seal, random, otpLength, newOtp, createRoot } = options
  let attempt: Attempt | undefined

  function status(): RootGenerationStatus {
    return {
      started: attempt !== undefined,
      nonce: attempt?.nonce ?? '',
      progress: attempt?.given.progress ?? 0,
      required: seal.status().threshold,
      otpLength,
      pgpFingerprint: attempt?.cover.kind === 'pgp' ? attempt.cover.recipient.fingerprint : '',
    }
  }

  function begin(cover: TokenProtection): RootGenerationStatus {
    if (attempt !== undefined) throw invalidRequest('root generation already in progress')
    attempt = { nonce: newUuid(random), cover, given: new Quorum() }
    return status()
  }

  async function finish({ nonce, cover, given }: Attempt): Promise<RootGenerationStep> {
    const key = await given.combine()
    try {
      // Check that this attempt is still in progress. While the shares were being combined, another request may have
      // cancelled the attempt, completed it or sealed the store.
      if (attempt?.nonce !== nonce) throw invalidRequest('no root generation in progress')
      if (key === undefined || !seal.isKey(key))
        throw invalidRequest('root generation aborted: unable to authenticate: invalid key')
    } finally {
      key?.fill(0)
    }
    const { required, pgpFingerprint } = status()
    attempt = undefined
    try {
      // Test the PGP key before creating the root token. An expired key would make the encryption fail later, leaving a
      // valid root token that no one has received.
      if (cover.kind === 'pgp') await cover.recipient.encrypt(Buffer.alloc(otpLength))
      const encodedToken = await encode(await createRoot(), cover)
      const done = { started: true, nonce, progress: required, required, otpLength, pgpFingerprint }
      return { ...done, complete: true, encodedToken }
    } finally {
      forget(cover)
    }
  }

  return {
    status,
    start(wanted) {
      if (attempt !== undefined) throw invalidRequest('root generation already in progress')
      const text = wanted ?? newOtp()
      const otp = Buffer.from(text)
      if (otp.length !== otpLength) throw invalidRequest('OTP string is wrong length')
      return { ...begin({ kind: 'otp', otp }), otp: wanted === undefined ? text : '' }
    },
    startFor: (recipient) => begin({ kind: 'pgp', recipient }),
    cancel() {
      attempt?.given.forget()
      if (attempt !== undefined) forget(attempt.cover)
      attempt = undefined
    },
    async submit(text, nonce) {
      const share = decodeShare(text)
      const current = attempt
      if (current === undefined) throw refuse(share, 'no root generation in progress')
      if (nonce !== current.nonce)
        throw refuse(share, `incorrect nonce supplied; nonce for this root generation operation is "${current.nonce}"`)
      if (!current.given.add(share))
        throw invalidRequest('given key has already been provided during this generation operation')
      return current.given.progress >= seal.status().threshold
        ? finish(current)
        : { ...status(), complete: false, encodedToken: '' }
    },
  }
}

async function encode(token: string, cover: TokenProtection): Promise<string> {
  const bytes = Buffer.from(token)
  if (cover.kind === 'pgp') return (await cover.recipient.encrypt(bytes)).toString('base64')
  const { otp } = cover
  if (bytes.length !== otp.length) throw new Error('a root token and its one-time password differ in length')
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = (bytes[at] ?? 0) ^ (otp[at] ?? 0)
  return bytes.toString('base64').replace(/=+$/, '')
}

function forget(cover: TokenProtection): void {
  if (cover.kind === 'otp') cover.otp.fill(0)
}

function refuse(share: Buffer, text: string): Error {
  share.fill(0)
  return invalidRequest(text)
}
