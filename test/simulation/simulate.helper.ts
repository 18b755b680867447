/** Runs a sequence of steps in a new world, and checks the invariants after each command. */
import { ACCESS_STEPS } from './access-steps.helper.ts'
import { ADMINISTRATOR_STEPS } from './administrator-steps.helper.ts'
import { AT_ONCE_STEP } from './at-once-step.helper.ts'
import { BRANCH_STEPS } from './branch-steps.helper.ts'
import { ENVIRONMENT_STEPS } from './environment-steps.helper.ts'
import { CANARY, entriesOf, formerIds, entryOf, idAt, nameAt } from './hub.helper.ts'
import { Oracle, requireNone, type Restoring, Violation } from './invariants.helper.ts'
import { LAYOUT_STEPS } from './layout-steps.helper.ts'
import type { Change } from './model.helper.ts'
import type { Cut } from './network.helper.ts'
import { RENEW_MONITOR, REPAIR } from './repair.helper.ts'
import type { Tally } from './report.helper.ts'
import { SAME_ID_STEP } from './same-id-step.helper.ts'
import type { Action, Backup, Context, Kind, Step } from './step.helper.ts'
import { TIME_STEPS } from './time-steps.helper.ts'
import { VALUE_STEPS } from './value-steps.helper.ts'
import { type Environment, type Ran, type RealServers, World } from './world.helper.ts'

export const KINDS: Readonly<Record<string, Kind>> = {
  ...VALUE_STEPS,
  ...LAYOUT_STEPS,
  ...ACCESS_STEPS,
  ...TIME_STEPS,
  ...BRANCH_STEPS,
  ...ENVIRONMENT_STEPS,
  'at once': AT_ONCE_STEP,
  'same id': SAME_ID_STEP,
  repair: REPAIR,
  /** Resumes the oldest step that was cut off and has not been rerun. */
  rerun: { weight: 8, writes: 0, plan: () => [] },
}

const UNDRAWN_KINDS: Readonly<Record<string, Kind>> = { ...ADMINISTRATOR_STEPS, 'renew monitor': RENEW_MONITOR }

/** The number of steps after which the hub is repaired. An incident lasts longer, so that lookups break during it. */
const PATIENCE = { broken: 4, incident: 10 }

export interface Failure {
  readonly violation: Violation
  /** The steps up to the one that failed. */
  readonly steps: readonly Step[]
  readonly log: readonly string[]
  /** The output of the last command. */
  readonly output: string
}

/** Runs the steps and returns the first failure, or undefined if all invariants held. */
export async function simulate(steps: readonly Step[], tally: Tally, real?: RealServers): Promise<Failure | undefined> {
  const world = await World.create(real)
  try {
    await world.setUp()
    const run = new Run(await Oracle.watch(world), tally)
    for (const [index, step] of steps.entries()) {
      try {
        await run.take(step)
        await run.repairIfDue(step)
      } catch (error) {
        if (!(error instanceof Violation)) throw new Error([String(error), ...world.log].join('\n'), { cause: error })
        return { violation: error, steps: steps.slice(0, index + 1), log: world.log, output: run.output }
      }
    }
    return undefined
  } finally {
    await world.close()
  }
}

class Run {
  output = ''
  /** The number of steps for which a lookup or login has been failing. */
  #brokenFor = 0
  /** The number of steps for which an incident has been open. */
  #incidentFor = 0
  readonly #oracle: Oracle
  readonly #world: World
  readonly #tally: Tally
  readonly #backups: Backup[] = []
  /** The remaining actions of each interrupted step, starting with the command that was cut off. */
  readonly #interrupted: { readonly actions: Action[]; readonly declared: string }[] = []
  /**
   * Whether a restore is unfinished. Until it finishes, revoked access may work again and `verify` must fail
   * (docs/operate/backup.md).
   */
  #isRestoring = false
  /** Whether the restore of an entry is unfinished in Alice's checkout, where `verify` must then fail too. */
  #isRestoringEntry = false

  constructor(oracle: Oracle, tally: Tally) {
    this.#oracle = oracle
    this.#world = oracle.world
    this.#tally = tally
  }

