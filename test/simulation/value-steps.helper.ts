/** The steps that write values: set, apply, import, promote, rotate and restore. */
import type { Checkout } from './checkout.helper.ts'
import { entriesOf, type Entry, ROTATED, SECRET_FIELDS, secretAt, VARIABLES } from './hub.helper.ts'
import type { Oracle } from './invariants.helper.ts'
import { isHalfMoved, type Orders, secretsIn, servedIn, textOf } from './model.helper.ts'
import type { Action, Context, Kind } from './step.helper.ts'
import { type Environment, IMPORT, legacyFile, type Ran } from './world.helper.ts'

/**
 * The entries that steps choose from. `set` and `restore` do not update the provider, so they break the login of a
 * rotated entry.
 */
export const ENTRIES: readonly string[] = [
  'broker',
  'prices',
  'broker',
  'prices',
  'api_token',
  'exchange',
  'reports',
  'crm',
  ...ROTATED,
]

export function mustSucceed({ status }: Ran): string[] {
  return status === 0 ? [] : [`it exits with status ${status}`]
}

/**
 * Returns a message for each path of an entry or its copies that does not have `value`. Missing and partly moved copies
 * are skipped, because `apply` handles them.
 */
export function lacking(oracle: Oracle, environment: Environment, entry: Entry, value: string | undefined): string[] {
  const values = oracle.values[environment]
  const copies = entry.paths.filter((path) => values.secret(path) !== undefined)
  // After an interrupted change of `teams`, the original may still be at its former path.
  const original = copies.find((path) => values.contents.get(path)?.marks['plenum-copy-of'] === undefined) ?? entry.path
  return [...new Set([original, ...copies])]
    .filter((path) => values.secret(path) !== value && !isHalfMoved(values.contents.get(path)?.marks))
    .map((path) => `${path} has ${values.secret(path) ?? 'no value'} instead of ${value}`)
}

export function only(entry: Entry, value: string | undefined): Orders {
  return (name, secret) => name === entry.name && secret === value
}

export function rotationOf(names: readonly string[]): Orders {
  return (name, secret) => secret !== undefined && names.includes(name)
}

/** An apply orders the values of the checkout's variables. */
export function fromVariables(at: Checkout): Orders {
  return (name, secret) =>
    secret === undefined ? dropsSecret(at, name) : secret === at.variables()[VARIABLES[name] ?? '']
}

/** Restoring a version without a password also removes the password from plenum.yaml. */
export function dropsSecret({ declaration }: Checkout, name: string): boolean {
  return entriesOf(declaration).some(({ name: declared, project, id }) => {
    const fields = declaration.projects[project]?.connections?.[id]
    return declared === name && fields?.['conn_type'] !== undefined && fields['password'] === undefined
  })
}

export function applyingToDev(at: Checkout): Action {
  return { at, line: 'apply -e dev --yes --at-once', orders: fromVariables(at) }
}

export function set({ oracle, at }: Context, entry: Entry, environment: Environment, value: string): Action {
  return {
    at,
    line: `set ${entry.id} ${SECRET_FIELDS[entry.name]} -e ${environment} --yes`,
    input: value,
    orders: only(entry, value),
    reverts: [entry.name],
    unfinished: () => lacking(oracle, environment, entry, value),
  }
}

/**
 * Returns an action that applies the whole hub to prod. The command may exit with status 1 for entries that it holds
 * back, but must apply the rest.
 */
export function applying({ oracle }: Context, at: Checkout, line: string): Action {
  return {
    at,
    line,
    orders: fromVariables(at),
    ...(line.includes('--overwrite') ? { reverts: 'all' } : {}),
    after: (_, isDone) => oracle.access.share(at.declaration, isDone),
    unfinished({ status, output }) {
      // A pipeline cannot change its own policy, so a change of `teams` is left to the operator (decision 0006).
      if (status !== 0 && /^ *x policy .* 403 /m.test(output) && /^ *~ policy +\S+-ci /m.test(output)) return []
      const { contents } = oracle.values.prod
      return entriesOf(at.declaration).flatMap(({ id, path, lookups }) => {
        const original = contents.get(path)?.live
        if (status !== 0 && new RegExp(`^ *[!x] +\\w+ +${id} `, 'm').test(output)) return []
        if (status !== 0 && output.includes(`the rename to ${id} is unfinished`)) return []
        if (original === undefined) return id.startsWith('reports') ? [] : [`${path} has no value`]
        return lookups
          .filter(({ paths }) => textOf(paths.map((one) => contents.get(one)?.live).find(Boolean)) !== textOf(original))
          .map(({ role }) => `${role} has no current copy of ${id}`)
      })
    },
  }
}

