/** The steps that depend on git history: applying an older branch, `ci apply` and `run`. */
import { freePort } from '../ports.helper.ts'
import { Checkout } from './checkout.helper.ts'
import { type Declaration, entriesOf, type Fields, without } from './hub.helper.ts'
import { requireNone } from './invariants.helper.ts'
import type { Action, Context, Kind } from './step.helper.ts'
import { applying, dropsSecret, mustSucceed } from './value-steps.helper.ts'
import { reservePort } from '../support/stores.helper.ts'

/** The entry whose password is generated, and therefore exists only in Vault. */
const GENERATED = 'prices'
const APPLY = 'apply -e prod --yes'

/** Returns the declaration from before the generated entry, or only its password, was added. */
function earlier(declaration: Declaration, lacks: 'entry' | 'password'): Declaration {
  if (lacks === 'entry') return without(declaration, [GENERATED])
  const older = structuredClone(declaration)
  for (const { name, project, id } of entriesOf(older))
    if (name === GENERATED) delete older.projects[project]?.connections?.[id]?.['password']
  return older
}

/** Applies main, then a version without the generated password, then main again. */
function thereAndBack(context: Context): Action[] {
  const { at, world, oracle, choose, note } = context
  const { carol } = world
  if (dropsSecret(at, GENERATED)) return []
  const main = at.declaration
  const lacks = choose(['entry', 'password'] as const)
  const how = choose(['an older commit', 'a revert', 'a folder without git', 'an older commit'] as const)
  const older = earlier(main, lacks)
  const from = how === 'a folder without git' ? new Checkout('archive', world.folder, { head: older }) : carol
  for (const checkout of [carol, from]) checkout.write('.env', at.read('.env'))
  const olderCommit = carol.commit(older)
  carol.commit(main)
  note(`${at.name}'s files are applied, then ${how} that lacks the ${lacks} of ${GENERATED}, then those files again`)

  const [onMain, onOlder] = [applying(context, carol, APPLY), applying(context, from, APPLY)]
  const { path, project, id } = context.entry([GENERATED])
  const isServed = (): boolean => oracle.values.prod.secret(path) !== undefined
  // A revoked password is not recovered, and only a generated one gets a replacement without a prompt.
  const { prod } = oracle.values
  const isPrompted = 'prompt' in Object(main.projects[project]?.connections?.[id]?.['password'])
  const mustAsk = isPrompted && prod.revoked.has(prod.secret(path) ?? '')
  let isApplied = false
  return [
    {
      ...onMain,
      isPreparation: true,
      after(ran, isDone) {
        isApplied = isDone
        return onMain.after?.(ran, isDone)
      },
    },
    {
      ...onOlder,
      before() {
        if (how === 'an older commit') carol.switchTo(olderCommit)
        if (how === 'a revert') carol.commit(older)
      },
      orders: (name, secret) =>
        name === GENERATED && secret === undefined
          ? how !== 'an older commit' || !isApplied
          : onOlder.orders?.(name, secret) === true,
      async after(ran, isDone) {
        await onOlder.after?.(ran, isDone)
        if (isApplied && how === 'an older commit' && (ran.status === 0 || ran.writes.length > 0))
          requireNone('ordered', ['a checkout that is behind was not refused before its first write'])
        const mustRemove = isApplied && how !== 'an older commit' && ran.cutAt === undefined
        if (mustRemove && isServed()) requireNone('done', [`${how} did not remove the ${lacks} of ${GENERATED}`])
      },
    },
    {
      ...onMain,
      before: () => void carol.commit(main),
      async after(ran, isDone) {
        await onMain.after?.(ran, isDone)
        if (isApplied && !isServed() && (isDone || !mustAsk))
          requireNone('done', [`the password of ${GENERATED} did not come back`])
      },
    },
  ]
}

/** Runs the job of the newest commit, or repeats the job of an older one. */
function ciApply(context: Context): Action[] {
  const { world, choose, note } = context
  const { carol, pipeline, repository } = world
  const credential = world.credential('ci')
  if (credential === undefined) return []
  const outdated = choose([false, false, true]) ? carol.commit(earlier(repository.head, 'entry')) : undefined
  carol.commit(repository.head)
  carol.write('.env', pipeline.read('variables'))
  const line = 'ci apply -e prod --approle'
  const env = {
    ...carol.variables(),
    CI_COMMIT_BRANCH: 'main',
    PLENUM_ROLE_ID: credential.role_id,
    PLENUM_SECRET_ID: credential.secret_id,
  }
  if (outdated === undefined) return [{ ...applying(context, carol, line), env }]
  carol.switchTo(outdated)
  note(`the job of an older commit, which lacks ${GENERATED}, runs again`)
  return [{ at: carol, line, env, unfinished: () => ['the outdated job was not refused'] }]
}

/** Stands in for Airflow: logs in with the backend's settings, and saves the password next to itself. */
const TASK = `import { execSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
const { AIRFLOW__SECRETS__BACKEND_KWARGS: inline, AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: command } = process.env
const { url, role_id, secret_id, mount_point, connections_path } = JSON.parse(inline ?? execSync(command))
const call = async (path, options) => (await fetch(url + '/v1/' + path, options)).json()
const { auth } = await call('auth/approle/login', { method: 'POST', body: JSON.stringify({ role_id, secret_id }) })
const headers = { 'x-vault-token': auth.client_token }
const { data } = await call([mount_point, 'data', connections_path, '${GENERATED}'].join('/'), { headers })
writeFileSync(new URL('served', import.meta.url), data?.data?.password ?? '')
`

/** Runs a task on the laptop's embedded server, from main or an older commit. It must always get the same password. */
async function runTask({ world, choose, note }: Context): Promise<Action[]> {
  const { laptop } = world
  const on = (revision: string): Action => ({
    at: laptop,
    line: 'run -- node ./task.mjs',
    env: {},
    before() {
      laptop.switchTo(revision)
      note(`the laptop is at ${revision}`)
    },
    after(ran) {
      requireNone('done', mustSucceed(ran))
      const served = laptop.read('served')
      if (laptop.read('first-served') === '') laptop.write('first-served', served)
      if (served === '' || served !== laptop.read('first-served'))
        requireNone('ordered', [`the task gets ${served === '' ? 'no' : 'another'} password for ${GENERATED}`])
    },
  })
  const action = on(choose(['main~1', 'main~2', 'main']))
  if (laptop.read('task.mjs') !== '') return [action]

  const prices: Fields = { conn_type: 'http', host: 'prices.test', password: { generate: {} } }
  const main: Declaration = {
    ...laptop.declaration,
    teams: 'together',
    env_files: [],
    environments: { dev: { vault: 'embedded' } },
    projects: { trading: { connections: { [GENERATED]: prices } } },
  }
  for (const declaration of [earlier(main, 'entry'), earlier(main, 'password'), main]) laptop.commit(declaration)
  reservePort(laptop.folder, { HOME: laptop.folder }, await freePort())
  laptop.write('task.mjs', TASK)
  return [{ ...on('main'), isPreparation: true }, action]
}

export const BRANCH_STEPS: Readonly<Record<string, Kind>> = {
  'older branch': { weight: 4, writes: 4, isUnbroken: true, plan: thereAndBack },
  'ci apply': { weight: 3, writes: 3, isUnbroken: true, plan: ciApply },
  run: { weight: 2, writes: 0, changesNothing: true, plan: runTask },
}
