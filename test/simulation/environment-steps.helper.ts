/** The steps in which one environment could reach another: a stray VAULT_ADDR, and staging on prod's Vault. */
import { Checkout } from './checkout.helper.ts'
import { type Declaration, entriesOf, ROTATED, VARIABLES, without } from './hub.helper.ts'
import { requireNone } from './invariants.helper.ts'
import type { Action, Context, Kind } from './step.helper.ts'
import { fromVariables, mustSucceed, set } from './value-steps.helper.ts'
import { IMPORT, legacyFile, type World } from './world.helper.ts'

/** Returns a checkout with its own secrets and an empty home folder, so it knows only what plenum.yaml says. */
function freshCheckout({ world, step, newSecret }: Context, head: Declaration): Checkout {
  const at = new Checkout(`newcomer${step.serial}`, world.folder, { head })
  const lines = Object.entries(VARIABLES).map(([name, variable]) => `${variable}=${newSecret(name)}\n`)
  at.write('.env', lines.join(''))
  at.write('legacy.env', legacyFile(newSecret('reports')))
  return at
}

/** Returns a command that reaches another environment's data with a token that may change it. */
function slip({ choose, entry, newSecret }: Context, at: Checkout, environment: string): Action {
  const { id, name } = entry(['broker', 'prices'])
  const command = choose([
    'apply --yes',
    `set ${id} password --yes`,
    'apply --yes --overwrite',
    `remove ${id} --yes`,
    `rename ${id} stray --yes`,
    `restore ${id} 1 --yes`,
    `revoke ${id} --yes`,
    `${IMPORT} --overwrite`,
    'people add stray --role edit --project trading --yes',
  ])
  return {
    at,
    line: `${command} -e ${environment}`,
    ...(command.startsWith('set') && { input: newSecret(name) }),
    after: ({ status, writes }) => requireNone('separate', status === 0 ? ['it was not refused', ...writes] : writes),
  }
}

async function strayAddress(context: Context): Promise<Action[]> {
  const { world, choose, note } = context
  const [meant, reached, checkout] = choose([
    ['dev', 'prod', 'fresh, with an embedded dev'],
    ['dev', 'prod', 'fresh'],
    ['dev', 'prod', 'in use'],
    ['prod', 'dev', 'fresh'],
    ['prod', 'dev', 'in use'],
  ] as const)
  const { declaration } = context.at
  if (checkout === 'fresh, with an embedded dev') declaration.environments['dev'] = { vault: 'embedded' }
  const at = checkout === 'in use' ? context.at : freshCheckout(context, declaration)
  const vault = world.vaults[reached]
  const env = {
    VAULT_ADDR: choose(vault.spellings.toReversed()),
    VAULT_TOKEN: await vault.tokenWith([`plenum-${world.hub}-operator`]),
  }
  note(`${at.name} has ${reached}'s token and VAULT_ADDR=${env.VAULT_ADDR}; the checkout is ${checkout}`)
  return [{ ...slip(context, at, meant), env }]
}

function withStaging(
  { world, choose, note }: Context,
  declaration: Declaration,
  more: { prefix?: string },
): Declaration {
  const vault = { address: choose(world.vaults.prod.spellings.toReversed()), ...more }
  note(`a branch declares staging on prod's Vault: ${JSON.stringify(vault)}`)
  const staging = { vault: { ...vault, auth: { token: { env: 'PROD_TOKEN' } } } }
  return { ...declaration, environments: { ...declaration.environments, staging } }
}

/** Returns what each of staging's policies allows on prod's entries. */
async function reachOfStaging({ vaults: { prod }, hub }: World, entries: readonly string[]): Promise<string[]> {
  const policies: string[] = (await prod.request('GET', 'sys/policies/acl?list=true')).body.data.keys
  const paths = entries.flatMap((path) => ['data', 'metadata', 'delete'].map((part) => `${hub}/${part}/${path}`))
  const found: string[] = []
  for (const policy of policies.filter((name) => name.startsWith(`plenum-${hub}.staging-`))) {
    const { body } = await prod.request('POST', 'sys/capabilities', { token: await prod.tokenWith([policy]), paths })
    for (const path of paths)
      if (String(body.data[path]) !== 'deny') found.push(`${policy} may ${body.data[path]} ${path}`)
  }
  return found
}

/** Applies staging with new values, and then changes or revokes something there. Prod must not notice. */
async function useStaging(context: Context): Promise<Action[]> {
  const { world, oracle, choose, newSecret } = context
  const declared = without(world.firstDeclaration, [...ROTATED, 'dba'])
  const at = freshCheckout(context, withStaging(context, declared, { prefix: 'staging' }))
  const prodLookups = async (): Promise<string[]> =>
    (await Promise.all(entriesOf(world.alice.declaration).map((entry) => oracle.failingLookups(entry)))).flat()
  await oracle.access.refresh()
  const failing = await prodLookups()
  const after = async (): Promise<void> =>
    requireNone('separate', [
      ...(await prodLookups()).filter((lookup) => !failing.includes(lookup)),
      ...(await reachOfStaging(world, [...oracle.values.prod.contents.keys()])),
    ])
  const revoking = (name: string, ...ending: string[]): Action[] =>
    ['', ...ending].map((flags) => ({ at, line: `revoke ${name}${flags} -e staging --yes` }))
  const changes = choose([
    entriesOf(declared)
      .filter(({ name }) => name === 'prices')
      .map((entry) => set({ ...context, at }, entry, 'staging', newSecret(entry.name))),
    revoking('broker', ' --accept', ' --lift'),
    revoking('role:team-trading', ' --lift --at-once'),
  ])
  const operator = [`plenum-${world.hub}.staging-operator`]
  const apply: Action = {
    at,
    as: oracle.values.staging.contents.size === 0 ? 'admin' : operator,
    line: 'apply -e staging --yes',
    orders: fromVariables(at),
  }
  return [apply, ...changes].map((action) => ({
    as: operator,
    ...action,
    async after(ran) {
      await after()
      if (ran.cutAt === undefined) requireNone('done', mustSucceed(ran))
    },
  }))
}

export const ENVIRONMENT_STEPS: Readonly<Record<string, Kind>> = {
  'stray VAULT_ADDR': { weight: 5, writes: 0, changesNothing: true, plan: strayAddress },
  staging: { weight: 2, writes: 8, isUnbroken: true, plan: useStaging },
  'staging without prefix': {
    weight: 2,
    writes: 0,
    changesNothing: true,
    plan: (context) => [
      slip(context, freshCheckout(context, withStaging(context, context.at.declaration, {})), 'staging'),
    ],
  },
}
