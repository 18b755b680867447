/**
 * `plenum credentials join`: redeems an invitation on Airflow's host, and connects Airflow to Vault.
 *
 * Invariants: whatever can be checked without the invitation's content is checked before it is used up. A first
 * join that would change a value installs nothing. If Airflow cannot use the new settings, they are undone.
 * Airflow is never restarted.
 */
import { existsSync, rmSync, statSync } from 'node:fs'
import { otherBackends } from '../../../airflow/other-backend.ts'
import { BACKEND_VARIABLE } from '../../../airflow/settings.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { checkInvitation, type Invitation } from '../../../core/hosts/invitation.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { credentialFiles, WRITER } from '../../../core/runtime/credential-files.ts'
import { type OperationOptions, withStep } from '../../../core/runtime/observer.ts'
import type { Question } from '../../../core/switch-over/ask-airflow.ts'
import { COMPARISON } from '../../../core/switch-over/require-same.ts'
import { requireSystemdHost } from '../../../core/systemd/host.ts'
import { changeOf, install, type Installation } from '../../../core/systemd/installation.ts'
import { backendConfig } from '../../../core/workloads/local-settings.ts'
import { type Account, requireAccount } from './account.ts'
import { needsApiUser, requireOnlyApiServer } from './api-server.ts'
import { checkAirflow, type CheckTarget, type HostCheck, userTarget } from './check.ts'
import { requireHostUnchanged } from './compare-host.ts'
import { settingsSince, type Starter } from './delivery.ts'
import { describeLogin, hostFile, joinWith, type Redeemed, withLogins } from './install.ts'
import { isProjectRole } from './project-env.ts'
import { type AirflowService, environmentOf, otherBackendVariables, pythonOf, servicesOf } from './services.ts'
import { type ServiceWithEnv, todayInServices } from './today.ts'
import { MANUAL_SET_UPS, requireRunnerApart } from '../../../core/hosts/runner.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { type HostLayout, layoutOf } from '../../../core/hosts/layout.ts'
import { folderOf, forServices, settingsOf, starterFile } from './arrange.ts'
import { dropIn, dropInPath } from './units.ts'

export interface JoinOptions extends OperationOptions {
  /** The user that Airflow runs as, by default `airflow`. With Compose, the one who runs it: the clone's owner. */
  readonly user?: string | undefined
  /** The user that the API server runs as, if it has its own. */
  readonly apiUser?: string | undefined
  /** Airflow's interpreter. Default: the one that its services use. */
  readonly python?: string | undefined
  /** Allows overriding a secrets backend that was set up in another way. */
  readonly overwrite?: boolean | undefined
  /** Connects Airflow for the first time even if it would get other values from Vault. */
  readonly acceptVault?: readonly string[] | undefined
}

export interface JoinPlan {
  readonly invitation: Invitation
  readonly layout: HostLayout
  readonly account: Account
  /** The API server's own user. */
  readonly server: Account | undefined
  /** Each with its environment, as it is without the files of an earlier `join`. */
  readonly services: readonly ServiceWithEnv[]
  /** Whether Airflow does not read the hub yet. */
  readonly isFirst: boolean
  readonly changes: readonly string[]
}

export interface Joined {
  /** The services to restart. */
  readonly services: readonly string[]
  /** The variables that Airflow needs, as lines of an env file. They contain no secret. */
  readonly settings: string
  readonly settingsFile: string
  readonly timer: string
  readonly checks: readonly HostCheck[]
  /** Says how many of Airflow's values were found to be the same in Vault. */
  readonly compared?: string | undefined
}

