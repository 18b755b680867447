/** What every kind of `join` does: it redeems the invitation, stores the logins, and starts their timer. */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describeFailure } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { type Invitation, redeemInvitation } from '../../../core/hosts/invitation.ts'
import { type HostLogin, hostLoginText } from '../../../core/hosts/login-file.ts'
import { withLoginLock, renewalPeriodMs } from '../../../core/hosts/renew.ts'
import { issueRoleCredentials, withdrawRoleCredentials } from '../../../core/hosts/session.ts'
import { credentialFiles, type Credentials } from '../../../core/runtime/credential-files.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import { runSystem, trySystem } from '../../../core/systemd/host.ts'
import { type Installation, type SystemFile, unitFile } from '../../../core/systemd/installation.ts'
import type { HostCheck } from './check.ts'
import {
  type AirflowDetails,
  type Delivery,
  deliveryFile,
  deliveryText,
  parseDetails,
  placedFiles,
  withCredentials,
} from './delivery.ts'
import { purposeOfRole } from '../../../hub/access/host-roles.ts'
import { roleFolder } from './renew.ts'
import { type HostLayout, layoutOf } from '../../../core/hosts/layout.ts'
import { hostService, hostTimer, watchUnit } from './units.ts'
import type { Account } from './account.ts'

export interface Redeemed {
  readonly login: HostLogin
  readonly details: AirflowDetails
  /** By short role name. */
  readonly issued: ReadonlyMap<string, Credentials>
}

const WATCH_MS = 60_000

interface Checked {
  readonly checks: readonly HostCheck[]
}

/** If `work` fails, the new secret IDs are revoked. @throws {CommandError | VaultError} */
export async function joinWith<T extends Checked>(
  invitation: Invitation,
  options: OperationOptions,
  work: (redeemed: Redeemed) => Promise<T>,
): Promise<T & { readonly timer: string }> {
  const layout = layoutOf(invitation)
  const { loginFile, unit } = layout
  const run = () => withRedeemed(invitation, options, work)
  const timer = `${unit}.timer`
  const joined = { ...(await (existsSync(loginFile) ? withLoginLock(loginFile, options.signal, run) : run())), timer }
  // Not before: the first renewal ends the host's earlier login, which an undone installation would still need.
  const timers = [timer, ...(invitation.purpose === 'ci' ? [] : [`${watchUnit(layout)}.timer`])]
  await runSystem('systemctl', 'enable', ...timers)
  await runSystem('systemctl', 'restart', ...timers)
  if ((await trySystem('systemctl', 'start', `${unit}.service`)).failure === undefined) return joined
  const hint = `see \`journalctl -u ${unit}\`. The timer tries again; if the login expires first, invite the host again`
  const failed: HostCheck = { name: timer, state: 'problem', message: 'the first renewal failed', hint }
  return { ...joined, checks: [...joined.checks, failed] }
}

async function withRedeemed<T>(
  invitation: Invitation,
  { observer, signal }: OperationOptions,
  work: (redeemed: Redeemed) => Promise<T>,
): Promise<T> {
  const { loginFile, stateFolder } = layoutOf(invitation)
  const { login, details: sent } = await redeemInvitation(invitation, signal, loginFile)
  const details = parseDetails(sent.reveal())
  const issued = new Map<string, Credentials>()
  try {
    for (const role of login.roles) issued.set(role.short, await issueRoleCredentials(login, role, signal))
    const result = await work({ login, details, issued })
    for (const name of readdirSync(stateFolder))
      if (purposeOfRole(name) === login.purpose && !issued.has(name))
        rmSync(join(stateFolder, name), { recursive: true })
    return result
  } catch (error) {
    await withdrawRoleCredentials(login, issued).catch((cause: unknown) =>
      warn(
        observer,
        `an unused secret ID is still valid: ${describeFailure(cause).problems[0]?.message}`,
        'the next invitation of this host revokes it',
      ),
    )
    throw error
  }
}

/** As `Sensitive`, so that the installer saves no copy of a file that it replaces. */
export function hostFile(path: string, mode: number, text: string): SystemFile {
  return { path, mode, text: sensitive(text) }
}

/** Returns the delivery's files, the logins and the timers. Anybody may enter the folders of `more`. */
export function withLogins(
  layout: HostLayout,
  { login, issued }: Redeemed,
  delivery: Delivery,
  accounts: readonly Account[],
  more: readonly SystemFile[] = [],
): Installation {
  const delivered = placedFiles(delivery).flatMap(({ path, text, role, uid, mode }): SystemFile | [] => {
    const credentials = role === undefined ? undefined : issued.get(role)
    if (text === null || (role !== undefined && credentials === undefined)) return []
    const owner = accounts.find((one) => one.uid === uid)?.name
    return { path, mode, owner, text: credentials ? withCredentials(text, credentials) : sensitive(text) }
  })
  const open = [...delivered, ...more]
  const periodMs = renewalPeriodMs(login.lifetimeMs)
  const { airflowFolder, stateFolder, loginFile, unit } = layout
  const secret = [...issued].flatMap(([short, { roleId, secretId }]) => {
    const files = credentialFiles(roleFolder(loginFile, short))
    return [hostFile(files.roleId, 0o600, roleId), hostFile(files.secretId, 0o600, secretId.reveal())]
  })
  const foldersOf = (first: string, files: readonly SystemFile[], mode: number) =>
    [...new Set([first, ...files.map(({ path }) => dirname(path))])].map((path) => ({ path, mode }))
  return {
    folders: [
      ...foldersOf(stateFolder, secret, 0o700),
      ...foldersOf(airflowFolder, open, 0o755),
      ...[delivery.writer?.folder ?? [], delivery.compose?.envFolder ?? []]
        .flat()
        .map((path) => ({ path, mode: 0o755 })),
    ],
    files: [
      ...secret,
      hostFile(deliveryFile(loginFile), 0o600, deliveryText(delivery)),
      { path: loginFile, mode: 0o600, text: hostLoginText(login) },
      ...open,
      unitFile(`${unit}.service`, hostService(layout, 'renew')),
      unitFile(`${unit}.timer`, hostTimer('renew', periodMs)),
      ...(delivery.followed === undefined
        ? []
        : [
            unitFile(`${watchUnit(layout)}.service`, hostService(layout, 'watch')),
            unitFile(`${watchUnit(layout)}.timer`, hostTimer('watch', Math.min(periodMs, WATCH_MS))),
          ]),
    ],
    units: [],
  }
}

export function describeLogin({ host, vault }: Invitation, { loginFile, stateFolder }: HostLayout): string {
  const verb = existsSync(loginFile) ? 'replace' : 'store'
  return `${verb} the login of host ${host} at ${vault.addresses[0]} in ${stateFolder}, for root only`
}
