/** The part of `plenum airflow config helm` and `patch` that is about Vault's auth method. It prints only to stderr. */
import { CommandError, describeFailure, wrongCall } from '../../../base/findings/failure.ts'
import { checkAuthMethods, type MethodState, setUpAuthMethod } from '../../../core/kubernetes/auth-setup.ts'
import { type Kubectl, requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { HubRole } from '../../../hub/index.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { VaultError } from '../../../vault/index.ts'
import type { AirflowConfigFlags } from './options.ts'

/** False if `--setup` was given, and a method is still not set up. */
export function prepareAuthMethods(
  hub: OpenHub,
  roles: readonly HubRole[],
  flags: AirflowConfigFlags,
  screen: Screen,
): Promise<boolean> {
  const { setup = false, kubernetesHost } = flags
  if (kubernetesHost !== undefined && !(URL.canParse(kubernetesHost) && kubernetesHost.startsWith('https://')))
    throw wrongCall('--kubernetes-host takes an https URL')
  return interruptible(async (signal) => {
    const { methods, script } = await checkAuthMethods(hub, { ...flags, roles, signal })
    if (setup && methods.length === 0) screen.say('nothing to set up: no role logs in with a service account')
    let isDone = true
    for (const method of methods) {
      if (setup) isDone = (await setUp(hub, method, flags, screen, signal)) && isDone
      else if (method.state !== 'ready')
        screen.warn(method.text, method.state === 'other-type' ? OTHER_MOUNT : undefined)
    }
    if (script === undefined) return isDone
    const intro = "Vault's administrator runs this script once"
    if (!setup) screen.say(`${intro}. If your token may, add --setup --kubectl instead.\n\n${script}\n`)
    else if (!isDone) screen.insist(`${intro}.\n\n${script}\n`)
    return isDone
  })
}

const OTHER_MOUNT = 'choose another `mount` for the login in plenum.yaml'

async function setUp(
  hub: OpenHub,
  method: MethodState,
  flags: AirflowConfigFlags,
  screen: Screen,
  signal: AbortSignal,
): Promise<boolean> {
  if (method.state === 'ready' && flags.reconfigure !== true) {
    screen.say(
      `${method.text}, and was left as it is. No login was tried. If logins from this cluster fail, add --reconfigure; if it serves another cluster, ${OTHER_MOUNT}`,
    )
    return true
  }
  if (method.state === 'ready') {
    screen.warn(`${method.text}. If that is another cluster, --reconfigure locks it out`)
    if (!(await confirmOrFail(`replace the configuration of auth/${method.mount}`, flags, screen))) return false
  }
  if (method.state === 'other-type') {
    screen.fail(method.text, OTHER_MOUNT, 'auth-setup-refused')
    return false
  }
  const kubectl = async (): Promise<Kubectl> => {
    const given = await requestedKubectl(hub, flags, signal)
    if (given === undefined) throw wrongCall('--setup needs the cluster', 'add --kubectl or --kube-context')
    return given
  }
  try {
    const about = await setUpAuthMethod(hub, method, { ...flags, kubectl, observer: screen, signal })
    screen.say(
      `configured auth/${method.mount} for ${about}. No login was tried: \`plenum verify --kubectl\` does that`,
    )
    return true
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof VaultError || (error instanceof CommandError && error.code !== 'call-wrong'))) throw error
    for (const { message, hint, code } of describeFailure(error).problems)
      screen.fail(`auth/${method.mount} was not set up: ${message}`, hint, code)
    return false
  }
}
