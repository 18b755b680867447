/**
 * Runs everyday operations on a hub from `teams.helper.ts`. Everything that they report or throw is searched for the
 * canary.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { openHub, type OpenHub, sensitive } from '../../src/api/index.ts'
import type { ChangeOptions, EntryChanged } from '../../src/core/entries/review.ts'
import { addEntry } from '../../src/features/entries/add.ts'
import { draftEntry, saveDraft } from '../../src/features/entries/draft.ts'
import { removeEntry } from '../../src/features/entries/remove.ts'
import { renameEntry } from '../../src/features/entries/rename.ts'
import { restoreEntry } from '../../src/features/entries/restore.ts'
import { setField } from '../../src/features/entries/set.ts'
import { revealField, showEntry, type ShownEntry } from '../../src/features/entries/show.ts'
import { type ExplainedLookUp, explainLookUp } from '../../src/features/entries/why.ts'
import { field } from './target.helper.ts'
import { TeamsHub } from './teams.helper.ts'

/** Every secret in these tests contains this string. */
export const CANARY = 'k4nary'

type Changed = Promise<EntryChanged>
type Approve = ChangeOptions['approve']

export class EntriesHub extends TeamsHub {
  async run<T>(
    work: (hub: OpenHub, how: ChangeOptions) => Promise<T>,
    approve: Approve = async () => true,
  ): Promise<T> {
    const observer = { tell: clean }
    try {
      const hub = openHub({ hub: this.folder, environment: 'dev' }, observer, 'unchecked')
      return clean(await work(hub, { observer, signal: AbortSignal.timeout(100_000), approve }))
    } catch (error) {
      throw clean(error)
    } finally {
      clean(this.text('plenum.yaml'))
    }
  }

  set(name: string, field: string, text: string | null, approve?: Approve): Changed {
    return this.run(
      (hub, how) => setField(hub, name, { ...how, field, value: text === null ? null : sensitive(text) }),
      approve,
    )
  }

  add(id: string, text: string, project = 'trading'): Changed {
    return this.run((hub, how) => addEntry(hub, { kind: 'connection', id, project, value: sensitive(text) }, how))
  }

  change(name: string, edit: (text: string) => string | Promise<string>): Changed {
    return this.run(async (hub, how) => {
      const draft = clean(await draftEntry(hub, name, how))
      return saveDraft(hub, draft, sensitive(await edit(draft.text)), how)
    })
  }

  restore(name: string, version: number): Changed {
    return this.run((hub, how) => restoreEntry(hub, name, version, how))
  }

  remove(name: string): Changed {
    return this.run((hub, how) => removeEntry(hub, name, how))
  }

  rename(name: string, newName: string, approve?: Approve): Changed {
    return this.run((hub, how) => renameEntry(hub, name, newName, how), approve)
  }

  show(name: string): Promise<ShownEntry> {
    return this.run((hub, how) => showEntry(hub, name, how))
  }

  async reveal(name: string, field = 'password'): Promise<string> {
    return (await this.run((hub, how) => revealField(hub, name, field, how))).reveal()
  }

  why(name: string, project?: string): Promise<ExplainedLookUp> {
    return this.run((hub, how) => explainLookUp(hub, name, { ...how, project }))
  }

  /** Runs `work` with a token that has only the specified hub policy. */
  async as<T>(policy: string, work: (token: string) => Promise<T>): Promise<T> {
    const made = await this.target.request('POST', 'auth/token/create', {
      body: { policies: [`plenum-${this.name}-${policy}`], display_name: policy },
    })
    const token = String(field(made, 'auth', 'client_token'))
    return this.withToken(token, () => work(token))
  }

  /** Returns the changes and drift that a plan reports. */
  async pending(): Promise<string[]> {
    const { changes, drifted } = await this.plan()
    return [
      ...changes.map(({ action, address }) => `${action} ${address}`),
      ...drifted.map(({ address }) => `drift ${address}`),
    ]
  }

  text(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8')
  }

  put(file: string, text: string): this {
    writeFileSync(join(this.folder, file), text)
    return this
  }
}

export function clean<T>(told: T): T {
  assert(!inspect(told, { depth: null, maxStringLength: null }).includes(CANARY), 'a secret has leaked')
  return told
}
