/**
 * Simulation steps that add and revoke cluster administrators. The administrator `chief` always exists and logs in for
 * each command.
 */
import { CANARY, ROTATED } from './hub.helper.ts'
import { type Action, type Context, drawSteps, type Kind, type Step } from './step.helper.ts'
import { mustSucceed, rotationOf } from './value-steps.helper.ts'

const MOUNT = 'userpass'
const AS_CHIEF = ['cluster-admin']
const RULES = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }'
/** `harden` adds `admin` by default, so that user is the most likely to be recreated. */
const NAME = 'admin'
const PASSWORD = `${CANARY}password-of-admin`

/**
 * Recreates the state after the first `harden` if it is missing, for example after a restore. Unlike `harden`, it
 * leaves the oracle's root token valid.
 */
async function requireChief({ world }: Context): Promise<void> {
  const { prod } = world.vaults
  if ((await prod.request('GET', `auth/${MOUNT}/users/chief`)).status === 200) return
  await prod.request('POST', 'sys/audit/stdout', { type: 'file', options: { file_path: 'stdout' } })
  await prod.request('POST', `sys/auth/${MOUNT}`, { type: MOUNT })
  await prod.request('POST', 'sys/policies/acl/cluster-admin', { policy: RULES })
  await prod.request('POST', `auth/${MOUNT}/users/chief`, { password: `${CANARY}chief`, token_policies: AS_CHIEF })
}

/** Runs `cluster harden` on the administrator's machine. */
function harden({ world }: Context, options: string): Action {
  const at = world.chief
  at.declaration = world.alice.declaration
  return { at, as: AS_CHIEF, line: `cluster harden -e prod ${options}--password-file - --yes`, input: PASSWORD }
}

function add(context: Context): Action {
  const { world, oracle, step } = context
  const password = `${PASSWORD}-${step.serial}`
  return {
    ...harden(context, `--admin ${NAME} `),
    input: password,
    async after() {
      const token = await oracle.access.logInPerson(NAME, password, MOUNT)
      if (token === undefined) return
      const orphan = (await world.vaults.prod.request('POST', 'auth/token/create-orphan', {}, token)).body.auth
      oracle.access.administrator = { name: NAME, mount: MOUNT, password, token, orphan: orphan.client_token }
    },
  }
}

export const ADMINISTRATOR_STEPS: Readonly<Record<string, Kind>> = {
  'cluster harden': {
    weight: 2,
    writes: 6,
    async plan(context) {
      await requireChief(context)
      const { administrator, formerAdministrator } = context.oracle.access
      if (administrator === undefined && formerAdministrator === undefined) return [add(context)]
      // Simulates an old script that still has the password.
      return [{ ...harden(context, ''), input: (formerAdministrator ?? administrator)?.password ?? '' }]
    },
  },

  'revoke administrator': {
    weight: 2,
    writes: 6,
    plan({ at, oracle: { access }, choose }) {
      if (access.administrator === undefined && access.formerAdministrator === undefined) return []
      const command = choose(['revoke', 'people remove'])
      const isGone = (output: string): boolean => /\[(?:people|revocation)-unknown\]/.test(output)
      return [
        {
          at,
          as: AS_CHIEF,
          line: `${command} ${NAME} -e prod --yes`,
          orders: rotationOf(command === 'revoke' ? ROTATED : []),
          after: ({ output }, isDone) => void ((isDone || isGone(output)) && access.endAdministrator()),
          unfinished: (ran) => (isGone(ran.output) || command === 'revoke' ? [] : mustSucceed(ran)),
        },
      ]
    },
  },
}

/**
 * Spreads three steps over a sequence: add an administrator, revoke them and harden again. The steps only make sense in
 * this order, which a random draw rarely produces. They are not used with a real server, because all of its hubs would
 * share the administrators.
 */
export async function withAdministrator(steps: readonly Step[], seed: number): Promise<Step[]> {
  const career = ['cluster harden', 'revoke administrator', 'cluster harden']
  const drawn = await drawSteps(ADMINISTRATOR_STEPS, seed, career.length)
  const every = Math.ceil(steps.length / career.length)
  return steps.flatMap((step, index) => {
    const [kind, added] = [career[index / every], drawn[index / every]]
    if (kind === undefined || added === undefined) return step
    return [{ ...added, kind, serial: 1000 + added.serial, rerun: 'at once' }, step]
  })
}
