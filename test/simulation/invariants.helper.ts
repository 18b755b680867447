/** Checks the invariants after each command. docs/contributing/reliability.md lists them. */
import { Access } from './access.helper.ts'
import { dueIn, type Fault, lineOf, type Outcome, readerOfOriginal, type View, VIEWS } from './health.helper.ts'
import { CANARY, entriesOf, type Entry, ROTATED, secretAt } from './hub.helper.ts'
import { type Change, textOf, Values } from './model.helper.ts'
import { problemsIn, reports } from './problems.helper.ts'
import { type Environment, ENVIRONMENTS, type Ran, type World } from './world.helper.ts'

export const INVARIANTS = {
  back: 'no replaced or revoked value is back',
  ordered: 'a served secret changes only when a step ordered it',
  separate: 'no command or login reaches another environment',
  revoked: 'no revoked credential works',
  green: 'each of verify, status, why and monitor reports the faults that it checks',
  isolated: "no team reads another's unshared entry",
  lost: 'no acknowledged version is lost',
  done: 'a command that succeeds has done its work',
  serial: 'two commands at once leave every team with the same secret',
  finished: 'a second run finishes what was cut off',
  output: 'no command crashes or prints a secret',
} as const

/** What an unfinished restore was restoring. */
export type Restoring = 'everything' | 'entry'

export class Violation extends Error {
  readonly invariant: keyof typeof INVARIANTS

  constructor(invariant: keyof typeof INVARIANTS, details: string) {
    super(details)
    this.invariant = invariant
  }
}

export function requireNone(invariant: keyof typeof INVARIANTS, findings: readonly string[]): void {
  if (findings.length > 0) throw new Violation(invariant, findings.join('\n'))
}

export class Oracle {
  readonly world: World
  readonly access: Access
  readonly values: Record<Environment, Values>

  private constructor(world: World, values: Record<Environment, Values>) {
    this.world = world
    this.access = new Access(world)
    this.values = values
  }

  static async watch(world: World): Promise<Oracle> {
    const read = async (environment: Environment) => new Values(await world.contents(environment))
    const oracle = new Oracle(world, {
      dev: await read('dev'),
      prod: await read('prod'),
      staging: await read('staging'),
    })
    await oracle.access.refresh()
    return oracle
  }

  async checkValues({ written }: Ran, changeIn: (environment: Environment) => Change): Promise<void> {
    for (const environment of ENVIRONMENTS) {
      if (!written.has(this.world.vaults[environment])) continue
      const contents = await this.world.contents(environment)
      const change = changeIn(environment)
      if (environment === 'prod' && change.isApply) this.access.noteDeletions(this.values.prod.contents, contents)
      const { back, lost, ordered } = this.values[environment].update(contents, change)
      const named = (finding: string): string => `${environment}: ${finding}`
      requireNone('back', back.map(named))
      requireNone('lost', lost.map(named))
      requireNone('ordered', ordered.map(named))
    }
  }

  async checkAccess(writes: readonly string[]): Promise<void> {
    const { contents } = this.values.prod
    const withPasswords = writes.some((write) => /\/users\/|snapshot|policies\/acl/.test(write))
    requireNone('revoked', await this.access.revokedThatWork(contents, withPasswords))
    requireNone('isolated', await this.access.foreignReads(contents))
  }