/** Changes nothing, and leaves the invitation unused. @throws {CommandError | VaultError} */
export async function planJoin(invitation: Invitation, options: JoinOptions): Promise<JoinPlan> {
  await requireSystemdHost()
  requireRunnerApart('airflow')
  const layout = layoutOf(invitation)
  if (invitation.roles.some(({ short }) => isProjectRole(short)))
    throw usageError(
      "this invitation is for a project's containers too",
      "pass --compose with the folder of the hub's clone",
    )
  if (options.apiUser === undefined && invitation.roles.some(({ short }) => short === WRITER)) throw needsApiUser()
  const account = await requireAccount(options.user ?? 'airflow')
  const hint = "pass --api-user with the unprivileged user that runs only Airflow's API server"
  const server = options.apiUser === undefined ? undefined : await requireAccount(options.apiUser, hint)
  const ofServer = server === undefined ? [] : await servicesOf(server)
  if (server !== undefined) requireOnlyApiServer(server, account, ofServer)
  await checkInvitation(invitation, options.signal)
  const services = []
  for (const service of [...(await servicesOf(account)), ...ofServer]) {
    const properties = service.properties.filter((one) => !one.startsWith(`EnvironmentFile=${layout.airflowFolder}/`))
    services.push({ service, env: await environmentOf({ ...service, properties }) })
  }
  const isNew = !existsSync(layout.loginFile)
  const earlier = isNew ? otherSetUps(services) : otherJoin(layout, account, server, invitation)
  if (earlier.length > 0 && options.overwrite !== true)
    throw new CommandError('host-unfit', `Airflow is already set up with ${earlier.join(', ')}; nothing was changed`, {
      hint: isNew
        ? `to override that, pass --overwrite. The old files stay, and their secret ID works until you run ${plenum('credentials retire')}`
        : 'a host has one user and one role for each environment. To take the credentials away from the earlier ones, pass --overwrite',
    })
  const shorts = invitation.roles.map(({ short }) => short)
  const roles = shorts.filter((short) => short !== WRITER).join(', ')
  const changes = [
    describeLogin(invitation, layout),
    `write Airflow's settings and credentials (${roles}) to ${layout.airflowFolder}, for user ${account.name}`,
    ...(server
      ? [`write the API server's credentials (${shorts.join(', ')}) to ${layout.serverFolder}, for user ${server.name}`]
      : []),
    ...services.map(({ service: { unit } }) => `connect ${unit} with ${dropInPath(unit)}`),
    ...earlier.map((one) => `override ${one}`),
    ...backendsInConfig(account, services).map((one) => `override ${one}: import its secrets first`),
    `enable and start ${layout.unit}.timer`,
  ]
  const isFirst = isNew && !MANUAL_SET_UPS.some((path) => existsSync(path))
  return {
    invitation,
    layout,
    account,
    server,
    services,
    isFirst,
    changes: isFirst ? [COMPARISON, ...changes] : changes,
  }
}

function otherSetUps(services: JoinPlan['services']): string[] {
  return [
    ...MANUAL_SET_UPS.filter((path) => existsSync(path)),
    ...services.flatMap(({ service, env }) =>
      [...env].flatMap(([name, value]) => (BACKEND_VARIABLE.test(name) && value ? `${name} in ${service.unit}` : [])),
    ),
  ]
}

function backendsInConfig({ home }: Account, services: JoinPlan['services']): string[] {
  const found = services.flatMap(({ env }) => {
    const { file, options } = backendConfig({ HOME: home, ...Object.fromEntries(env) }, home)
    const others = otherBackends(
      (name) => options.get(name),
      (kwargs) => MANUAL_SET_UPS.some((path) => kwargs.includes(path)),
    )
    return others.map(({ name }) => `${name} in ${file}`)
  })
  return [...new Set(found)]
}

function otherJoin(
  { loginFile, airflowFolder, serverFolder, servedFile }: HostLayout,
  account: Account,
  server: Account | undefined,
  invitation: Invitation,
): string[] {
  const owner = statSync(credentialFiles(airflowFolder).kwargs, { throwIfNoEntry: false })?.uid ?? account.uid
  const [reader] = readHostLogin(loginFile).roles
  const serverOwner = statSync(credentialFiles(serverFolder).kwargs, { throwIfNoEntry: false })?.uid
  return [
    ...(existsSync(servedFile) ? ['--compose'] : []),
    ...(owner === account.uid ? [] : [`credentials for user ID ${owner}`]),
    ...([undefined, server?.uid].includes(serverOwner) ? [] : [`--api-user ${serverOwner}`]),
    ...(reader?.name === invitation.roles[0]?.name ? [] : [`role ${reader?.short}`]),
  ]
}

