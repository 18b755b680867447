/**
 * Destroys the old secret IDs that this machine has replaced with new ones.
 *
 * An old secret ID is kept until all credential files contain a working replacement. Plenum also needs evidence that
 * the clients have restarted, or else the user's confirmation. Secret IDs that were issued on another machine are never
 * destroyed.
 */
import { statSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { SERVICE_TITLES } from '../../airflow/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { AUTH_MOUNT, isReader, shortRoleName, TIMER } from '../../hub/index.ts'
import { destroySecretId, listSecretIds, type SecretIdInfo, type VaultClient } from '../../vault/index.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { describeIssuer, issuerIn } from '../../core/credentials/issuer.ts'
import { servicesOf, warnOfManagedChanges } from '../../core/credentials/managed-files.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type AccessChanged, type AccessOptions, executeAccessSteps } from '../../core/runtime/steps.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { auditLogGap, processGap } from './evidence.ts'
import {
  selectHoldings,
  type CredentialOptions,
  type Holding,
  readHoldings,
  unlessRoleGone,
} from '../../core/credentials/holdings.ts'
import { lockoutRisk } from '../../core/credentials/locked-roles.ts'
import { airflowProcesses } from './processes.ts'
import { changeRecord, readRecord } from '../../core/runtime/issue-record.ts'
import { describeLastUse, readUses, type Uses } from '../../core/credentials/uses.ts'
import { isoMinute } from '../../base/text/time.ts'
import { undeliveredFiles } from './undelivered.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface EvidenceOptions extends CredentialOptions, PreviewOptions {
  /** The PIDs to search for Airflow processes. Default: all processes on this machine. */
  readonly pids?: readonly number[] | undefined
}

export interface Retirement {
  /** The roles whose replaced secret ID was destroyed. */
  readonly retired: string[]
  /** The roles whose old secret ID still works. `why` explains why the secret ID was kept. */
  readonly waiting: { readonly role: string; readonly why: string }[]
}

/**
 * Destroys each old secret ID if the running processes and the audit logs show that it is no longer used. In
 * `holdings`, pass only roles whose current secret ID works and was issued before this run.
 */
export async function retireOnEvidence(
  hub: OpenHub,
  client: VaultClient,
  holdings: readonly Holding[],
  options: EvidenceOptions,
): Promise<Retirement> {
  const { pids, preview } = options
  const result: Retirement = { retired: [], waiting: [] }
  let uses: Uses | undefined
  const reasonToKeep = async ({ name: role, declared, files, info: current }: Holding, old: SecretIdInfo) => {
    if (current === undefined || declared === undefined || !isReader(declared.purpose))
      return 'Plenum has no way to check which clients still use the old secret ID'
    if (hub.target.agent?.ports[shortRoleName(declared)] !== undefined)
      return 'some agents may not have the new secret ID yet'
    const [service] = servicesOf(files)
    if (service !== undefined) return `${SERVICE_TITLES[service]} may not have the new secret ID yet`
    const reason = processGap(airflowProcesses(pids), files.folder, statSync(files.kwargs).mtimeMs)
    if (reason !== undefined) return reason
    uses ??= await readUses(hub, options)
    const here = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
    return auditLogGap(uses, { role, old, current }, here)
  }
  for (const holding of holdings.filter(hasOtherReaders)) {
    const { role } = holding.credential
    const replaced = await unlessDenied(() => replacedOf(client, holding, options))
    if (replaced === 'hidden') {
      result.waiting.push({ role, why: 'this token is not allowed to revoke the old secret ID' })
      continue
    }
    const reasons = new Set<string | undefined>()
    for (const old of replaced) {
      const reason = await reasonToKeep(holding, old)
      reasons.add(reason)
      if (reason !== undefined) continue
      if (preview === undefined) await destroy(hub, client, [{ holding, old }], options)
      else preview(`permanently revoke the old secret ID of role ${role} (issued ${isoMinute(old.createdAt)})`)
    }
    for (const why of reasons)
      if (why === undefined) result.retired.push(role)
      else result.waiting.push({ role, why })
  }
  return result
}

/**
 * Checks whether programs other than Plenum use the credential. Only Plenum uses the `operator` role and the renewal
 * job's role. Their old secret IDs expire automatically, so the user needs no reminder to revoke them.
 */
export function hasOtherReaders({ declared, credential }: Holding): boolean {
  return declared?.purpose.kind !== 'operator' && credential.role !== TIMER.renew
}