  async take(step: Step): Promise<void> {
    const world = this.#world
    const kind = KINDS[step.kind] ?? UNDRAWN_KINDS[step.kind]
    if (kind === undefined) throw new Error(`unknown step ${step.kind}`)
    const at = kind.onHost === true ? world.alice : world[step.operator]
    const counts = this.#tally.of(step.kind)
    world.pass(60_000)
    if (step.usesGit && at.pull()) world.log.push(`${at.name}$ git pull`)
    const logged = world.log.length
    const actions = step.kind === 'rerun' ? this.#resume() : await kind.plan(this.#context(step, at))
    if (actions.length === 0 && world.log.length === logged) return
    counts.ran += 1
    const own = actions.find(({ isPreparation }) => isPreparation !== true)
    if (own === undefined) counts.worked += 1
    for (const [index, action] of actions.entries()) {
      let ran = await this.#execute(action, action === own ? step.cut : undefined)
      const isCut = ran.cutAt !== undefined
      if (isCut) counts.cut += 1
      if (isCut && step.rerun === 'later' && kind.isUnbroken !== true) {
        this.#interrupted.push({ actions: actions.slice(index), declared: action.at.read('plenum.yaml') })
        break
      }
      const writes = ran.writes.length
      if (isCut) ran = await this.#execute(action, undefined)
      const isSuccess = ran.status === 0
      // A command may refuse to build on another step's killed rename, which that step's rerun must finish.
      const awaitsRename =
        /the rename .* is unfinished/.test(ran.output) &&
        this.#interrupted.some((one) => one.actions[0]?.line.startsWith('rename'))
      if ((isCut && !awaitsRename && !this.#oracle.access.isRefusal(ran.output)) || isSuccess)
        requireNone(isCut ? 'finished' : 'done', (await action.unfinished?.(ran)) ?? [])
      if (action !== own) continue
      if (isSuccess) counts.succeeded += 1
      if (writes + ran.writes.length > 0 || kind.changesNothing === true) counts.worked += 1
    }
    if (step.usesGit && at.push()) world.log.push(`${at.name}$ git commit -a && git push`)
    if (own === undefined) await this.#oracle.access.refresh()
    const health = await this.#oracle.checkHealth(step.serial % 8 === 0 || step.kind === 'repair', this.#restoring())
    const isBroken = health.some(([, outcome]) => outcome === 'broken' || outcome === 'blind')
    const hasIncident = (await this.#oracle.openIncidents()).length > 0
    this.#brokenFor = isBroken ? this.#brokenFor + 1 : 0
    this.#incidentFor = hasIncident ? this.#incidentFor + 1 : 0
    for (const [view, outcome] of health) {
      this.#tally.health[view][outcome] += 1
      if (hasIncident && outcome === 'broken') this.#tally.health[view].inIncident += 1
    }
  }

  #restoring(): Restoring | undefined {
    if (this.#isRestoring) return 'everything'
    return this.#isRestoringEntry ? 'entry' : undefined
  }

  async repairIfDue(after: Step): Promise<void> {
    const step = { ...after, usesGit: true, cut: undefined }
    if (this.#oracle.access.token('monitor') === undefined)
      await this.take({ ...step, kind: 'renew monitor', usesGit: false })
    if (this.#brokenFor < PATIENCE.broken && this.#incidentFor < PATIENCE.incident) return
    while (this.#interrupted.length > 0) await this.take({ ...step, kind: 'rerun' })
    if (this.#brokenFor + this.#incidentFor > 0) await this.take({ ...step, kind: 'repair' })
    this.#brokenFor = 0
  }

  /**
   * Returns the remaining actions of the oldest interrupted step. Their expected results were derived from plenum.yaml
   * at the first run, so they are not checked if the file has changed.
   */
  #resume(): Action[] {
    const { actions = [], declared } = this.#interrupted.shift() ?? {}
    return actions.map((action) =>
      action.at.read('plenum.yaml') === declared ? action : { ...action, unfinished: () => [] },
    )
  }

  async #execute(action: Action, cut: Cut | undefined): Promise<Ran> {
    const oracle = this.#oracle
    const runs = await this.#start(action, cut)
    const results = runs.map(([, result]) => result)
    const ran: Ran = {
      ...runs[0][1],
      writes: results.flatMap(({ writes }) => writes),
      written: new Set(results.flatMap(({ written }) => [...written])),
      output: results.map(({ output }) => output).join(''),
    }
    const isCut = ran.cutAt !== undefined
    for (const run of runs) this.#log(...run)
    this.output = ran.output

    if (ran.writes.some((write) => write.includes('/snapshot'))) {
      action.replacesVault?.()
      if (isCut && (await this.#world.vaults.prod.unseal())) this.#world.log.push('# alice unseals prod')
      this.#isRestoring = true
    }
    if (action.replacesVault !== undefined && !isCut && ran.status === 0) this.#isRestoring = false
    if (action.at === this.#world.alice && action.line.startsWith('backup restore')) {
      if (isCut) this.#isRestoringEntry ||= action.replacesVault === undefined
      else if (ran.status === 0) this.#isRestoringEntry = false
    }
    const actions = runs.map(([one]) => one)
    await oracle.checkValues(ran, (environment) => this.#change(actions, environment, isCut))
    await oracle.access.refresh()
    if (action.replacesVault !== undefined) await oracle.access.forgetMissing(oracle.values.prod.contents)
    oracle.checkOutput(ran)
    for (const [one, result] of runs) await one.after?.(result, !isCut && result.status === 0)
    if (!this.#isRestoring && ran.written.has(this.#world.vaults.prod)) await oracle.checkAccess(ran.writes)
    return ran
  }

  async #start(action: Action, cut: Cut | undefined): Promise<[[Action, Ran], ...[Action, Ran][]]> {
    const { before, meanwhile } = action
    before?.()
    if (meanwhile === undefined) return [[action, await this.#world.run(action, { cut })]]
    this.#world.log.push(`# the next command is held before write ${meanwhile.write}, and the one after it starts`)
    const [first, second] = await this.#world.runAtOnce(action, meanwhile.action, meanwhile.write)
    return [
      [action, first],
      [meanwhile.action, second],
    ]
  }

  #log({ at, line, input }: Action, { output, status, cutAt }: Ran): void {
    const code = /^plenum: .*( \[[\w-]+\])$/m.exec(output)?.[1] ?? ''
    const outcome = cutAt === undefined ? `exit ${status}${code}` : `killed ${cutAt}`
    this.#world.log.push(`${at.name}$ ${input === undefined ? '' : `echo ${input} | `}plenum ${line}  # ${outcome}`)
    if (process.env['PLENUM_SIMULATION_TRACE'] !== undefined) this.#world.log.push(output.replace(/^/gm, '      '))
  }

  /** Returns what the actions were asked to do in an environment, which is nothing unless their line names it. */
  #change(actions: readonly Action[], environment: Environment, isCut: boolean): Change {
    const { values, access } = this.#oracle
    const own = actions.filter(({ line }) => new RegExp(` (?:-e|--to) ${environment}\\b`).test(line))
    const passing = own.flatMap(({ copiesHistoryOf, restores }) =>
      copiesHistoryOf === undefined ? [] : [...values[copiesHistoryOf].replaced].filter((value) => value !== restores),
    )
    const applies = own.filter(({ line }) => /^(?:apply|up|ci apply) /.test(line))
    const declared = applies.flatMap(({ at }) => entriesOf(at.declaration))
    return {
      replacesId: (id) => declared.some(({ name, path }) => name === nameAt(id) && idAt(path) !== id),
      orders: (name, secret) => own.some(({ orders }) => orders?.(name, secret) === true),
      mayRevert: (name) => own.some(({ reverts = [] }) => reverts === 'all' || reverts.includes(name)),
      wasRevoked: (name) => environment === 'prod' && access.wasRevoked(name),
      isCut,
      isApply: applies.length > 0,
      renames: (id) =>
        own.some(({ line }) => line.startsWith('rename')) ||
        applies.some(({ at }) => formerIds(at.declaration).includes(id)),
      passing: new Set(passing),
    }
  }

  #context(step: Step, at: Context['at']): Context {
    let { variant } = step
    return {
      step,
      at,
      world: this.#world,
      oracle: this.#oracle,
      backups: this.#backups,
      choose<T>(options: readonly T[]): T {
        const chosen = options[variant % options.length] as T
        variant = Math.floor(variant / options.length)
        return chosen
      },
      entry(names) {
        const { declaration } = at
        const name = names[step.entry % names.length] ?? ''
        const declared = entriesOf(declaration).find((one) => one.name === name)
        return declared ?? entryOf(declaration.teams, 'analytics', 'connections', name)
      },
      newSecret: (name) => `${CANARY}${name}-${step.serial}`,
      beside: (other) => this.#context({ ...step, ...other }, this.#world[at.name === 'alice' ? 'bob' : 'alice']),
      note: (text) => void this.#world.log.push(`# ${text}`),
    }
  }
}