/** @throws {CommandError | VaultError} */
export function joinHost(plan: JoinPlan, options: JoinOptions): Promise<Joined> {
  const { observer } = options
  const { layout } = plan
  return joinWith(plan.invitation, options, async (redeemed) => {
    const { details } = redeemed
    const host = {
      clone: 'as root in a clone of the hub on this host',
      today: (question: Question) => todayInServices(plan, question, { ...options, isServed: details.isServed }),
    }
    const compared = plan.isFirst ? await requireHostUnchanged(redeemed, host, options) : undefined
    const checks = await install(installationOf(plan, redeemed, options), () =>
      withStep(observer, 'ask Airflow', async () => checkAirflow(await targetsOf(plan, options), details, options)),
    )
    for (const path of [
      layout.servedFile,
      layout.envFolder,
      layout.mounted,
      layout.writer,
      ...(plan.server ? [] : [layout.serverFolder]),
    ])
      rmSync(path, { recursive: true, force: true })
    return {
      compared,
      services: plan.services.map(({ service }) => service.unit),
      settings: settingsOf(layout, details),
      settingsFile: credentialFiles(layout.airflowFolder).settings,
      checks: await Promise.all(checks.map((check) => withStartScript(check, plan))),
    }
  })
}

/** The probe gets a service's variables from systemd, so it says nothing about what a start script does with them. */
async function withStartScript(check: HostCheck, { services, layout }: JoinPlan): Promise<HostCheck> {
  const planned = services.find(({ service }) => service.unit === check.name)
  if (planned === undefined || check.state !== 'ok' || /^\S*\b(?:airflow|python[\d.]*)\s/.test(planned.service.command))
    return check
  const { service, env } = planned
  const names = [...(await otherBackendVariables(service, layout.airflowFolder))].flatMap(([name, value]) =>
    env.get(name) === value ? [] : name,
  )
  if (names.length === 0) return { ...check, message: `${check.message}, unless its start script changes the settings` }
  const message = `its start script sets ${names.join(', ')}, which overrides the new settings`
  return { ...check, state: 'problem', message, hint: 'remove that from the script before you restart Airflow' }
}

function isServer({ server }: JoinPlan, service: AirflowService): boolean {
  return server !== undefined && service.properties.includes(`User=${server.name}`)
}

/** Without a service, the check still runs through systemd. */
function startersOf(plan: JoinPlan): Starter[] {
  const own = plan.services.map(({ service, env }) => ({
    pythonPath: env.get('PYTHONPATH'),
    isServer: isServer(plan, service),
  }))
  return own.length === 0 ? [{ isServer: false }] : own
}

function installationOf(plan: JoinPlan, redeemed: Redeemed, { python }: JoinOptions): Installation {
  const { layout, account, server, services } = plan
  const { details } = redeemed
  const [starters, text] = [startersOf(plan), settingsOf(layout, details)]
  const connecting = services.map(({ service }, index) =>
    hostFile(dropInPath(service.unit), 0o644, dropIn(layout, starterFile(layout, starters, index), text)),
  )
  const settings = hostFile(credentialFiles(layout.airflowFolder).settings, 0o644, text)
  const isSame = [settings, ...connecting].every((file) => changeOf(file) === 'keep')
  const since = (isSame ? settingsSince(layout.loginFile) : undefined) ?? Date.now()
  const delivery = {
    ...forServices(layout, details, starters, server?.uid),
    uid: account.uid,
    launch: { since, python, file: starterFile(layout, starters, 0) },
    followed: { at: details.orderedAt, starters },
  }
  return withLogins(layout, redeemed, delivery, [account, server ?? []].flat(), connecting)
}

/** Asks systemd for the services again, so that the check sees which settings really win. */
async function targetsOf(plan: JoinPlan, { python }: JoinOptions): Promise<CheckTarget[]> {
  const { account, server, services: planned } = plan
  if (planned.length === 0) return [userTarget(account, starterFile(plan.layout, [], 0), python)]
  const targets: CheckTarget[] = []
  for (const service of [...(await servicesOf(account)), ...(server ? await servicesOf(server) : [])]) {
    const [env, { kwargs }] = [
      await environmentOf(service),
      credentialFiles(folderOf(plan.layout, isServer(plan, service))),
    ]
    if (env.get('AIRFLOW__SECRETS__BACKEND_KWARGS_CMD')?.includes(kwargs) !== true)
      throw new CommandError('install-failed', `another setting of ${service.unit} overrides the new ones`, {
        hint: `find it with \`systemctl cat ${service.unit}\`, remove it, and join with a new invitation`,
      })
    targets.push({ ...service, name: service.unit, python: python ?? pythonOf(account, service, env.get('PATH')) })
  }
  return targets
}
