/** `plenum credentials renew --host-login`, which the timer of a joined host runs. */
import { resolve } from 'node:path'
import { describeFailure, usageError } from '../../../base/findings/failure.ts'
import { abridged } from '../../../base/text/plural.ts'
import { isoOrNull, isoSecond } from '../../../base/text/time.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { findUnconnected, refreshHostEnvs, renewAirflowHost } from '../host/renew.ts'
import { reportLookups } from '../host/report.ts'
import type { RenewFlags } from './options.ts'
import { purposeOfRole } from '../../../hub/access/host-roles.ts'
import { withSelection } from '../../../base/system/selection.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { findNewOrder, takeFiles, takeRoles } from '../host/follow.ts'
import { markRun, watchHost } from '../host/watch.ts'

export async function renewOnHost(
  loginFile: string,
  { due, olderThan, dryRun, schedule, watch }: RenewFlags,
  screen: Screen,
  roles: readonly string[],
): Promise<number> {
  if (roles.length > 0 || (due ?? olderThan ?? dryRun ?? schedule) !== undefined)
    throw usageError(
      '--host-login cannot be combined with a role, --due, --older-than, --dry-run or --schedule',
      'to replace the secret IDs of a host now, invite it again',
    )
  if (watch === true) return interruptible((signal) => watchHost(resolve(loginFile), signal)).then(() => 0)
  markRun(resolve(loginFile))
  // The renewal must not depend on this check.
  const unconnected = await findUnconnected(resolve(loginFile)).catch((error: unknown) => {
    screen.warn(`could not check Airflow's services: ${describeFailure(error).problems[0]?.message}`)
    return undefined
  })
  for (const unit of unconnected ?? [])
    screen.warn(
      `Vault's settings are missing or overridden in ${unit}`,
      'check its start script, or invite this host again',
    )
  return withSelection({ environment: readHostLogin(resolve(loginFile)).environment }, () =>
    interruptible((signal) => renewAndReport(resolve(loginFile), { signal, unconnected }, screen)),
  )
}

async function renewAndReport(
  loginFile: string,
  how: { readonly signal: AbortSignal; readonly unconnected: readonly string[] | undefined },
  screen: Screen,
): Promise<number> {
  // The renewal and the report must not depend on the order.
  const failures: unknown[] = []
  const later = (error: unknown): undefined => void failures.push(error)
  const order = await findNewOrder(loginFile, how.signal).catch(later)
  if (order !== undefined) await takeRoles(loginFile, order, how.signal).catch(later)
  const renewed = await renewAirflowHost(loginFile, how)
  if (order !== undefined && failures.length === 0 && (await takeFiles(loginFile, order, how.signal).catch(later)))
    screen.say("took Airflow's new files: restart Airflow to use them")
  const { expiresAt, issued, denied } = renewed
  for (const role of issued) screen.say(`issued a new secret ID for role ${role}`)
  for (const { error } of denied) screen.fail(error.message, error.hint, error.code)
  const { updated, problems, texts } = await refreshHostEnvs(loginFile, renewed, how.signal)
  for (const service of updated) screen.say(`updated the env file of ${service}: \`docker compose up -d\` applies it`)
  for (const problem of problems) screen.fail(problem, undefined, 'service-env')

  const reloadedAt = Date.now()
  const report = await reportLookups(loginFile, renewed, texts, how.signal)
  if (report?.findings.length === 0) screen.say("Airflow's lookups succeeded")
  for (const { message, hint, subjects } of report?.findings ?? [])
    screen.warn(subjects === undefined ? message : `${message} (${abridged(subjects, 3)})`, hint)
  const mayRetire = renewed.waiting.length > 0 && report?.reloads === true && how.unconnected?.length === 0
  const last = mayRetire ? await renewAirflowHost(loginFile, { ...how, reloadedAt }) : renewed
  const [retired, waiting] = [[...new Set([...renewed.retired, ...last.retired])], last.waiting]
  for (const role of retired) screen.say(`revoked the old secret ID of role ${role}`)
  for (const role of waiting.filter((one) => purposeOfRole(one) !== 'ci'))
    screen.say(`the old secret ID of role ${role} stays valid until Airflow has restarted`)
  if (expiresAt !== undefined) screen.say(`this host's login is valid until ${isoSecond(expiresAt)}`)
  screen.document({
    ...renewed,
    retired,
    waiting,
    expiresAt: isoOrNull(expiresAt),
    denied: denied.map(({ role }) => role),
  })
  if (failures.length > 0) throw failures[0]
  return denied.length + problems.length === 0 ? 0 : 1
}
