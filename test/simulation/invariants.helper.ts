/** Checks the invariants after each command. docs/contributing/reliability.md lists them. */
import { Access } from './access.helper.ts'
import { CANARY, entriesOf, type Entry, ROTATED, secretAt } from './hub.helper.ts'
import { type Change, textOf, Values } from './model.helper.ts'
import { type Environment, ENVIRONMENTS, type Ran, type World } from './world.helper.ts'

export const INVARIANTS = {
  back: 'no replaced value is back',
  ordered: 'a served secret changes only when a step ordered it',
  separate: 'no command or login reaches another environment',
  revoked: 'no revoked credential works',
  green: 'if verify and monitor are green, every lookup and every rotated login works',
  isolated: "no team reads another's unshared entry",
  lost: 'no acknowledged version is lost',
  done: 'a command that succeeds has done its work',
  serial: 'two commands at once leave every team with the same secret',
  finished: 'a second run finishes what was cut off',
  output: 'no command crashes or prints a secret',
} as const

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

/**
 * The health check commands. Checks unrelated to lookups are skipped, because their alerts would mask a false healthy
 * result.
 */
const HEALTH_CHECKS = ['verify -e prod', 'monitor -e prod --once --skip audit backup review members']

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

  /** Runs `verify` and `monitor` when something is broken, and otherwise only if `always` is set. */
  async checkHealth(always: boolean, isRestoring: boolean): Promise<'broken' | 'green' | 'alerting' | undefined> {
    const broken = await this.#broken()
    if (isRestoring) broken.push(...(await this.access.revokedThatWork(this.values.prod.contents, false)))
    if (broken.length === 0 && !always) return undefined
    for (const line of HEALTH_CHECKS) {
      const ran = await this.world.run({ at: this.world.alice, line })
      this.checkOutput(ran)
      if (ran.status !== 0) return broken.length > 0 ? 'broken' : 'alerting'
    }
    requireNone('green', broken)
    return 'green'
  }

  /**
   * Looks up an entry with each reader's own credentials. Returns the lookups that fail or differ from the original.
   */
  async failingLookups({ id, name, path, lookups }: Entry): Promise<string[]> {
    const { vaults, hub, provider } = this.world
    const { contents, halfway } = this.values.prod
    const original = contents.get(path)?.live
    const failing: string[] = []
    for (const { role, paths } of lookups) {
      const token = this.access.token(role)
      let data
      for (const tried of paths) if (token !== undefined) data ??= await vaults.prod.read(hub, tried, token)
      if (data === undefined) failing.push(`${role} does not get ${id}`)
      else if (textOf(data) !== textOf(original)) failing.push(`${role} gets an outdated copy of ${id}`)
    }
    if (halfway.has(path)) failing.push(`${id} has the old value ${halfway.get(path)} from a half-copied history`)
    if (original !== undefined && ROTATED.some((one) => one === name) && !(await provider.accepts(name, original)))
      failing.push(`the provider refuses the login of ${id}`)
    return failing
  }

  /**
   * Returns the failing lookups for the entries in Alice's plenum.yaml, which is the file that `verify` and `monitor`
   * read.
   */
  async #broken(): Promise<string[]> {
    const broken: string[] = []
    for (const entry of entriesOf(this.world.alice.declaration))
      if (entry.project !== 'platform') broken.push(...(await this.failingLookups(entry)))
    return broken
  }
}