/** Destroys the replaced secret IDs of `roles` (short names) after confirmation. @throws {CommandError | VaultError} */
export function retireCredentials(
  hub: OpenHub,
  roles: readonly string[],
  options: CredentialOptions & PreviewOptions & Pick<AccessOptions, 'approve'>,
): Promise<AccessChanged> {
  const { observer, signal } = options
  return withVault({
    hub,
    observer,
    signal,
    readOnly: options.preview !== undefined,
    async work(endpoint, client) {
      const says: string[] = []
      const retiring: Replaced[] = []
      let uses: Uses | undefined
      const holdings = selectHoldings(await readHoldings(hub, endpoint, client, options), roles)
      for (const holding of holdings) {
        const { role } = holding.credential
        for (const old of await replacedOf(client, holding, options)) {
          if (holding.info === undefined || undeliveredFiles(hub, endpoint, holding).length > 0)
            throw new CommandError(
              'credentials-ending',
              `the credential files of role ${role} do not contain a new, working secret ID`,
              {
                hint: `run ${plenum('credentials renew')} first, and restart the clients that read those files`,
              },
            )
          uses ??= await readUses(hub, options)
          const used = describeLastUse(uses, holding.name, old)
          retiring.push({ holding, old })
          says.push(
            `permanently revoke the old secret ID of role ${role} (issued ${isoMinute(old.createdAt)}, ${used})`,
            '  clients that still use the old secret ID will fail to log in until they load the new one',
            ...servicesOf(holding.files).map(
              (service) =>
                `  ${SERVICE_TITLES[service]} uses the old secret ID until you load the new settings: a restart is not enough`,
            ),
          )
        }
      }
      const risk = await lockoutRisk(
        { endpoint, client, signal },
        retiring.map(({ holding }) => holding.name),
      )
      if (options.preview === undefined) says.push(...risk)
      else for (const line of risk) warn(observer, line.trim())
      warnOfManagedChanges(hub, observer)
      const take = () => destroy(hub, client, retiring, options)
      const done = await executeAccessSteps({ hub: hub.hub, client, observer, signal }, [{ says, take }], options)
      if (done.outcome !== 'declined') for (const holding of holdings) await warnOfOthers(client, holding, options)
      return done
    },
  })
}

/**
 * Warns if the role has other secret IDs that still work. For example, they may belong to other machines or come from a
 * restored backup.
 */
async function warnOfOthers(
  client: VaultClient,
  { name, info, credential: { role } }: Holding,
  { observer, signal }: CredentialOptions,
): Promise<void> {
  const all = await unlessDenied(() => listSecretIds(client, AUTH_MOUNT, name, signal).catch(unlessRoleGone))
  if (all === 'hidden')
    return warn(
      observer,
      `role ${role} may have other secret IDs, but this token is not allowed to list them`,
      'use a token with the `operator` role to list all secret IDs',
      'credentials-remaining',
    )
  for (const { accessor, createdAt, metadata } of all ?? [])
    if (accessor !== info?.accessor)
      warn(
        observer,
        `another secret ID of role ${role} still works, issued ${isoMinute(createdAt)} by ${describeIssuer(issuerIn(metadata))}`,
        `if it is no longer needed, run ${plenum(`credentials retire --accessor ${accessor}`)}`,
        'credentials-remaining',
      )
}

/**
 * Returns the old secret IDs that this machine has replaced but that still work. Secret IDs that no longer work are
 * removed from the machine's list.
 */
async function replacedOf(
  client: VaultClient,
  holding: Holding,
  { signal, preview }: EvidenceOptions,
): Promise<SecretIdInfo[]> {
  const { name, files, info } = holding
  // Exclude the current secret ID. An interrupted renewal may have recorded it as replaced.
  const recorded = readRecord(files).replaced.filter(({ accessor }) => accessor !== info?.accessor)
  if (recorded.length === 0) return []
  const alive = await listSecretIds(client, AUTH_MOUNT, name, signal)
  return recorded.flatMap(({ accessor }) => {
    const found = alive.find((one) => one.accessor === accessor)
    if (found === undefined && preview === undefined) forget(holding, accessor)
    return found ?? []
  })
}

interface Replaced {
  readonly holding: Holding
  readonly old: SecretIdInfo
}

async function destroy(
  hub: OpenHub,
  client: VaultClient,
  replaced: readonly Replaced[],
  { observer, signal }: CredentialOptions,
): Promise<void> {
  // Log the revocation first, in case this run is interrupted. A retry cannot find a destroyed secret ID, so the
  // revocation would never be logged.
  await logRevocation(
    hub,
    { client, observer },
    ...replaced.map(({ holding, old }) => ({
      kind: 'retired-secret-id' as const,
      name: holding.name,
      accessor: old.accessor,
    })),
  )
  for (const { holding, old } of replaced) {
    await destroySecretId(client, AUTH_MOUNT, holding.name, old.accessor, signal)
    forget(holding, old.accessor)
  }
}

function forget({ files }: Holding, accessor: string): void {
  changeRecord(files, ({ replaced }) => ({ replaced: replaced.filter((one) => one.accessor !== accessor) }))
}
