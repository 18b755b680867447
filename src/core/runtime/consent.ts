/**
 * Consent to use a server or a command that a folder's files name. The files may be a stranger's, so Plenum asks before
 * it sends anything of the user's there. `endpointOf` checks it for Vault, and `features/import/database-consent.ts` for
 * Airflow's database.
 */

/** Everything in it is chosen by the folder's files. If any part changes, the user is asked again. */
export interface ConsentRequest {
  readonly folder: string
  /** A server is connected to, a command is run, a named store is opened (store-location.ts). */
  readonly kind: 'server' | 'command' | 'store'
  /** Shown and stored, so it holds no secret: `Vault at https://vault.example.com`. */
  readonly target: string
  /** The credentials that the server may get, by name: `the variable DEPLOY_TOKEN`. */
  readonly sends: readonly string[]
  /** Text that is part of the request but is not shown, such as a CA certificate. */
  readonly detail?: string | undefined
}

export interface Consent {
  /** May ask the user, and may record the answer. */
  obtain(request: ConsentRequest): Promise<boolean>
  /** True if a read-only command lacks consent. For work that can be left out: it never asks. */
  isWithheld(request: ConsentRequest): boolean
}

export interface ConsentOptions {
  /** Default: the caller trusts the files. The command line always passes one. */
  readonly consent?: Consent | undefined
}

export const TRUST_HINT = 'if you trust this folder, run the command in a terminal and answer yes, or add --trust'

/** `Vault at https://vault.example.com with your Vault token and the variable X` */
export function describeRequest({ target, sends }: Pick<ConsentRequest, 'target' | 'sends'>): string {
  return sends.length === 0 ? target : `${target} with ${new Intl.ListFormat('en').format(sends)}`
}
