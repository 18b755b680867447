/**
 * Sets up `plenum sync` for a real Airflow: a hub with an embedded server, a `plenum sync` process that watches
 * Airflow's database, and a real VaultBackend. The backend does not use the database, and shows what a task in that
 * Airflow would get.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { canonicalJson, type Json } from '../../src/base/sensitive/index.ts'
import { readMetadata, type SecretMetadata, type VaultClient } from '../../src/vault/index.ts'
import type { AirflowLine, Ran } from './airflow.helper.ts'
import { type Backend, startBackend } from './backend.helper.ts'
import { type Child, startChild, until } from './child.helper.ts'
import { type Commands, startCommands } from './commands.helper.ts'
import type { DatabaseServer } from './database.helper.ts'
import { asFound, type Editor, type Entered } from './entered.helper.ts'
import { type HubFolder, hubFolder } from './hub.helper.ts'

/** How long an edit may take to reach the backend. */
const PATIENCE_MS = 60_000
const ASK_EVERY_MS = 75
const PROVIDERS: Readonly<Record<AirflowLine, string>> = { '3.4': '4.8', '2.11': '4.7' }

/** Returns a plenum.yaml that declares none of the entries that the tests edit. */
const declaration = (line: AirflowLine): string => `version: 1
hub: followed
airflow: { version: "${line}", provider: "${PROVIDERS[line]}", backend: provider }
environments:
  dev: { vault: embedded }
projects:
  trading:
    variables:
      project_trading_symbols: "AAPL,MSFT"
`

type Named = Pick<Entered, 'kind' | 'id'>

export interface Followed {
  /** AIRFLOW_HOME. */
  readonly home: string
  /** An editor that uses Airflow's own commands and records the time of each edit. */
  readonly commands: Commands
  /** Wraps an editor so that it records the time of each edit and is stopped by `stop()`. */
  through(editor: Promise<Editor>): Promise<Editor>
  /** Runs `plenum sync` on this Airflow and waits for it to exit. */
  sync(...args: readonly string[]): Promise<Ran>
  /** Starts `plenum sync` on this Airflow in the background. Only one such process may run at a time. */
  follow(...args: readonly string[]): void
  /** Stops the background process with SIGTERM. Returns its exit status, or `null` if it had to be killed. */
  unfollow(): Promise<number | null>
  /** Returns the output of all background processes so far. */
  said(): string
  /** Waits until a background process prints `text`. Returns false on timeout. */
  says(text: string): Promise<boolean>
  /** Waits until the backend returns each entry as it was entered. Fails on timeout. */
  arrive(...entered: readonly Entered[]): Promise<void>
  /** Waits until the backend no longer finds any of the entries. */
  leave(...removed: readonly Named[]): Promise<void>
  metadata(entered: Named): Promise<SecretMetadata | undefined>
  /** Returns the number of versions of each entry in Vault. */
  versions(...entered: readonly Named[]): Promise<readonly number[]>
  /**
   * Returns the latency of each edit since the last call, in ms: from Airflow's response until the backend returned the
   * new value.
   */
  takeTimes(): readonly number[]
  stop(): Promise<void>
}

/** `folder` must not exist yet. `name` is the new database's name on the server. */
export async function followed(
  line: AirflowLine,
  server: DatabaseServer,
  { folder, name }: { readonly folder: string; readonly name: string },
): Promise<Followed> {
  const hub = hubFolder(join(folder, 'hub'))
  let isUp = false
  const stops: (() => Promise<unknown>)[] = []
  const stop = async (): Promise<void> => {
    await Promise.all(stops.splice(0).map((one) => one()))
    if (isUp) await hub.down()
    isUp = false
  }
  try {
    const [home, tasks] = [join(folder, 'airflow'), join(folder, 'tasks')]
    mkdirSync(tasks)
    writeFileSync(join(hub.folder, 'plenum.yaml'), declaration(line))
    await server.makeHome(home, name)
    await hub.up()
    isUp = true
    const stopped = async <T extends { stop(): Promise<void> }>(starting: Promise<T>): Promise<T> => {
      const started = await starting
      stops.push(() => started.stop())
      return started
    }
    const [backend, commands] = await Promise.all([
      stopped(startBackend(line, { home: tasks, sourced: hub.settings })),
      stopped(startCommands(line, home)),
    ])
    await commands.run('db', 'migrate')
    const operator = hub.operator()
    stops.push(() => operator.close())
    return new Following({ home, hub, backend, commands, operator, stops, stop })
  } catch (error) {
    await stop()
    throw error
  }
}

