/**
 * `plenum credentials join --compose`: connects a clone's compose file to Vault.
 *
 * Invariant: root runs nothing of the clone, and opens its files only with the rights of its user. The timer writes
 * only the host's own folders, to which the clone has links.
 */
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { labelForContainers } from '../../../base/system/selinux.ts'
import { NOT_INVITED } from '../../../core/env-files/container-env.ts'
import { checkInvitation, type Invitation } from '../../../core/hosts/invitation.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { hostLinks, writeLinks } from '../../../core/runtime/compose-links.ts'
import { WRITER } from '../../../core/runtime/credential-files.ts'
import { realPath } from '../../../base/system/programs.ts'
import { isLoopback } from '../../../core/runtime/endpoint.ts'
import { warn } from '../../../core/runtime/observer.ts'
import { HUB_FILE, readHubFile } from '../../../core/runtime/open-hub.ts'
import { composeFolder, type JoinedHost, readServed, servedText } from '../../../core/runtime/served.ts'
import type { Question } from '../../../core/switch-over/ask-airflow.ts'
import { COMPARISON } from '../../../core/switch-over/require-same.ts'
import { requireSystemdHost, SYSTEM_PATH, unfit } from '../../../core/systemd/host.ts'
import { install, type SystemFile } from '../../../core/systemd/installation.ts'
import { writtenAt } from '../../../hub/index.ts'
import { type Account, asAccount, findAccount } from './account.ts'
import type { HostCheck } from './check.ts'
import { requireHostUnchanged } from './compare-host.ts'
import { readDelivery, SECRET_MODE } from './delivery.ts'
import { describeLogin, hostFile, joinWith, type Redeemed, withLogins } from './install.ts'
import type { Joined, JoinOptions } from './join.ts'
import { readAsProject } from './project-env.ts'
import { todayInClone } from './today.ts'
import { requireRunnerApart } from '../../../core/hosts/runner.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { type HostLayout, layoutOf } from '../../../core/hosts/layout.ts'
import { forCompose } from './arrange.ts'
import type { ComposeDetails } from '../../../core/hosts/order.ts'

export interface ComposePlan {
  readonly invitation: Invitation
  readonly account: Account
  readonly host: JoinedHost
  /** Whether containers may be running with another folder than the host's. */
  readonly wasInUse: boolean
  /** Whether the clone's containers may not read the hub yet. */
  readonly isFirst: boolean
  readonly changes: readonly string[]
}

/** Changes nothing, and leaves the invitation unused. @throws {CommandError | VaultError} */
export async function planComposeJoin(
  invitation: Invitation,
  clone: string,
  options: JoinOptions,
): Promise<ComposePlan> {
  await requireSystemdHost()
  requireRunnerApart('airflow')
  const { environment, roles, vault } = invitation
  const [layout, folder] = [layoutOf(invitation), realPath(clone)]
  const file = join(folder, HUB_FILE)
  if (!existsSync(file)) throw unfit(`${file} does not exist`, "pass --compose with the folder of the hub's clone")
  const user = options.user ?? String(statSync(folder).uid)
  const account = await findAccount(user)
  if (account === undefined)
    throw unfit(`there is no user ${JSON.stringify(user)}`, 'pass --user with the user who runs Compose')
  const [text, served] = asAccount(account, () => [readHubFile(file), readServed(composeFolder(folder))] as const)
  const [hub = ''] = invitation.hub.split('.')
  if (writtenAt(text, ['hub']) !== hub)
    throw unfit(`${file} is not the hub ${hub}`, "pass the folder of that hub's clone")
  if (writtenAt(text, ['airflow', 'compose']) !== true)
    throw unfit(
      `${file} lacks \`airflow.compose: true\``,
      `run ${plenum('adopt')} on a developer's machine, and pull the result`,
    )
  await checkInvitation(invitation, options.signal)
  const earlier = [
    ...(served === undefined || served.environment === environment ? [] : [`environment ${served.environment}`]),
    ...(existsSync(layout.loginFile) ? lostByJoin(layout, account, invitation) : []),
  ]
  if (earlier.length > 0 && options.overwrite !== true)
    throw unfit(
      `this would take away what is set up here: ${earlier.join(', ')}`,
      "to do that, pass --overwrite. To keep a project's role, invite the host with --project",
    )
  if (isLoopback(vault.addresses[0]))
    warn(
      options.observer,
      `containers cannot reach ${vault.addresses[0]} unless they use the host's network`,
      'set airflow_address in plenum.yaml, and invite the host again',
    )
  const { mounted, envFolder, writer } = layout
  const isFirst = served?.environment !== environment && !existsSync(layout.servedFile)
  const changes = [
    ...(isFirst ? [COMPARISON] : []),
    describeLogin(invitation, layout),
    `obtain the roles ${roles.map(({ short }) => short).join(', ')}`,
    `write Airflow's files to ${mounted}, and the services' env files to ${envFolder} for user ${account.name}`,
    `link both from ${composeFolder(folder)}`,
    ...earlier.map((one) => `take away ${one}`),
    `enable and start ${layout.unit}.timer`,
  ]
  const host = { hub, environment, folder, role: roles[0]?.short ?? '', mounted, envFolder, writer }
  return {
    invitation,
    account,
    host,
    isFirst,
    wasInUse: served !== undefined && (served.environment !== environment || !existsSync(layout.servedFile)),
    changes,
  }
}

