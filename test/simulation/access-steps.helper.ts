/** Simulation steps that grant and revoke access: credentials, revocations and users. */
import { type Reads, ROLES } from './access.helper.ts'
import { nameAt, ROTATED, SECRET_FIELDS, TEAMS } from './hub.helper.ts'
import { requireNone } from './invariants.helper.ts'
import { servedIn } from './model.helper.ts'
import type { Action, Context, Kind } from './step.helper.ts'
import { applying, ENTRIES, lacking, mustSucceed, only, rotationOf, set } from './value-steps.helper.ts'

function chooseRole({ oracle, step }: Context): string {
  const working = ROLES.filter((role) => oracle.access.token(role) !== undefined)
  return working[step.entry % working.length] ?? 'ci'
}

export function renew({ at, oracle }: Context, role: string): Action {
  return {
    at,
    line: `credentials renew ${role} -e prod`,
    unfinished: () => (oracle.access.token(role) === undefined ? [`${role} cannot log in`] : []),
  }
}

function revoke({ at, oracle }: Context, name: string, onDone: () => void, reads: Reads = []): Action {
  return {
    at,
    line: `revoke ${name} -e prod --yes`,
    // A revocation rotates the exposed entries that have a rule (docs/operate/incidents.md).
    orders: rotationOf(ROTATED.filter((entry) => entry === name || name.includes(':'))),
    after(_, isDone) {
      oracle.access.revoke(name, isDone ? reads : [])
      if (isDone) onDone()
    },
  }
}

function invite({ at, world, oracle, step }: Context, team: string): Action {
  const name = `person${step.serial}`
  return {
    at,
    line: `people add ${name} --role edit --project ${team} -e prod --yes`,
    async after({ output }, isDone) {
      const link = /#wrap=([\w.-]+)/.exec(output)?.[1]
      if (!isDone || link === undefined) return
      const { password } = (await world.vaults.prod.request('POST', 'sys/wrapping/unwrap', {}, link)).body.data
      const token = await oracle.access.logInPerson(name, password)
      if (token !== undefined) oracle.access.people.set(name, { name, team, password, token })
    },
    unfinished: ({ output }) =>
      oracle.access.people.has(name) || output.includes(`people link ${name}`) ? [] : [`${name} cannot log in`],
  }
}

/**
 * Returns the actions that lift a revocation. A role's batch tokens outlive a revocation by an hour. An entry's value is
 * replaced (`wait`), accepted as a false alarm (`at once`), or left as it is, so that the lift must be refused.
 */
function lift(context: Context, name: string, how: 'wait' | 'at once' | 'too early'): Action[] {
  const { at, oracle, world, note } = context
  const isRole = name.startsWith('role:')
  const atOnce = isRole && how === 'at once'
  if (isRole && how === 'wait') {
    world.pass(2 * 3_600_000)
    note('2 hours pass')
  }
  // Finish the revocation first. After an interrupted revocation, --at-once would make the revoked credentials work
  // again.
  const finish = atOnce ? [{ ...revoke(context, name, () => undefined), isPreparation: true }] : []
  return [
    ...finish,
    ...(name.includes(':') || how === 'too early' ? [] : clear(context, name, how === 'wait')),
    {
      at,
      line: `revoke ${name} --lift -e prod --yes${atOnce ? ' --at-once' : ''}`,
      after({ output, status }) {
        if (output.includes('[value-revoked]')) return
        const { prod } = oracle.values
        const kept = servedIn(prod.contents).filter(({ id, secret }) => id === name && prod.revoked.has(secret))
        if (status === 0)
          requireNone(
            'back',
            kept.map(({ path }) => `the lift lets Airflow read the revoked value at ${path}`),
          )
        if (atOnce) oracle.access.forgetTokens(name.replace('role:', ''))
        oracle.access.revoked.delete(name)
        if (output.includes('[revocation-too-early]')) oracle.access.revoke(name, [])
      },
    },
  ]
}

function clear(context: Context, id: string, replaces: boolean): Action[] {
  const { at, oracle } = context
  const entry = context.entry([nameAt(id)])
  const before = (): void => {
    const { revoked } = oracle.values.prod
    for (const [value, name] of revoked) if (name === entry.name) revoked.delete(value)
  }
  if (!replaces) return [{ at, line: `revoke ${id} --accept -e prod --yes`, before, isPreparation: true }]
  const { prod } = oracle.values
  if (!prod.revoked.has(prod.secret(entry.path) ?? '')) return []
  return [{ ...set(context, entry, 'prod', context.newSecret(entry.name)), isPreparation: true }]
}

