/** Checks or sets up Vault's auth methods for `plenum airflow config helm` and `patch`. Prints only to stderr. */
import { CommandError, describeFailure, usageError } from '../../../base/findings/failure.ts'
import { checkAuthMethods, type MethodState, setUpAuthMethod } from '../../../core/kubernetes/auth-setup.ts'
import { type Kubectl, requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { Preview } from '../../../core/runtime/preview.ts'
import type { HubRole } from '../../../hub/index.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { VaultError } from '../../../vault/index.ts'
import type { AirflowConfigFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * Checks the Vault auth methods that the roles use, and configures them if `--setup` was passed. Returns false if
 * `--setup` leaves a method unconfigured. If `preview` is set, it receives the planned changes and Vault is left
 * unchanged.
 */
export function prepareAuthMethods(
  hub: OpenHub,
  roles: readonly HubRole[],
  flags: AirflowConfigFlags,
  screen: Screen,
  preview?: Preview,
): Promise<boolean> {
  const { setup = false, kubernetesHost } = flags
  if (kubernetesHost !== undefined && !(URL.canParse(kubernetesHost) && kubernetesHost.startsWith('https://')))
    throw usageError('--kubernetes-host must be an https URL')
  return interruptible(async (signal) => {
    const { methods, script } = await checkAuthMethods(hub, { ...flags, reconfigure: flags.overwrite, roles, signal })
    if (setup && methods.length === 0) screen.say('nothing to set up: no role logs in with a service account')
    let isDone = true
    for (const method of methods) {
      if (setup) isDone = (await setUp(hub, method, flags, screen, signal, preview)) && isDone
      else if (method.state !== 'ready')
        screen.warn(method.text, method.state === 'other-type' ? OTHER_MOUNT : undefined)
    }
    if (script === undefined) return isDone
    const intro = 'A Vault administrator must run this script once'
    if (!setup)
      screen.say(
        `${intro}. If your token has the required permissions, you can pass --setup --kubectl instead.\n\n${script}\n`,
      )
    else if (!isDone) screen.sayAlways(`${intro}.\n\n${script}\n`)
    return isDone
  })
}

const OTHER_MOUNT = 'set a different `mount` for the auth method in plenum.yaml'

async function setUp(
  hub: OpenHub,
  method: MethodState,
  flags: AirflowConfigFlags,
  screen: Screen,
  signal: AbortSignal,
  preview: Preview | undefined,
): Promise<boolean> {
  if (method.state === 'ready' && flags.overwrite !== true) {
    screen.say(
      `${method.text}, and was left unchanged. Login was not tested. If logins from this cluster fail, pass --overwrite to reconfigure the auth method. If another cluster uses the auth method, ${OTHER_MOUNT} instead`,
    )
    return true
  }
  if (method.state === 'ready') {
    screen.warn(
      `${method.text}. If the auth method serves another cluster, --overwrite will break logins from that cluster`,
    )
    if (
      preview === undefined &&
      !(await confirmOrFail(`replace the configuration of auth/${method.mount}`, flags, screen))
    )
      return false
  }
  if (method.state === 'other-type') {
    screen.fail(method.text, OTHER_MOUNT, 'auth-setup-refused')
    return false
  }
  const kubectl = async (): Promise<Kubectl> => {
    const given = await requestedKubectl(hub, flags, signal)
    if (given === undefined)
      throw usageError('--setup requires access to the cluster', 'add --kubectl or --kube-context')
    return given
  }
  try {
    const about = await setUpAuthMethod(hub, method, {
      ...flags,
      reconfigure: flags.overwrite,
      kubectl,
      preview,
      observer: screen,
      signal,
    })
    if (preview === undefined)
      screen.say(
        `configured auth/${method.mount} for ${about}. Login was not tested: run ${plenum('verify --kubectl')} to test it`,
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
