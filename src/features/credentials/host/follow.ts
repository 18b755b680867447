/**
 * Takes the roles and the files that the operator has ordered for this host.
 *
 * Invariants: the order names neither a folder nor a command. The record of the delivery changes last, so the next run
 * puts the earlier files back after an interruption.
 */
import { rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import { writeDurably } from '../../../base/system/private-files.ts'
import { layoutOf } from '../../../core/hosts/layout.ts'
import { type HostLogin, hostLoginText, readHostLogin } from '../../../core/hosts/login-file.ts'
import { digestOfFiles, type HostFiles, type HostOrder, hostOrder, orderedFiles } from '../../../core/hosts/order.ts'
import { withLoginLock } from '../../../core/hosts/renew.ts'
import { asHost } from '../../../core/hosts/session.ts'
import { runProbe } from '../../../core/probe/run.ts'
import { readRecord, type VaultRecord } from '../../../core/records/vault-record.ts'
import { WRITER } from '../../../core/runtime/credential-files.ts'
import { forCompose, forServices, settingsOf } from './arrange.ts'
import { faultOf, LOGIN_TEST } from './check.ts'
import { deliver, type Delivery, deliveryFile, deliveryText, placedFiles, readDelivery } from './delivery.ts'
import { heldOnHost, roleFolder } from './renew.ts'
import { unsetVariables } from './units.ts'
import { findHostWorkloads } from './workloads.ts'

function readAsHost<T>(loginFile: string, record: (host: string) => VaultRecord<T>, signal: AbortSignal): Promise<T> {
  const login = readHostLogin(loginFile)
  const hub = { name: login.hub, vault: { mount: login.mount } }
  return asHost(
    login,
    { signal, refusalFolder: dirname(loginFile) },
    async ({ client }) => (await readRecord(record(login.host), { client, hub, signal })).content,
  )
}

/** Returns an order that this host has neither taken nor refused. @throws {CommandError | VaultError} */
export function findNewOrder(loginFile: string, signal: AbortSignal): Promise<HostOrder | undefined> {
  return withLoginLock(loginFile, signal, async () => {
    const { followed } = readDelivery(loginFile)
    const order = followed && (await readAsHost(loginFile, hostOrder, signal))
    if (followed === undefined || order === undefined) return undefined
    const { vault, roles } = readHostLogin(loginFile)
    // An order for another address, CA or role of Airflow belongs to an invitation that is still to be redeemed.
    const isForThis = JSON.stringify([order.vault, order.roles[0]]) === JSON.stringify([vault, roles[0]])
    return isForThis && order.at > Math.max(followed.at, followed.refused?.at ?? 0) ? order : undefined
  })
}

/** Makes the next renewal obtain the order's roles, and forgets those that the order lacks. @throws {CommandError} */
export function takeRoles(loginFile: string, order: HostOrder, signal: AbortSignal): Promise<void> {
  return withLoginLock(loginFile, signal, async () => {
    const [login, { compose, server }] = [readHostLogin(loginFile), readDelivery(loginFile)]
    // Without a folder that only the API server reads, DAG code would get the writing login.
    const roles = order.roles.filter(({ short }) => short !== WRITER || (compose ?? server) !== undefined)
    const isKept = ({ role }: { readonly role: string }): boolean => roles.some(({ name }) => name === role)
    const [tracked, inherited] = [login.tracked.filter(isKept), login.inherited.filter(isKept)]
    writeDurably(loginFile, hostLoginText({ ...login, roles, lookups: order.lookups, tracked, inherited }).reveal())
    for (const { name, short } of login.roles)
      if (!isKept({ role: name })) rmSync(roleFolder(loginFile, short), { recursive: true, force: true })
  })
}

/** Returns whether a file has changed. The earlier files stay if Airflow cannot start with the new ones. @throws {CommandError | VaultError} */
export function takeFiles(loginFile: string, order: HostOrder, signal: AbortSignal): Promise<boolean> {
  return withLoginLock(loginFile, signal, async () => {
    const [login, earlier] = [readHostLogin(loginFile), readDelivery(loginFile)]
    const { followed } = earlier
    const files = await readAsHost(loginFile, orderedFiles, signal)
    // The operator is writing a newer order, or the host has joined again meanwhile.
    if (followed === undefined || followed.at >= order.at || !files || digestOfFiles(files) !== order.digest)
      return false
    const refuse = (why: string): false => {
      writeDurably(
        deliveryFile(loginFile),
        deliveryText({ ...earlier, followed: { ...followed, refused: { at: order.at, why } } }),
      )
      return false
    }
    const next = arranged(login, earlier, files)
    if (next === undefined) return refuse('they need a new invitation')
    const heldBy = heldOnHost(loginFile)
    const isChanged = !isDeepStrictEqual(placedFiles(next), placedFiles(earlier))
    deliver(next, heldBy, earlier)
    const fault = isChanged ? await trialFault(login, next, signal) : undefined
    if (fault !== undefined) {
      deliver(earlier, heldBy, next)
      // If the earlier files fail too, the cause lies elsewhere, and the next run tries again.
      return (await trialFault(login, earlier, signal)) === undefined && refuse(fault)
    }
    const { envFolder = '', envs = [] } = earlier.compose ?? {}
    for (const { file } of envs)
      if (!next.compose?.envs.some((one) => one.file === file)) rmSync(join(envFolder, file), { force: true })
    const changedAt = isChanged ? Date.now() : followed.changedAt
    const taken = { ...followed, at: order.at, changedAt, refused: undefined }
    writeDurably(deliveryFile(loginFile), deliveryText({ ...next, followed: taken }))
    return isChanged
  })
}

/** Returns undefined if the files need more than the timer may write: the clone's links, or the services' units. Pure. */
function arranged(login: HostLogin, earlier: Delivery, files: HostFiles): Delivery | undefined {
  const layout = layoutOf(login)
  if (earlier.compose !== undefined) return files.compose && { ...earlier, ...forCompose(layout, files.compose) }
  if (unsetVariables(settingsOf(layout, files)) !== unsetVariables(settingsOf(layout, earlier))) return undefined
  return { ...earlier, ...forServices(layout, files, earlier.followed?.starters ?? [], earlier.server?.uid) }
}

/** Starts a new process of Airflow wherever one runs. Stops at the first fault, so that it fails one login at most. */
async function trialFault(login: HostLogin, delivery: Delivery, signal: AbortSignal): Promise<string | undefined> {
  const launch = delivery.launch && { ...delivery.launch, since: 0 }
  const { workloads, obstacles, startedAt = 0 } = await findHostWorkloads(login, { ...delivery, launch }, signal)
  if (workloads.length === 0) return startedAt === Infinity ? undefined : obstacles[0]?.message
  for (const workload of workloads) {
    const fault = faultOf(await runProbe(workload, { key: fingerprintKey(), lookups: [LOGIN_TEST] }, { signal }))
    if (fault !== undefined) return `a trial start failed in ${workload.name}: ${fault.message}`
  }
  return undefined
}
