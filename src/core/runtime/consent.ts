/**
 * Asks for consent before Plenum uses a server or command that a project's files specify. The files may come from an
 * untrusted repository, and could otherwise send the user's data or credentials anywhere. `endpointOf` checks consent
 * for Vault, and `features/import/database-consent.ts` checks it for Airflow's database.
 */

/**
 * What the user is asked to accept. Every field comes from files that may be untrusted, so the user is asked again if
 * any field changes.
 */
export interface ConsentRequest {
  readonly folder: string
  /**
   * Whether Plenum will connect to a server, run a command, open a named store (store-location.ts), or run its probe
   * where Airflow runs (core/workloads).
   */
  readonly kind: 'server' | 'command' | 'store' | 'probe'
  /** For example `Vault at https://vault.example.com`. It is displayed and stored, so it must not contain a secret. */
  readonly target: string
  /** The names of the credentials that may be sent to the server, such as `the variable DEPLOY_TOKEN`. */
  readonly sends: readonly string[]
  /** Extra text that the consent applies to, such as a CA certificate. It is not shown in the prompt. */
  readonly detail?: string | undefined
}

export interface Consent {
  /** Returns whether the request is accepted. May prompt the user and record the answer. */
  obtain(request: ConsentRequest): Promise<boolean>
  /**
   * Checks, without prompting, whether optional work should be skipped for lack of consent. Returns true if the command
   * is read-only and the user has not accepted `request`.
   */
  isWithheld(request: ConsentRequest): boolean
}

export interface ConsentOptions {
  /**
   * How to ask the user before using a server or command from the hub's files. If omitted, the files are trusted, except
   * that asking Airflow needs a recorded consent. The CLI always sets this option.
   */
  readonly consent?: Consent | undefined
}

export const TRUST_HINT = 'if you trust this folder, run the command in a terminal and answer yes, or pass --trust'

/** Describes a request, for example `Vault at https://vault.example.com with your Vault token and the variable X`. */
export function describeRequest({ target, sends }: Pick<ConsentRequest, 'target' | 'sends'>): string {
  return sends.length === 0 ? target : `${target} with ${new Intl.ListFormat('en').format(sends)}`
}