/**
 * Returns an action in which the pipeline applies its checkout to prod, with its own variables and as the `ci` role.
 */
export function pipelineRun(context: Context): Action {
  const { world, oracle } = context
  const variables = world.pipeline.variables('variables')
  return {
    ...applying(context, world.pipeline, 'apply -e prod --yes'),
    env: { ...variables, PROD_TOKEN: oracle.access.token('ci') ?? 'expired' },
    orders: (name, secret) =>
      secret === undefined ? dropsSecret(world.pipeline, name) : secret === variables[VARIABLES[name] ?? ''],
  }
}

function rotating({ oracle, world }: Context, at: Checkout, entries: readonly Entry[], line: string): Action {
  const before = entries.map(({ path }) => oracle.values.prod.secret(path))
  const worked = Promise.all(entries.map((entry) => works(entry)))
  function works({ name, path }: Entry): Promise<boolean> {
    return world.provider.accepts(name, oracle.values.prod.contents.get(path)?.live ?? {})
  }
  return {
    at,
    line,
    orders: rotationOf(entries.map(({ name }) => name)),
    async unfinished({ status }) {
      const left: string[] = []
      for (const [index, entry] of entries.entries()) {
        const value = oracle.values.prod.secret(entry.path)
        const isRotated = value !== before[index]
        if (isRotated) left.push(...lacking(oracle, 'prod', entry, value))
        const mustWork = (await worked)[index] === true || isRotated || (status === 0 && !line.includes('--due'))
        if (mustWork && !(await works(entry))) left.push(`the provider refuses the login of ${entry.id}`)
      }
      return left
    },
  }
}

