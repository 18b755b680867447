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

/** A rotator has only the methods that its provider needs. They throw `ProviderError`. */
export interface Rotator {
  /** Changes nothing, and refuses a rotation that could not succeed. */
  readonly check?: (old: Credential) => Promise<void>
  readonly set?: (change: Change) => Promise<void>
  readonly test?: (credential: Credential) => Promise<void>
  /** Like `test`, and also makes sure that the provider checks the value. */
  readonly verify?: (credential: Credential) => Promise<void>
  readonly sessions?: (old: Credential) => Promise<number>
  readonly retire?: (old: Credential) => Promise<void>
}

/** Its message holds nothing that the provider said, which may quote a value. */
export class ProviderError extends Error {
  override readonly name = 'ProviderError'
}

/** The provider answered, and does not accept the credential. */
export class RejectedError extends ProviderError {}
