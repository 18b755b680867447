/**
 * Runs everyday operations on a hub from `teams.helper.ts`. Everything that they report or throw is searched for the
 * canary.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import * as plenum from '../../src/api/index.ts'
import { field } from './target.helper.ts'
import { TeamsHub } from './teams.helper.ts'

/** Every secret in these tests contains this string. */
export const CANARY = 'k4nary'

type Changed = Promise<plenum.EntryChanged>
type Approve = plenum.ChangeOptions['approve']

export class EntriesHub extends TeamsHub {
  async run<T>(
    work: (hub: plenum.OpenHub, how: plenum.ChangeOptions) => Promise<T>,
    approve: Approve = async () => true,
  ): Promise<T> {
    const observer = { tell: clean }
    try {
      const hub = plenum.openHub({ hub: this.folder, environment: 'dev' }, observer, 'unchecked')
      return clean(await work(hub, { observer, signal: AbortSignal.timeout(100_000), approve }))
    } catch (error) {
      throw clean(error)
    } finally {
      clean(this.text('plenum.yaml'))
    }
  }

  set(name: string, field: string, text: string | null, approve?: Approve): Changed {
    return this.run(
      (hub, how) => plenum.setField(hub, name, { ...how, field, value: text === null ? null : plenum.sensitive(text) }),
      approve,
    )
  }

  add(id: string, text: string, project = 'trading'): Changed {
    return this.run((hub, how) =>
      plenum.addEntry(hub, { kind: 'connection', id, project, value: plenum.sensitive(text) }, how),
    )
  }

  change(name: string, edit: (text: string) => string | Promise<string>): Changed {
    return this.run(async (hub, how) => {
      const draft = clean(await plenum.draftEntry(hub, name, how))
      return plenum.saveDraft(hub, draft, plenum.sensitive(await edit(draft.text)), how)
    })
  }

  restore(name: string, version: number): Changed {
    return this.run((hub, how) => plenum.restoreEntry(hub, name, version, how))
  }

  remove(name: string): Changed {
    return this.run((hub, how) => plenum.removeEntry(hub, name, how))
  }

  rename(name: string, newName: string, approve?: Approve): Changed {
    return this.run((hub, how) => plenum.renameEntry(hub, name, newName, how), approve)
  }

  show(name: string): Promise<plenum.ShownEntry> {
    return this.run((hub, how) => plenum.showEntry(hub, name, how))
  }

  async reveal(name: string, field = 'password'): Promise<string> {
    return (await this.run((hub, how) => plenum.revealField(hub, name, field, how))).reveal()
  }

  why(name: string, project?: string): Promise<plenum.ExplainedLookUp> {
    return this.run((hub, how) => plenum.explainLookUp(hub, name, { ...how, project }))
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
