/** An in-memory Airflow and Vault for testing whole sync passes. */
import type { ConflictRule } from './decide.ts'
import type { AirflowRow } from './follow.ts'
import type { BulkDeletionChoice } from './bulk-deletion.ts'
import { KEY, MemoryVault, rowOf } from './memory-vault.helper.ts'
import type { Outcome } from './outcome.ts'
import { Passes, type PassOptions } from './pass.ts'

/** A test fixture with an Airflow table, a Vault, and one sync process between them. */
export class Stage {
  readonly vault: MemoryVault = new MemoryVault()
  /** Row values by address. An unusable row has the value undefined. */
  readonly rows: Map<string, string | undefined> = new Map()
  readonly told: string[] = []
  readonly stop: AbortController = new AbortController()
  readonly declared: Set<string> = new Set()
  /** The key that encrypts the rows. */
  key: string = 'one'
  passes: Passes

  constructor(options: { readonly isDryRun?: boolean; readonly rule?: ConflictRule } = {}) {
    this.passes = this.process(options)
  }

  process({
    isDryRun = false,
    rule = 'report',
    answer,
  }: {
    readonly isDryRun?: boolean
    readonly rule?: ConflictRule
    readonly answer?: BulkDeletionChoice
  }): Passes {
    const { vault, rows } = this
    const digests = (): Map<string, string> =>
      new Map([...rows].map(([id, value]) => [id, `${value} under key ${this.key}`]))
    const wholeOf = (all: ReadonlyMap<string, string>): string => JSON.stringify([...all])
    const state = (id: string, value: string | undefined): AirflowRow =>
      value === undefined ? { kind: 'unusable' } : rowOf(id, value)
    const sides: PassOptions['sides'] = {
      database: 'a database',
      readTablesDigest: () => {
        vault.asked.push('read digest')
        return Promise.resolve(wholeOf(digests()))
      },
      readRowDigests: () => {
        vault.asked.push('read digests')
        return Promise.resolve({ whole: wholeOf(digests()), rows: digests() })
      },
      readContent: () => {
        vault.asked.push('read content')
        const content = new Map([...rows].map(([id, value]) => [id, state(id, value)]))
        return Promise.resolve({ digests: digests(), rows: content, raw: new Map(), findings: [] })
      },
      listVault: () => {
        vault.asked.push('list')
        return Promise.resolve([...vault.secrets.keys()])
      },
      pathOf: (address) => (address.includes(' ') ? undefined : address),
      isDeclaredElsewhere: (address) => this.declared.has(address),
    }
    return new Passes({
      following: { vault, hub: 'hub', rule, key: KEY },
      sides,
      isDryRun,
      answer,
      concurrency: 2,
      onOutcome: (address, { kind }) => this.told.push(`${address} ${kind}`),
      signal: this.stop.signal,
    })
  }

  outcomes(): Record<string, Outcome['kind']> {
    return Object.fromEntries([...this.passes.outcomes()].map(([address, { kind }]) => [address, kind]))
  }

  /** Returns the requests made and the outcomes reported since the previous call. */
  since(): { readonly asked: readonly string[]; readonly told: readonly string[] } {
    return { asked: this.vault.asked.splice(0), told: this.told.splice(0) }
  }
}

/** Returns a stage in which rows with these ids have already been synced to Vault. */
export async function inSync(...ids: readonly string[]): Promise<Stage> {
  const stage = new Stage()
  for (const id of ids) stage.rows.set(id, `${id} one`)
  await stage.passes.full()
  await stage.passes.changes(false)
  stage.since()
  return stage
}
