/**
 * Stores a test server's audit log in memory, so that a test can inspect it. The audit device is called `memory/`.
 *
 * Entries look like those in a production audit log, with values replaced by HMACs. The log omits the requests that the
 * test server makes to seed data and issue credentials.
 *
 * Invariant: `entries` throws if any entry was dropped. With an incomplete log, a test could wrongly conclude that a
 * secret was never read.
 */
import { TestServerError } from './errors.ts'
import { matchesPath } from './path-pattern.ts'

/** An audit log entry in Vault's format. Empty fields are omitted. */
export interface AuditEntry {
  /** An RFC 3339 timestamp. */
  readonly time: string
  /** Every request produces one `request` entry and one `response` entry. */
  readonly type: 'request' | 'response'
  /**
   * The caller. If the token is invalid, this contains nothing but the token's HMAC. Absent if the request had no
   * token.
   */
  readonly auth?: AuditedCaller
  readonly request: {
    readonly id: string
    readonly operation: string
    /** The request path without `/v1/`, such as `secret/data/airflow/connections/x`. */
    readonly path: string
    readonly mount_point?: string
    readonly mount_type?: string
    /** The request body, with strings replaced by HMACs. */
    readonly data?: Readonly<Record<string, unknown>>
    readonly remote_address?: string
    readonly remote_port?: number
    readonly [member: string]: unknown
  }
  readonly response?: Readonly<Record<string, unknown>>
  /** The reason that the request was rejected. */
  readonly error?: string
}

export interface AuditedCaller {
  readonly display_name?: string
  readonly policies?: readonly string[]
  /** The token's metadata. Includes `role_name` after an AppRole login. */
  readonly metadata?: Readonly<Record<string, string>>
  readonly [member: string]: unknown
}

export interface AuditFilter {
  /** The request path without `/v1/`. A trailing `*` matches any suffix. Default: all paths. */
  readonly path?: string | undefined
  /** The entry type to return. Default: both requests and responses. */
  readonly type?: AuditEntry['type'] | undefined
}

/** The maximum number of entries to store. This many entries take about 60 MB. */
const MAX_ENTRIES = 50_000

export class AuditRecord {
  #lines: string[] = []
  #lost = 0

  /** Appends log lines. `text` must contain only complete lines. */
  take(text: string): void {
    for (const line of text.split('\n')) {
      if (line === '') continue
      if (this.#lines.length < MAX_ENTRIES) this.#lines.push(line)
      else this.#lost += 1
    }
  }

  /**
   * Returns the matching entries in the order in which they were written.
   * @throws {TestServerError} 'testing-audit' if the log exceeded `MAX_ENTRIES`.
   */
  entries({ path = '*', type }: AuditFilter): AuditEntry[] {
    if (this.#lost > 0) {
      throw new TestServerError(
        'testing-audit',
        `the audit log is limited to ${MAX_ENTRIES} entries and dropped ${this.#lost}: call clearAuditEntries() periodically during the test`,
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

/** The remote port that is logged for in-process requests, which have no socket. */
const IN_PROCESS = 0
