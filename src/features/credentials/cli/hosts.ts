/** `plenum credentials invite`, `assign` and `join`. */
import { resolve } from 'node:path'
import { shellQuote } from '../../../airflow/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { isoOrNull, isoSecond } from '../../../base/text/time.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { readInvitation } from '../../../terminal/invitation.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { earlierJoin } from '../host/earlier-join.ts'
import { inviteAirflowHost, previewAirflowInvitation } from '../host/invite.ts'
import { type Joined, joinHost, type JoinOptions, planJoin } from '../host/join.ts'
import { type InviteFlags, type JoinFlags, type AssignFlags } from './options.ts'
import { type ComposePlan, joinCompose, planComposeJoin } from '../host/join-compose.ts'
import { joinRunner, planRunnerJoin } from '../host/join-runner.ts'
import { purposeOfRole } from '../../../hub/access/host-roles.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { withSelection } from '../../../base/system/selection.ts'
import type { Invitation } from '../../../core/hosts/invitation.ts'
import { assignProject } from '../host/assign.ts'

export async function invite(options: InviteFlags, screen: Screen, name: string | undefined): Promise<number> {
  const { host, lifetime: lifetimeMs } = options
  if (host === undefined) throw usageError('missing --host <name>', 'for example, --host airflow.example.com')
  const hub = openHub(options, screen, 'unchecked')
  const how = { host, role: name, projects: options.project, lifetimeMs, observer: screen }
  if (options.dryRun === true)
    return concludeDryRun(screen, await interruptible((signal) => previewAirflowInvitation(hub, { ...how, signal })))
  const { token, expiresAt, role } = await interruptible((signal) => inviteAirflowHost(hub, { ...how, signal }))
  screen.print(token.reveal())
  screen.say(`invited ${host} for role ${role}: the invitation works once, until ${isoSecond(expiresAt)}`)
  const flag =
    purposeOfRole(role) === 'ci' ? ' --user USER' : hub.hub.airflow.compose === true ? ' --compose CLONE' : ''
  if (screen.io.stdout.isTTY === true)
    screen.say(`run \`plenum credentials join${flag}\` on that host as root, and paste it`)
  screen.document({ host, role, invitation: token.reveal(), expiresAt: isoOrNull(expiresAt) })
  return 0
}

export async function assign(options: AssignFlags, screen: Screen, project: string): Promise<number> {
  const { host, dryRun: isDryRun = false } = options
  const hub = openHub(options, screen, 'unchecked')
  const isNew = await interruptible((signal) =>
    assignProject(hub, { host, project, isDryRun, observer: screen, signal }),
  )
  if (isDryRun) return concludeDryRun(screen, isNew ? [`let ${host} obtain the login of project ${project}`] : [])
  screen.say(
    isNew
      ? `within a minute, ${host} has the env files of project ${project}: then run \`docker compose up -d\` there`
      : `${host} already has project ${project}`,
  )
  screen.document({ host, project, isNew })
  return 0
}

export async function join(given: JoinFlags, screen: Screen): Promise<number> {
  const invitation = await readInvitation('airflow', screen)
  return withSelection({ environment: invitation.environment }, () => joinWith(invitation, given, screen))
}

async function joinWith(invitation: Invitation, given: JoinFlags, screen: Screen): Promise<number> {
  const isPlain = (given.compose ?? given.user ?? given.python ?? given.overwrite) === undefined
  const options = isPlain ? { ...earlierJoin(invitation), ...given } : given
  const python = options.python === undefined ? undefined : resolve(options.python)
  const how = {
    user: options.user,
    apiUser: options.apiUser,
    python,
    overwrite: options.overwrite,
    acceptVault: options.acceptVault,
    observer: screen,
  }
  if (invitation.purpose === 'ci' && (options.compose ?? options.apiUser ?? python) !== undefined)
    throw usageError('--compose, --api-user and --python do not apply to a CI runner', 'pass only --user')
  if (options.compose !== undefined && options.apiUser !== undefined)
    throw usageError('--api-user does not apply to a host that has joined with --compose')
  const plan = await interruptible(async (signal) =>
    options.compose === undefined
      ? (invitation.purpose === 'ci' ? planRunnerJoin : planJoin)(invitation, { ...how, signal })
      : planComposeJoin(invitation, resolve(options.compose), { ...how, signal }),
  )
  if (options.dryRun === true) return concludeDryRun(screen, plan.changes)
  for (const change of plan.changes) screen.say(change)
  if (!(await confirmOrFail(`connect this host to ${invitation.hub} (${invitation.environment})`, options, screen))) {
    screen.say('nothing was changed')
    return 1
  }
  if ('host' in plan) return joinClone(plan, how, screen)
  if (plan.services !== undefined)
    return printJoined(await interruptible((signal) => joinHost(plan, { ...how, signal })), screen)
  const joined = await interruptible((signal) => joinRunner(plan, { ...how, signal }))
  printChecks(joined.checks, screen)
  screen.print(
    `user ${plan.account.name} can now run ${plenum('ci apply --approle')} without PLENUM_ROLE_ID and PLENUM_SECRET_ID`,
  )
  screen.document(joined)
  return joined.checks.length === 0 ? 0 : 1
}

async function joinClone(plan: ComposePlan, how: Omit<JoinOptions, 'signal'>, screen: Screen): Promise<number> {
  const { timer, checks, compared } = await interruptible((signal) => joinCompose(plan, { ...how, signal }))
  const { folder, environment } = plan.host
  if (compared !== undefined) screen.say(compared)
  printChecks(checks, screen)
  if (checks.every(({ name }) => name !== timer)) screen.say(`${timer} keeps the credentials and env files current`)
  const command = `docker compose up -d${plan.wasInUse ? ' --force-recreate' : ''}`
  screen.print(`the compose file now reads ${environment}: as ${plan.account.name}, run \`${command}\``)
  screen.say(
    `no container was checked yet: a minute after they start, ${plenum('status', environment)} has their lookups`,
  )
  screen.document({ folder, environment, timer, checks })
  return checks.some(({ state }) => state === 'problem') ? 1 : 0
}

function printChecks(checks: Joined['checks'], screen: Screen): void {
  for (const { name, state, message, hint } of checks)
    if (state === 'ok') screen.print(`${name}: ${message}`)
    else if (state === 'problem') screen.fail(`${name}: ${message}`, hint, 'install-failed')
    else screen.warn(`${name} was not checked: ${message}`, hint)
}

function printJoined(joined: Joined, screen: Screen): number {
  const { services, settings, timer, checks, compared } = joined
  if (compared !== undefined) screen.say(compared)
  printChecks(checks, screen)
  if (compared === undefined && checks.some(({ state }) => state === 'ok'))
    screen.say(`the check used a new process, and did not compare values: ${plenum('verify')} does`)
  if (checks.every(({ name }) => name !== timer)) screen.say(`${timer} keeps the credentials fresh`)
  screen.print(
    services.length > 0
      ? `restart Airflow to use the new settings: systemctl restart ${services.map(shellQuote).join(' ')}`
      : `no systemd service runs as Airflow's user, so set these variables for Airflow and restart it:\n${settings.replaceAll(/^#.*\n/gm, '').trimEnd()}`,
  )
  screen.document(joined)
  return checks.some(({ state }) => state === 'problem') ? 1 : 0
}