function lostByJoin({ loginFile }: HostLayout, account: Account, { roles }: Invitation): string[] {
  const { uid, compose } = readDelivery(loginFile)
  const dropped = readHostLogin(loginFile).roles.filter(({ name }) => !roles.some((one) => one.name === name))
  return [
    ...(compose === undefined ? ["the credentials of Airflow's systemd services"] : []),
    ...(compose === undefined || uid === account.uid ? [] : [`the env files of user ID ${uid}`]),
    ...dropped.map(({ short }) => `role ${short}`),
  ]
}

/** @throws {CommandError | VaultError} */
export function joinCompose(
  plan: ComposePlan,
  options: JoinOptions,
): Promise<Pick<Joined, 'timer' | 'checks' | 'compared'>> {
  const { invitation, account, host } = plan
  const { mounted, envFolder } = host
  const layout = layoutOf(invitation)
  return joinWith(invitation, options, async (redeemed) => {
    const { compose } = redeemed.details
    if (compose === undefined)
      throw new CommandError('invitation-invalid', 'the invitation has no settings for Compose', {
        hint: 'create a new one with this version of Plenum, in a checkout that has `airflow.compose: true`',
      })
    const today = (question: Question) => todayInClone({ account, folder: host.folder }, question, options)
    const clone = `as ${account.name} in ${host.folder}`
    const compared = plan.isFirst ? await requireHostUnchanged(redeemed, { clone, today }, options) : undefined
    const { files, checks } = await envFilesOf(plan, redeemed, compose, options)
    files.push(hostFile(layout.servedFile, 0o644, servedText(host)))
    const joinedAt = plan.isFirst || plan.wasInUse ? Date.now() : undefined
    const followed = { at: redeemed.details.orderedAt, joinedAt, starters: [] }
    const delivery = { ...forCompose(layout, compose), uid: account.uid, followed }
    await install(withLogins(layout, redeemed, delivery, [], files), async () =>
      asAccount(account, () => writeLinks(host.folder, host.environment, hostLinks(host), host.writer)),
    )
    for (const name of readdirSync(envFolder))
      if (!files.some(({ path }) => path === join(envFolder, name))) rmSync(join(envFolder, name))
    await labelForContainers(mounted, { PATH: SYSTEM_PATH })
    rmSync(layout.serverFolder, { recursive: true, force: true })
    if (!redeemed.issued.has(WRITER)) for (const name of readdirSync(layout.writer)) rmSync(join(layout.writer, name))
    await labelForContainers(layout.writer, { PATH: SYSTEM_PATH })
    return { checks, compared }
  })
}

/** A project that was not invited gets a file without values, because Compose refuses to run without it. */
async function envFilesOf(
  { account, host }: ComposePlan,
  { login, issued }: Redeemed,
  { envs }: ComposeDetails,
  { observer, signal }: JoinOptions,
): Promise<{ files: SystemFile[]; checks: HostCheck[] }> {
  const files: SystemFile[] = []
  const checks: HostCheck[] = []
  for (const env of envs) {
    const { service: name, project } = env
    const credentials = issued.get(env.role)
    const content = credentials && (await readAsProject(login, credentials, env, signal))
    const text = content?.text ?? sensitive(NOT_INVITED)
    files.push({ path: join(host.envFolder, env.file), mode: SECRET_MODE, owner: account.name, text })
    if (content === undefined)
      warn(
        observer,
        `service ${name} gets no secrets of project ${project} on this host`,
        `if it runs here, run ${plenum(`credentials assign ${project} --host ${login.host}`)} as the operator`,
      )
    else if (content.problems.length > 0)
      checks.push({
        name,
        state: 'problem',
        message: content.problems.join('; '),
        hint: 'set the value: the timer then adds it',
      })
    else checks.push({ name, state: 'ok', message: `its env file has ${[...content.values.keys()].join(', ')}` })
  }
  return { files, checks }
}