interface Parts {
  readonly home: string
  readonly hub: HubFolder
  readonly backend: Backend
  readonly commands: Commands
  readonly operator: VaultClient
  readonly stops: (() => Promise<unknown>)[]
  readonly stop: () => Promise<void>
}

const nameOf = ({ kind, id }: Named): string => `${kind}:${id}`

class Following implements Followed {
  readonly home: string
  readonly commands: Commands
  readonly stop: () => Promise<void>
  readonly #parts: Parts
  readonly #enteredAt = new Map<string, number>()
  readonly #times: number[] = []
  #follower: Child | undefined
  #saidBefore = ''

  constructor(parts: Parts) {
    this.#parts = parts
    this.home = parts.home
    this.commands = this.#noting(parts.commands)
    this.stop = parts.stop
    parts.stops.push(() => this.unfollow())
  }

  async through(starting: Promise<Editor>): Promise<Editor> {
    const editor = await starting
    this.#parts.stops.push(() => editor.stop())
    return this.#noting(editor)
  }

  #noting<E extends Editor>(editor: E): E {
    const noting =
      <T extends Named>(act: (named: T) => Promise<void>) =>
      async (named: T): Promise<void> => {
        await act(named)
        this.#enteredAt.set(nameOf(named), performance.now())
      }
    return { ...editor, create: noting(editor.create), edit: noting(editor.edit), remove: noting(editor.remove) }
  }

  sync(...args: readonly string[]): Promise<Ran> {
    return this.#parts.hub.plenum(this.#words(args))
  }

  follow(...args: readonly string[]): void {
    if (this.#follower !== undefined) throw new Error('it is followed already')
    const { hub } = this.#parts
    const words = hub.command(this.#words(['--listen', 'none', ...args]))
    this.#follower = startChild(process.execPath, words, { env: hub.env })
  }

  #words(args: readonly string[]): readonly string[] {
    return ['sync', '--airflow-home', this.home, ...args]
  }

  async unfollow(): Promise<number | null> {
    const follower = this.#follower
    if (follower === undefined) return null
    this.#follower = undefined
    const status = await follower.stop()
    this.#saidBefore += follower.said()
    return status
  }

  said(): string {
    return this.#saidBefore + (this.#follower?.said() ?? '')
  }

  async says(text: string): Promise<boolean> {
    const heard = (): Promise<true | undefined> => Promise.resolve(this.said().includes(text) || undefined)
    return (await until(heard, { everyMs: ASK_EVERY_MS, timeoutMs: PATIENCE_MS })) === true
  }

  async arrive(...entered: readonly Entered[]): Promise<void> {
    await this.#return(entered.map((one) => [one, asFound(one)]))
  }

  async leave(...removed: readonly Named[]): Promise<void> {
    await this.#return(removed.map((one) => [one, null]))
  }

  async #return(wanted: readonly (readonly [Named, Json])[]): Promise<void> {
    const waiting = new Map(wanted)
    const found = new Map<Named, Json>()
    const asked = async (): Promise<true | undefined> => {
      for (const [named, json] of waiting) {
        const answer = await this.#parts.backend.ask(named.kind, named.id)
        found.set(named, answer)
        if (canonicalJson(answer) !== canonicalJson(json)) continue
        waiting.delete(named)
        this.#time(nameOf(named))
      }
      if (waiting.size === 0) return true
      const status = this.#follower?.process.exitCode
      if (typeof status === 'number') throw new Error(`plenum sync ended with ${status}: ${this.said().slice(-2000)}`)
      return undefined
    }
    if ((await until(asked, { everyMs: ASK_EVERY_MS, timeoutMs: PATIENCE_MS })) === true) return
    const late = [...waiting].map(([named, json]) => ({ name: nameOf(named), found: found.get(named), wanted: json }))
    throw new Error(`after ${PATIENCE_MS} ms: ${JSON.stringify(late)}\nplenum sync says: ${this.said().slice(-2000)}`)
  }

  /** Records how long an edit took to reach the backend, once per edit. */
  #time(name: string): void {
    const enteredAt = this.#enteredAt.get(name)
    if (enteredAt === undefined) return
    this.#enteredAt.delete(name)
    this.#times.push(performance.now() - enteredAt)
  }

  metadata({ kind, id }: Named): Promise<SecretMetadata | undefined> {
    return readMetadata(this.#parts.operator, 'secret', `airflow/${kind}s/${id}`)
  }

  async versions(...entered: readonly Named[]): Promise<readonly number[]> {
    const found = await Promise.all(entered.map((one) => this.metadata(one)))
    return found.map((metadata) => metadata?.currentVersion ?? 0)
  }

  takeTimes(): readonly number[] {
    return this.#times.splice(0)
  }
}