export function liftAll(context: Context): Action[] {
  return [...context.oracle.access.revoked.keys()].flatMap((name) => lift(context, name, 'at once'))
}

export const ACCESS_STEPS: Readonly<Record<string, Kind>> = {
  renew: { weight: 2, writes: 1, onHost: true, plan: (context) => [renew(context, chooseRole(context))] },

  'renew --due': {
    weight: 2,
    writes: 1,
    onHost: true,
    plan: ({ at }) => [{ at, line: 'credentials renew --due 30d --older-than 30d -e prod' }],
  },

  retire: {
    weight: 2,
    writes: 1,
    onHost: true,
    plan(context) {
      const { at, oracle } = context
      const role = chooseRole(context)
      return [
        { ...renew(context, role), isPreparation: true },
        {
          at,
          line: `credentials retire ${role} -e prod --yes`,
          after: async ({ output }, isDone) => void (isDone && (await oracle.access.retire(role, output))),
          unfinished: mustSucceed,
        },
      ]
    },
  },

  'revoke entry': {
    weight: 2,
    writes: 3,
    async plan(context) {
      const { access, values } = context.oracle
      const { id, name, path: original, lookups } = context.entry(ENTRIES)
      const paths = lookups.flatMap((lookup) => lookup.paths)
      const reads = (await access.readsOf(id, values.prod.contents)).filter(({ path }) => paths.includes(path))
      const leaked = values.prod.secret(original)
      return [revoke(context, id, () => void (leaked !== undefined && values.prod.revoked.set(leaked, name)), reads)]
    },
  },

  'revoke role': {
    weight: 2,
    writes: 4,
    plan(context) {
      const role = chooseRole(context)
      return [revoke(context, `role:${role}`, () => context.oracle.access.end(role, 'revoke'))]
    },
  },

  lift: {
    weight: 10,
    writes: 2,
    onHost: true,
    plan(context) {
      const { at, oracle, world, choose } = context
      const [name] = oracle.access.revoked.keys()
      if (name === undefined) return []
      const lifting = lift(context, name, world.isReal ? 'at once' : choose(['wait', 'wait', 'at once', 'too early']))
      return name.startsWith('role:') ? [...lifting, applying(context, at, 'up -e prod --yes')] : lifting
    },
  },

  'people add': { weight: 2, writes: 3, plan: (context) => [invite(context, context.choose(TEAMS))] },

  'set by a person': {
    weight: 2,
    writes: 3,
    plan(context) {
      const { at, world, oracle } = context
      const entry = context.entry(['prices', 'reports'])
      const input = context.newSecret(entry.name)
      const set: Action = {
        at,
        as: [`plenum-${world.hub}-edit-${entry.project}`],
        line: `set ${entry.id} ${SECRET_FIELDS[entry.name]} -e prod --yes`,
        input,
        orders: only(entry, input),
        reverts: [entry.name],
        unfinished: ({ status }) => (status === 0 ? lacking(oracle, 'prod', entry, input) : []),
      }
      const hasPeople = [...oracle.access.people.values()].some(({ team }) => team === entry.project)
      return hasPeople ? [set] : [{ ...invite(context, entry.project), isPreparation: true }, set]
    },
  },

  'people remove': {
    weight: 3,
    writes: 3,
    plan(context) {
      const { at, oracle, choose } = context
      const [name] = oracle.access.people.keys()
      if (name === undefined) return []
      const end = (): void => oracle.access.endPerson(name)
      const remove: Action = {
        at,
        line: `people remove ${name} -e prod --yes`,
        after: ({ output }, isDone) =>
          void ((isDone || /\[people-unknown\]|the hub has no user with this name/.test(output)) && end()),
        unfinished: () => (oracle.access.people.has(name) ? [`${name} is not removed`] : []),
      }
      return choose([false, false, true])
        ? [{ ...revoke(context, `person:${name}`, end), isPreparation: true }, remove]
        : [remove]
    },
  },
}
