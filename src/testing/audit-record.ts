/**
 * Keeps the audit log of a test server in memory, so that a test can look through it. The audit device is called
 * `memory/`.
 *
 * Entries are what any audit device writes (values as HMACs), so a test sees what an operator would see. Requests that
 * the test server made itself (seeding, credentials) are left out.
 *
 * Invariant: `entries` returns the whole log, or throws. An incomplete log could seem to prove that nobody read a
 * secret.
 */
import { TestServerError } from './errors.ts'
import { matchesPath } from './path-pattern.ts'

/** As Vault writes it; members that are empty are left out. */
export interface AuditEntry {
  /** RFC 3339. */
  readonly time: string
  /** Every request has one of each. */
  readonly type: 'request' | 'response'
  /** Who asked. For an invalid token it holds only its HMAC; without a token it is missing. */
  readonly auth?: AuditedCaller
  readonly request: {
    readonly id: string
    readonly operation: string
    /** Without `/v1/`: `secret/data/airflow/connections/x`. */
    readonly path: string
    readonly mount_point?: string
    readonly mount_type?: string
    /** Texts in it are HMACs. */
    readonly data?: Readonly<Record<string, unknown>>
    readonly remote_address?: string
    readonly remote_port?: number
    readonly [member: string]: unknown
  }
  readonly response?: Readonly<Record<string, unknown>>
  /** Why it was refused. */
  readonly error?: string
}

export interface AuditedCaller {
  readonly display_name?: string
  readonly policies?: readonly string[]
  /** After a login through AppRole it has `role_name`. */
  readonly metadata?: Readonly<Record<string, string>>
  readonly [member: string]: unknown
}

export interface AuditFilter {
  /** Below `/v1/`; `*` at the end matches any ending. Default: every path. */
  readonly path?: string | undefined
  /** Default: both. */
  readonly type?: AuditEntry['type'] | undefined
}

/** The most entries that are kept: some 60 MB. */
const MAX_ENTRIES = 50_000

export class AuditRecord {
  #lines: string[] = []
  #lost = 0

  /** Adds lines of the log. Each line has to be whole. */
  take(text: string): void {
    for (const line of text.split('\n')) {
      if (line === '') continue
      if (this.#lines.length < MAX_ENTRIES) this.#lines.push(line)
      else this.#lost += 1
    }
  }

  /**
   * The entries, in the order in which they were written.
   * @throws {TestServerError} 'testing-audit' when there were too many to keep.
   */
  entries({ path = '*', type }: AuditFilter): AuditEntry[] {
    if (this.#lost > 0) {
      throw new TestServerError(
        'testing-audit',
        `the audit log had ${MAX_ENTRIES} entries and ${this.#lost} more, which were not kept: call clearAuditEntries() on the way`,
      )
    }
    return this.#lines
      .map((line) => JSON.parse(line) as AuditEntry)
      .filter(({ request }) => request.remote_port !== IN_PROCESS && matchesPath(path, request.path))
      .filter((entry) => type === undefined || entry.type === type)
  }

  clear(): void {
    this.#lines = []
    this.#lost = 0
  }
}

/** The port that the log has for requests without a socket. */
const IN_PROCESS = 0
