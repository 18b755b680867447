/**
 * The interface between a rotation and its provider. Here, "provider" means the database or service that accepts the
 * credential, not an Airflow provider. Every method may be called again after an interruption.
 */
import type { Change, Credential } from '../../../core/rotation/record.ts'

/** A password policy. Each field is a minimum number of characters. */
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
  /** The time until which the new value must remain valid, in Unix ms. */
  readonly neededUntil: number
}

export interface Preflight {
  /** Notes to show the user after the rotation. */
  readonly notes: readonly string[]
  readonly policy: PasswordPolicy | undefined
}

/** When a password expires, in Unix ms, and the database setting that causes the expiry. */
export interface Expiry {
  readonly at: number
  readonly setting: string
}

export interface Verification {
  /** When the value was written to Vault, in Unix ms. */
  readonly storedAt: number
  /**
   * If true, the test also checks that a wrong value is rejected. That check is skipped if it could lock the account.
   */
  readonly isThorough: boolean
}

/**
 * Changes and tests a value in one kind of database or service. All methods are optional, and throw `ProviderError` on
 * failure.
 */
export interface Rotator {
  /** A read-only check before the rotation starts. Throws if the rotation cannot succeed. */
  readonly check?: (intent: Intent) => Promise<Preflight>
  readonly set?: (change: Change) => Promise<void>
  readonly test?: (credential: Credential) => Promise<void>
  /** Like `test`, but also returns when the value expires. */
  readonly verify?: (credential: Credential, how: Verification) => Promise<Expiry | undefined>
  /** Describes the old user's open sessions and how to end them, if there are any. */
  readonly sessions?: (old: Credential) => Promise<string | undefined>
  readonly retire?: (change: Change) => Promise<void>
  /** Throws if the old value still works. Returns notes on what could not be confirmed. */
  readonly confirmRetired?: (change: Change) => Promise<readonly string[]>
}

/**
 * A failure in the database or service whose credential is being rotated. The message never quotes the server's
 * response, which could contain a secret.
 */
export class ProviderError extends Error {
  override readonly name = 'ProviderError'
}

/** The database or service responded and rejected the credential. */
export class RejectedError extends ProviderError {}

/** The account is locked or its password has expired, so storing a different value in Vault would not help. */
export class BlockedError extends RejectedError {
  readonly fix: string

  constructor(message: string, fix: string, options: ErrorOptions) {
    super(message, options)
    this.fix = fix
  }
}

/** The database or service did not accept the new value, and a test confirmed that the old value still works. */
export class UnchangedError extends ProviderError {}

/** The rotation can continue once an administrator has run these statements, which contain no secret. */
export class ManualStepError extends ProviderError {
  readonly statements: readonly string[]

  constructor(message: string, statements: readonly string[]) {
    super(message)
    this.statements = statements
  }
}