export const VALUE_STEPS: Readonly<Record<string, Kind>> = {
  set: {
    weight: 10,
    writes: 4,
    plan(context) {
      const entry = context.entry(ENTRIES.slice(0, context.choose([-2, -2, -2, -2, ENTRIES.length])))
      const environment = entry.name === 'crm' ? 'prod' : context.choose(['prod', 'prod', 'dev'] as const)
      return [set(context, entry, environment, context.newSecret(entry.name))]
    },
  },

  'set host': {
    weight: 2,
    writes: 3,
    plan: ({ at, entry, step }) => [
      { at, line: `set ${entry(['broker', 'prices']).id} host -e prod --yes`, input: `host-${step.serial}.test` },
    ],
  },

  'edit .env': {
    weight: 3,
    writes: 0,
    plan({ at, entry, newSecret, note }) {
      const { name } = entry(Object.keys(VARIABLES))
      const line = `${VARIABLES[name]}=${newSecret(name)}`
      at.write('.env', at.read('.env').replace(new RegExp(`^${VARIABLES[name]}=.*`, 'm'), line))
      note(`${at.name} writes ${line} to .env`)
      return []
    },
  },

  'copy .env': {
    weight: 3,
    writes: 0,
    plan({ at, world, choose, note }) {
      const to = choose([world.pipeline, at === world.alice ? world.bob : world.alice])
      to.write(to === world.pipeline ? 'variables' : '.env', at.read('.env'))
      note(`${at.name} copies .env to ${to.name}`)
      return []
    },
  },

  apply: {
    weight: 7,
    writes: 3,
    plan: (context) =>
      context.choose([true, true, false])
        ? [applying(context, context.at, 'apply -e prod --yes')]
        : [applyingToDev(context.at)],
  },

  'apply --overwrite': {
    weight: 2,
    writes: 3,
    plan: (context) => [applying(context, context.at, 'apply -e prod --yes --overwrite')],
  },

  up: {
    weight: 6,
    writes: 3,
    onHost: true,
    plan: (context) => [applying(context, context.at, 'up -e prod --yes')],
  },

  pipeline: {
    weight: 6,
    writes: 3,
    plan(context) {
      context.world.pipeline.declaration = context.world.repository.head
      return [pipelineRun(context)]
    },
  },

  import: {
    weight: 4,
    writes: 2,
    plan({ at, oracle, entry, choose, newSecret, note }) {
      const [isNew, flag] = choose([
        [true, ' --overwrite'],
        [true, ''],
        [false, ''],
      ] as const)
      if (isNew) {
        at.write('legacy.env', legacyFile(newSecret('reports')))
        note(`${at.name} writes ${at.read('legacy.env').trim()} to legacy.env`)
      }
      const reports = entry(['reports'])
      const value = () => /:([^:]*)@/.exec(at.read('legacy.env'))?.[1]
      return [
        {
          at,
          line: `${IMPORT} -e prod${flag}`,
          orders: (name, secret) => name === 'reports' && secret === value(),
          reverts: flag === '' ? [] : ['reports'],
          unfinished: ({ status }) => (flag === '' && status !== 0 ? [] : lacking(oracle, 'prod', reports, value())),
        },
      ]
    },
  },

  'set a saved row': {
    weight: 4,
    writes: 3,
    plan: (context) => [set(context, context.entry(['crm']), 'prod', context.newSecret('crm'))],
  },

  promote: {
    weight: 5,
    writes: 4,
    plan(context) {
      const { at, oracle, choose } = context
      const entry = context.entry(ENTRIES.filter((name) => name !== 'crm'))
      const [words, newVersions] = choose([
        ['', 0],
        ['', 2],
        [` ${entry.id}`, 2],
        [` ${entry.id} --newest`, 1],
        [` ${entry.id} --overwrite`, 0],
      ] as const)
      const sets = Array.from({ length: newVersions }, (_, index) =>
        set(context, entry, 'dev', `${context.newSecret(entry.name)}.${index + 1}`),
      )
      const promotion: Action = {
        at,
        line: `promote --from dev --to prod --yes --share-secrets${words}`,
        orders: (name, secret) =>
          (words === '' || name === entry.name) &&
          (secretsIn(oracle.values.dev.contents, name).includes(secret ?? '') || fromVariables(at)(name, secret)),
        reverts: words.includes('--overwrite') ? [entry.name] : [],
        copiesHistoryOf: 'dev',
        // A field that comes from an env file gets prod's value, regardless of the value in dev.
        restores: at.variables()[VARIABLES[entry.name] ?? ''],
        unfinished() {
          // An ID that dev does not have is listed as not promoted, so it stays as a killed rename left it.
          const isInDev = servedIn(oracle.values.dev.contents).some(({ id }) => id === entry.id)
          return isInDev && oracle.values.prod.halfway.has(entry.path) ? [`${entry.path} has an old version`] : []
        },
      }
      return [...sets.map((action) => ({ ...action, isPreparation: true })), promotion]
    },
  },

  rotate: {
    weight: 5,
    writes: 10,
    plan(context) {
      const entry = context.entry(ROTATED)
      const flag = context.choose([' --after 0s', ' --after 0s', ' --after 0s', ''])
      return [rotating(context, context.at, [entry], `rotate ${entry.id} -e prod --yes${flag}`)]
    },
  },

  'rotate --due': {
    weight: 3,
    writes: 12,
    onHost: true,
    plan(context) {
      const entries = ROTATED.map((name) => context.entry([name]))
      return [rotating(context, context.at, entries, 'rotate --due -e prod --yes --after 0s')]
    },
  },

  restore: {
    weight: 3,
    writes: 3,
    plan({ at, oracle, entry: chooseEntry, choose }) {
      const entry = chooseEntry(ENTRIES)
      const versions = oracle.values.prod.contents.get(entry.path)?.versions.filter(({ isDeleted }) => !isDeleted) ?? []
      if (versions.length < 2) return []
      const { number, data } = choose(versions.slice(0, -1))
      return [
        {
          at,
          line: `restore ${entry.id} ${number} -e prod --yes`,
          orders: only(entry, secretAt(entry.path, data)),
          reverts: [entry.name],
          unfinished: () => lacking(oracle, 'prod', entry, secretAt(entry.path, data)),
        },
      ]
    },
  },
}
