/**
 * A step in which both operators run a command at once. Either may be refused, but what an exit status of 0 promised
 * must hold afterwards, and all teams must get the same secret.
 */
import { ACCESS_STEPS } from './access-steps.helper.ts'
import { requireNone } from './invariants.helper.ts'
import { LAYOUT_STEPS } from './layout-steps.helper.ts'
import { secretsIn, servedIn } from './model.helper.ts'
import type { Action, Context, Kind } from './step.helper.ts'
import { ENTRIES, set, VALUE_STEPS } from './value-steps.helper.ts'

/** The entry that the commands compete for. It starts out shared, so changing it takes several writes. */
const NAME = 'prices'

const SET: Kind = {
  weight: 0,
  writes: 4,
  plan(context) {
    const { values } = context.oracle
    const value = `${context.newSecret(NAME)}-${context.at.name}`
    const after: Action['after'] = (_, isDone) => {
      const live = new Map([...values.prod.contents].filter(([, stored]) => stored.live !== undefined))
      const isKept = secretsIn(live, NAME).includes(value)
      if (isDone && !isKept) requireNone('lost', [`${value} is neither served nor in the history of what is served`])
    }
    return [{ ...set(context, context.entry([NAME]), 'prod', value), after }]
  },
}

const KINDS: Readonly<Record<string, Kind>> = { ...VALUE_STEPS, ...LAYOUT_STEPS, ...ACCESS_STEPS, set: SET }

/** The kind of step that is held, and the kind that starts meanwhile. */
const PAIRS = [
  ['set', 'set'],
  ['rename', 'set'],
  ['revoke entry', 'revoke entry'],
  ['share', 'revoke entry'],
  ['hand over', 'set'],
  ['promote', 'set'],
  ['set', 'apply --overwrite'],
  ['rotate', 'rotate'],
  ['revoke role', 'revoke entry'],
] as const

async function planOf(kind: string, context: Context): Promise<Action[]> {
  return (await KINDS[kind]?.plan(context)) ?? []
}

export const AT_ONCE_STEP: Kind = {
  weight: 7,
  writes: 0,
  async plan(context) {
    const { oracle, choose, step, world } = context
    const [held, other] = choose(PAIRS)
    const write = choose(Array.from({ length: KINDS[held]?.writes ?? 1 }, (_, index) => index + 1))
    const entry = ENTRIES.indexOf(NAME)
    const theirs = context.beside({ entry: held === 'revoke entry' ? ENTRIES.indexOf('broker') : entry })
    if (step.usesGit && theirs.at.pull()) world.log.push(`${theirs.at.name}$ git pull`)
    const name = held === 'rotate' ? 'warehouse' : NAME
    const served = () => servedIn(oracle.values.prod.contents).filter((one) => one.name === name)
    const knows = (one: Context, path: string): boolean => one.entry([name]).paths.includes(path)
    const agree = (): boolean => new Set(served().map(({ secret }) => secret)).size <= 1
    const agreed = agree() && served().every(({ path }) => knows(context, path) && knows(theirs, path))
    const [second] = await planOf(other, theirs)
    const actions = await planOf(held, theirs.beside({ entry }))
    const first = actions.find(({ isPreparation }) => isPreparation !== true)
    if (first === undefined || second === undefined) return []
    // A checkout that has another ID for the entry deletes it with --overwrite, whichever command runs first.
    if (other === 'apply --overwrite' && context.entry([name]).id !== theirs.entry([name]).id) return actions

    const after: Action['after'] = async (ran, isDone) => {
      await second.after?.(ran, isDone)
      if (isDone) requireNone('done', (await second.unfinished?.(ran)) ?? [])
      if (agreed && !agree())
        requireNone(
          'serial',
          served().map(({ path, secret }) => `${path} has ${secret}`),
        )
    }
    // The second command may have replaced the first one's value, or dropped a field that its files lack.
    const { project, id } = theirs.entry([name])
    const declared = theirs.at.declaration.projects[project]?.connections?.[id]
    const drops = other === 'apply --overwrite' && declared?.['password'] === undefined
    const unfinished = other === 'set' || drops ? { unfinished: () => [] } : {}
    return actions.with(actions.indexOf(first), {
      ...first,
      ...unfinished,
      meanwhile: { action: { ...second, after }, write },
    })
  },
}
