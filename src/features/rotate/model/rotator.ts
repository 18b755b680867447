/** What a rotation asks of whoever checks the value. Every method may be called again after an interruption. */
import type { Sensitive } from '../../../base/sensitive/index.ts'

export interface Credential {
  /** Empty unless the provider is a database. */
  readonly login: string
  readonly value: Sensitive<string>
}

export interface Change {
  readonly old: Credential
  readonly next: Credential
}

/** The minimum of each. */
export interface PasswordPolicy {
  readonly length: number
  readonly eachCase: number
  readonly digits: number
  readonly special: number
}

export interface Intent {
  readonly old: Credential
  /** The user who gets the new password. */
  readonly login: string
  /** Until when the new value has to work, in Unix ms. */
  readonly neededUntil: number
}

export interface Preflight {
  /** What the user should know once it is done. */
  readonly notes: readonly string[]
  readonly policy: PasswordPolicy | undefined
}

/** When a password expires, in Unix ms, and the setting that says so. */
export interface Expiry {
  readonly at: number
  readonly setting: string
}

export interface Verification {
  /** When Vault got the value, in Unix ms. */
  readonly storedAt: number
  /** Also makes sure that the provider rejects a wrong value, unless that could lock the account. */
  readonly isThorough: boolean
}

/** A rotator has only the methods that its provider needs. They throw `ProviderError`. */
export interface Rotator {
  /** Changes nothing, and refuses a rotation that could not succeed. */
  readonly check?: (intent: Intent) => Promise<Preflight>
  readonly set?: (change: Change) => Promise<void>
  readonly test?: (credential: Credential) => Promise<void>
  /** Like `test`, and returns when the value expires. */
  readonly verify?: (credential: Credential, how: Verification) => Promise<Expiry | undefined>
  readonly sessions?: (old: Credential) => Promise<number>
  readonly retire?: (change: Change) => Promise<void>
  /** Throws if the old value still works. Returns a note if that cannot be tested safely. */
  readonly confirmRetired?: (change: Change) => Promise<readonly string[]>
}

/** Its message holds nothing that the provider said, which may quote a value. */
export class ProviderError extends Error {
  override readonly name = 'ProviderError'
}

/** The provider answered, and does not accept the credential. */
export class RejectedError extends ProviderError {}

/** The account is locked or its password has expired, so another value in Vault would not help. */
export class BlockedError extends RejectedError {
  readonly fix: string

  constructor(message: string, fix: string, options: ErrorOptions) {
    super(message, options)
    this.fix = fix
  }
}

/** The provider did not take the new value, and the old one was tested and still works. */
export class UnchangedError extends ProviderError {}