  checkOutput({ output }: Ran): void {
    const stored = Object.values(this.values).flatMap(({ contents }) =>
      [...contents].flatMap(([path, { versions }]) => versions.flatMap(({ data }) => secretAt(path, data) ?? [])),
    )
    const shown = [CANARY, ...stored, ...this.access.secretIds()].find((secret) => output.includes(secret))
    if (shown !== undefined) throw new Violation('output', `the output contains ${shown}`)
    if (/internal error|\[internal\]|^\s+at .*:\d+:\d+\)?$/m.test(output)) throw new Violation('output', 'it crashed')
  }

  /**
   * Runs each health command that must see one of the hub's faults. On a working hub, runs them only if `always` is
   * set. The entries are those of Alice's plenum.yaml, which is the file that the commands read.
   */
  async checkHealth(always: boolean, restoring?: Restoring): Promise<[View, Outcome][]> {
    const { declaration } = this.world.alice
    const entries = entriesOf(declaration).filter(({ project }) => project !== 'platform')
    const faults: Fault[] = []
    for (const entry of entries) faults.push(...(await this.#faultsOf(entry)))
    const revoked =
      restoring === 'everything' ? await this.access.revokedThatWork(this.values.prod.contents, false) : []
    faults.push(...revoked.map((text) => ({ kind: 'restore', text }) as const))
    const outcomes: [View, Outcome][] = []
    for (const view of VIEWS) {
      const due = dueIn(view, faults, declaration)
      if (due.length === 0 && (faults.length > 0 || !always)) continue
      outcomes.push([view, await this.#judge(view, due, entries[0], restoring)])
    }
    return outcomes
  }

  async #judge(view: View, due: readonly Fault[], anyEntry: Entry, restoring?: Restoring): Promise<Outcome> {
    const line = lineOf(view, due[0]?.entry ?? anyEntry, due[0]?.role, restoring === 'everything')
    const ran = await this.world.run({ at: this.world.alice, line })
    this.checkOutput(ran)
    if (ran.status === 2) throw new Error(`plenum ${line} is not a valid check:\n${ran.output}`)
    const problems = ran.status === 0 ? [] : problemsIn(view, ran.stdout)
    // On a working hub too, a command that cannot check must say so.
    const obstacles = await Promise.all(
      (due.length > 0 ? due : [undefined]).map((fault) => this.#obstacleOf(view, fault, restoring)),
    )
    const expected = obstacles.flatMap((obstacle, index) => obstacle ?? due[index] ?? [])
    const unreported = expected.filter((fault) => !reports(problems, fault)).map(({ text }) => text)
    if (unreported.length > 0)
      throw new Violation(
        'green',
        [
          ...unreported.map((text) => `plenum ${line} does not report that ${text}`),
          `It exits with status ${ran.status}, and reports:`,
          ...problems.map((problem) => `  ${problem}`),
        ].join('\n'),
      )
    if (due.length === 0) return ran.status === 0 ? 'green' : 'alerting'
    return obstacles.includes(undefined) ? 'broken' : 'blind'
  }

  /** Returns what keeps a command from checking a fault. The command must report that instead. */
  async #obstacleOf(view: View, fault: Fault | undefined, restoring?: Restoring): Promise<Fault | undefined> {
    const { vaults, hub, alice } = this.world
    const token = this.access.token('monitor')
    if (view === 'monitor' && token === undefined) return { kind: 'monitor login', text: 'the monitor cannot log in' }
    // The last step of a restore tests the rotated logins.
    if ((view === 'verify' && restoring !== undefined) || (fault?.kind === 'login' && restoring === 'everything'))
      return { kind: 'restore', text: 'a restore is unfinished' }
    // A team still finds its copy, so only the original's reader can tell that the original is missing.
    const role =
      fault?.kind === 'missing original' ? readerOfOriginal(fault.entry, alice.declaration.teams) : fault?.role
    if (view !== 'monitor' || role === undefined) return undefined
    // The monitor's policy covers a new role only once the apply that adds the role has finished.
    const { status } = await vaults.prod.request('GET', `auth/approle/role/plenum-${hub}-${role}`, undefined, token)
    return status === 403 ? { kind: 'monitor policy', text: `the monitor may not check ${role}`, role } : undefined
  }

  /** Returns the people whose exposure is not closed (docs/operate/incidents.md#replace-what-was-exposed). */
  async openIncidents(): Promise<string[]> {
    const { vaults, hub } = this.world
    const open: string[] = []
    for (const path of await vaults.prod.list(hub, `plenum/${hub}/exposures/`)) {
      const { of, closedAt } = JSON.parse((await vaults.prod.read(hub, path, vaults.prod.token))?.['json'] ?? '')
      if (closedAt === undefined) open.push(of)
    }
    return open
  }

  async failingLookups(entry: Entry): Promise<string[]> {
    return (await this.#faultsOf(entry)).map(({ text }) => text)
  }

  /** Looks up an entry with each reader's own credentials, and compares the results with the original. */
  async #faultsOf(entry: Entry): Promise<Fault[]> {
    const { id, name, path, lookups } = entry
    const { vaults, hub, provider } = this.world
    const { contents, halfway } = this.values.prod
    const original = contents.get(path)?.live
    const faults: Fault[] = []
    const add = (kind: Fault['kind'], text: string, role?: string): void =>
      void faults.push({ kind, text, entry, role })
    for (const { role, paths } of lookups) {
      const token = this.access.token(role)
      let data
      for (const tried of paths) if (token !== undefined) data ??= await vaults.prod.read(hub, tried, token)
      if (token === undefined) add('credential', `${role} cannot log in to read ${id}`, role)
      else if (data === undefined && paths.some((one) => contents.get(one)?.live !== undefined))
        add('denied', `${role} is denied ${id}`, role)
      else if (data === undefined)
        add(original === undefined ? 'missing' : 'missing copy', `${role} does not find ${id}`, role)
      else if (original === undefined)
        add('missing original', `${role} gets a copy of ${id}, which has no original`, role)
      else if (textOf(data) !== textOf(original)) add('outdated copy', `${role} gets an outdated copy of ${id}`, role)
    }
    if (halfway.has(path)) add('history', `${id} has the old value ${halfway.get(path)} from a half-copied history`)
    if (original !== undefined && ROTATED.some((one) => one === name) && !(await provider.accepts(name, original)))
      add('login', `the provider refuses the login of ${id}`)
    return faults
  }
}
