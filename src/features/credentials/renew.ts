/**
 * Renews this machine's credentials if they are no longer valid or expire soon. Clients are not interrupted, because an
 * old secret ID keeps working until it is retired or expires. If Vault denies one renewal, the others still go ahead.
 */
import { unlessDenied } from '../../core/apply/index.ts'
import { accessOf, isReader, shortRoleName, TIMER } from '../../hub/index.ts'
import { lookupSelf, VaultError } from '../../vault/index.ts'
import { warnOfManagedChanges } from '../../core/credentials/managed-files.ts'
import { servesPage } from '../../core/credentials/airflow-files.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import { issueOne, canKeepSecretId, issuerId } from '../../core/credentials/credentials.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { isRoleRevoked } from '../../core/credentials/revocation-guards.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { selectHoldings, type Holding, readHoldings } from '../../core/credentials/holdings.ts'
import { changeRecord } from '../../core/runtime/issue-record.ts'
import { type EvidenceOptions, hasOtherReaders, type Retirement, retireOnEvidence } from './retire.ts'
import { pendingProblem, readPending } from '../../core/credentials/pending-revocations.ts'
import { writeClientFiles } from '../../core/credentials/client-file.ts'
import { prepareRunFolder } from '../../core/runtime/run-folder.ts'
import { isPluginRole, undeliveredFiles } from './undelivered.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface RenewCredentialsOptions extends EvidenceOptions {
  /**
   * Renew only these roles, by short name. If neither `due` nor `olderThan` is set, these roles are renewed
   * immediately.
   */
  readonly roles?: readonly string[] | undefined
  /** Also replace secret IDs that expire within this many milliseconds. */
  readonly due?: number | undefined
  /** Also replace secret IDs that are older than this many milliseconds. */
  readonly olderThan?: number | undefined
}

/** The result of a renewal, as lists of short role names. */
export interface RenewedCredentials extends Retirement {
  readonly issued: readonly string[]
  readonly kept: readonly string[]
  /**
   * The roles that could not be renewed, because the role is revoked or the token lacks permission. Plenum has already
   * reported a warning with the fix for each role.
   */
  readonly denied: readonly string[]
}

const asOperator = (): string => `use a token with the \`operator\` role, or run ${plenum('login --admin')} first`

function manualRenewalHint({ target, run, environment }: OpenHub): string {
  if (target.kind === 'embedded') return `run ${plenum('down')}, then ${plenum('up')} to issue new credentials`
  if (target.kind === 'service') return `unset VAULT_TOKEN, run ${plenum('logout')}, then run ${plenum('up')}`
  return readCredentials(run.credentials(environment, TIMER.renew)) === undefined
    ? asOperator()
    : `run ${plenum('login --admin')}, then ${plenum('cluster harden')}. This renews all credentials and gives the scheduled renewal job access to any new roles`
}

