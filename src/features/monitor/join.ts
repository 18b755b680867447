/** `plenum monitor join`: installs the maintenance service from an invitation, and watches its first jobs. */
import { sendRequest } from '../../base/system/http.ts'
import { existsSync } from 'node:fs'
import { CommandError, describeFailure, ProblemsError } from '../../base/findings/failure.ts'
import { fieldsIn, parseRecord } from '../../base/json/record.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { checkInvitation, type Invitation, redeemInvitation } from '../../core/hosts/invitation.ts'
import { inviteCommand } from '../../hub/access/host-roles.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { idOfAccount, isUnitActive, requireFreePort, trySystem } from '../../core/systemd/host.ts'
import { install } from '../../core/systemd/installation.ts'
import { readInstalledServer } from '../../core/systemd/installed-server.ts'
import { serviceFiles } from './job-inputs.ts'
import { isSettled, type MaintenanceState } from './maintenance.ts'
import { DELIVERY, type Delivery } from './model/delivery.ts'
import { placeOf, SERVICE_USER, serviceInstallation } from './service-installation.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface JoinedService extends MaintenanceState {
  readonly unit: string
  readonly unsealsServer: boolean
}

const START_MS = 120_000
const FIRST_JOBS_MS = 600_000

/** Returns the changes that `joinMaintenance` would make. Does not use the invitation up. @throws {CommandError | VaultError} */
export async function previewJoin(invitation: Invitation, signal: AbortSignal): Promise<string[]> {
  const { unit, home } = placeOf(invitation)
  await checkInvitation(invitation, signal)
  return [
    ...((await idOfAccount('passwd', SERVICE_USER)) === undefined ? [`create user ${SERVICE_USER}`] : []),
    `${existsSync(home) ? 'replace' : 'store'} plenum.yaml and the login of ${invitation.host} in ${home}`,
    'store any unseal shares and variables that the invitation has, and create the backup folder if it is missing',
    `${(await isUnitActive(unit)) ? 'restart' : 'enable and start'} ${unit}, with the roles ${invitation.roles.map(({ short }) => short).join(', ')}`,
  ]
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function joinMaintenance(
  invitation: Invitation,
  { observer, signal }: OperationOptions,
): Promise<JoinedService> {
  const { unit, hubFolder } = placeOf(invitation)
  const installed = readInstalledServer()
  const server =
    installed !== undefined && invitation.vault.addresses.includes(installed.address) ? installed : undefined
  const loginFile = serviceFiles(hubFolder).login
  const isNew = !existsSync(loginFile)
  const { login, details } = await redeemInvitation(invitation, signal, loginFile)
  const { delivery, started } = await orUsedUp(invitation, async () => {
    const { data } = DELIVERY.safeParse(details.reveal())
    if (data === undefined)
      throw new CommandError('invitation-invalid', 'the invitation needs another version of Plenum')
    const { host, port } = data.listen
    if (!(await isUnitActive(unit)))
      await requireFreePort(
        host,
        port,
        `stop an earlier ${plenum('monitor')}, or set \`maintenance.listen\` in plenum.yaml`,
      )
    await requireBackupFolder(data)
    // Once the service has started, it has ended the host's earlier login, so an earlier installation cannot be put back.
    const state = await install(serviceInstallation(login, data, server), async () => {
      if (!isNew) return undefined
      await requireBackupFolder(data)
      return awaitStart(unit, data, signal)
    })
    return { delivery: data, started: state ?? (await awaitStart(unit, data, signal)) }
  })
  if (delivery.shares !== undefined && server === undefined)
    warn(observer, "this host runs no node of the hub's Vault, so only restore tests use the unseal shares")
  const last = await waitUntil(
    { waitMs: FIRST_JOBS_MS, intervalMs: 500, signal },
    () => fetchState(delivery),
    (state) => state === undefined || isSettled(state),
  )
  const unsealsServer = delivery.shares !== undefined && server !== undefined
  return { unit, unsealsServer, ...(last ?? { ...started, role: 'failing', detail: 'the service stopped responding' }) }
}

async function orUsedUp<T>(invitation: Invitation, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (cause) {
    const again = `the invitation is used up: create a new one with \`${inviteCommand(invitation)}\``
    const { problems } = describeFailure(cause)
    throw new ProblemsError(
      problems.map((one) => ({ ...one, hint: [one.hint ?? [], again].flat().join('\n') })),
      cause,
    )
  }
}

/** A standby takes no backup, so nothing else would show that it cannot write there. */
async function requireBackupFolder({ backupFolder: folder }: Delivery): Promise<void> {
  if (folder === undefined || !existsSync(folder) || (await idOfAccount('passwd', SERVICE_USER)) === undefined) return
  if ((await trySystem('runuser', '-u', SERVICE_USER, '--', 'test', '-w', folder)).failure === undefined) return
  throw new CommandError('host-unfit', `user ${SERVICE_USER} cannot write to the backup folder ${folder}`, {
    hint: 'set `maintenance.backup.to` to a folder that does not exist yet, or give this user access',
  })
}

async function awaitStart(unit: string, delivery: Delivery, signal: AbortSignal): Promise<MaintenanceState> {
  const isUp = (state: MaintenanceState | undefined): boolean => state?.role === 'active' || state?.role === 'standby'
  const { state } = await waitUntil(
    { waitMs: START_MS, intervalMs: 500, signal },
    async () => ({ state: await fetchState(delivery), isActive: await isUnitActive(unit) }),
    (seen) => isUp(seen.state) || !seen.isActive,
  )
  if (state !== undefined && isUp(state)) return state
  throw new CommandError('install-failed', `${unit} did not start${state?.detail ? `: ${state.detail}` : ''}`, {
    hint: `see \`journalctl -u ${unit}\``,
  })
}

/** Returns undefined while the service does not listen. */
async function fetchState({ listen: { host, port } }: Delivery): Promise<MaintenanceState | undefined> {
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${port}/healthz`
  const text = await sendRequest(url, { signal: AbortSignal.timeout(30_000) }).then(
    ({ body }) => String(body),
    () => '',
  )
  const state = fieldsIn(parseRecord(text)?.['maintenance'])
  return 'role' in state ? (state as unknown as MaintenanceState) : undefined
}