/** @throws {CommandError | VaultError} */
export function renewCredentials(hub: OpenHub, options: RenewCredentialsOptions): Promise<RenewedCredentials> {
  const { observer, signal, roles = [], now = Date.now(), preview } = options
  return withVault({
    hub,
    observer,
    signal,
    as: 'renew',
    readOnly: preview !== undefined,
    async work(endpoint, client) {
      await lookupSelf(client, signal).catch((cause: unknown) => explainRefusal(hub, cause))
      const result: Record<'issued' | 'kept' | 'denied', string[]> = { issued: [], kept: [], denied: [] }
      const settled: Holding[] = []
      const justReplaced: Retirement['waiting'] = []
      const held = await readHoldings(hub, endpoint, client, options)
      const first = firstHoldings(hub, held, roles)
      const holdings = selectHoldings(
        [...held, ...first],
        [...roles, ...first.map(({ credential }) => credential.role)],
      )
      const clusterId = await issuerId(endpoint)
      const pending = await readPending({ hub: hub.hub, target: hub.target, client, signal })
      for (const holding of holdings) {
        const { name, declared, files, info, credential } = holding
        const { role, folder } = credential
        const deny = (text: string, hint: string, code = 'credentials-ending'): void => {
          warn(observer, text, hint, code)
          result.denied.push(role)
        }
        const revoking = pending.find((one) => one.roles.includes(name))
        if (revoking !== undefined) {
          const { message, hint, code } = pendingProblem(revoking)
          deny(`cannot issue new credentials for role ${role}, because ${message}`, hint, code)
          continue
        }
        if (info === undefined && (await isRoleRevoked(client, name, signal))) {
          const hint = `run ${plenum('revoke')} to see when the revocation can be lifted`
          deny(
            `cannot issue new credentials for role ${role}, because the role is revoked`,
            hint,
            'revocation-in-force',
          )
          continue
        }
        if (info !== undefined && preview === undefined)
          changeRecord(files, ({ replaced }) => ({
            clusterId,
            expiresAt: info.expiresAt,
            replaced: replaced.filter(({ expiresAt = Infinity }) => expiresAt > now),
          }))
        const isFirst = first.includes(holding)
        if (isFirst && preview === undefined) prepareRunFolder(hub.run)
        const fresh =
          isDue(holding, options, now) &&
          (await unlessDenied(() =>
            issueOne({ name }, files, { client, hub, endpoint, clusterId, now, signal, preview }, info?.accessor),
          ))
        if (fresh === 'hidden') {
          const hint = credential.state === 'valid' ? asOperator() : manualRenewalHint(hub)
          deny(`this token is not allowed to renew the credentials in ${shown(folder)}`, hint)
          continue
        }
        if (!fresh && isDue(holding, options, now)) {
          deny(`cannot issue a new secret ID for role ${role} while the role is revoked`, 'lift the revocation first')
          continue
        }
        const undelivered = isFirst && preview !== undefined ? [] : undeliveredFiles(hub, endpoint, holding, isFirst)
        const isPending = preview !== undefined && (fresh || undelivered.length > 0)
        if (preview === undefined) writeClientFiles(undelivered)
        else if (isPending && isPluginRole(declared))
          preview(`copy the new secret ID of role ${role} to the credential folder of Airflow's API server`)
        else if (isPending && declared !== undefined && isReader(declared.purpose))
          preview(`update Airflow's settings in ${shown(folder)}`)
        // An old secret ID can be revoked only if its replacement was in the settings before this run. Otherwise no
        // client has loaded the replacement yet.
        if (info !== undefined && !fresh && !isPending) settled.push(holding)
        if (info !== undefined && fresh && hasOtherReaders(holding))
          justReplaced.push({ role, why: 'running clients still use the old secret ID' })
        result[fresh ? 'issued' : 'kept'].push(role)
      }
      warnOfManagedChanges(hub, observer)
      const { retired, waiting } = await retireOnEvidence(hub, client, settled, options)
      return { ...result, retired, waiting: [...justReplaced, ...waiting] }
    },
  })
}

/** Naming a role asks for its first secret ID. `airflow-page` comes first, because Airflow's files contain its login. */
function firstHoldings(hub: OpenHub, held: readonly Holding[], named: readonly string[]): Holding[] {
  const all = hub.target.kind === 'remote' ? accessOf(hub.hub, hub.target).roles : []
  const lacking = all.filter(
    ({ name, purpose, login }) =>
      login === undefined && purpose.kind !== 'operator' && !held.some((one) => one.name === name),
  )
  const requested = lacking.filter((role) => named.includes(shortRoleName(role)))
  const page = requested.some((role) => servesPage(hub, role))
    ? lacking.filter(({ purpose }) => purpose.kind === 'page')
    : []
  return [...new Set([...page, ...requested])].map((declared) => {
    const role = shortRoleName(declared)
    const files = hub.run.credentials(hub.environment, role)
    const credential = { role, folder: files.folder, state: 'ended', expiresAt: undefined } as const
    return { name: declared.name, declared, files, info: undefined, credential }
  })
}

function isDue({ info }: Holding, { roles = [], due, olderThan }: RenewCredentialsOptions, now: number): boolean {
  if (info === undefined || !canKeepSecretId(info, now, due)) return true
  return olderThan === undefined ? roles.length > 0 && due === undefined : now - info.createdAt > olderThan
}

function explainRefusal(hub: OpenHub, cause: unknown): never {
  if (!(cause instanceof VaultError) || (cause.status !== 400 && cause.status !== 403)) throw cause
  throw new CommandError('cluster-sign-in', `cannot renew credentials: ${cause.message}`, {
    hint: manualRenewalHint(hub),
    cause,
  })
}
