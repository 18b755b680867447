/**
 * Checks, when a session opens, that the data in a Vault belongs to the selected hub and environment.
 *
 * The record in Vault decides. Without a readable record, addresses and cluster IDs do (`whereabouts.ts`). An embedded
 * store that is opened through its folder needs no check, because each environment has its own.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { declaredName, isConfined, locationUnder, OWN_ROOT } from '../../hub/index.ts'
import { mountedFolders } from '../../hub/access/access-policies.ts'
import { listSecrets, lookupSelf, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from '../apply/unreadable.ts'
import { changeRecord } from '../records/vault-record.ts'
import { checkFolders } from './check-folders.ts'
import type { Endpoint } from './endpoint.ts'
import { locationOf, rememberLocation } from './last-location.ts'
import { type Observer, warn } from './observer.ts'
import { type OpenHub } from './open-hub.ts'
import {
  ENVIRONMENT_RECORD,
  type Owner,
  REPLACEABLE,
  REVISION,
  readOwner,
  wasAppliedUnrecorded,
} from './environment-record.ts'
import { isSetUp } from './set-up.ts'
import { firstOnServer, knownElsewhere, namesAddress, rivalsOf, strayedInto } from './whereabouts.ts'
import { ignoring } from '../../vault/errors.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Connected extends OpenHub {
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly observer: Observer
  readonly signal?: AbortSignal | undefined
}

/** `claim` is a write after the user has said that this Vault is the environment's. `none` has no token. */
export type Intent = 'none' | 'read' | 'write' | 'claim'

const askOperator = (): string => `ask the hub's operator to run ${plenum('apply')}`

/** What the check found, for each client that may write. */
const found = new WeakMap<VaultClient, 'recorded' | 'hidden' | 'set-up' | 'empty'>()
/** The folders that each client has checked, and that are not recorded yet. */
const checkedFolders = new WeakMap<VaultClient, string>()

/** @throws {CommandError | VaultError} */
export async function checkEnvironment(session: Connected, intent: Intent): Promise<void> {
  const { hub, environment, endpoint, client } = session
  if (endpoint.kind !== 'remote' || intent === 'none') return
  const rivals = rivalsOf(session, endpoint, hub.prefix)
  const owner = await readOwner(session, intent === 'claim' ? REPLACEABLE : ENVIRONMENT_RECORD)
  const recorded = owner === 'hidden' ? undefined : owner.environment
  if (owner !== 'hidden') requireSameHub(session, owner)
  if (intent === 'claim') {
    // Compare only addresses, because a restored copy has the cluster ID of the original.
    const user = rivals.find(
      (one) => namesAddress(one, endpoint) && (one.environment === recorded || !namesAddress(session, endpoint)),
    )
    if (user !== undefined) throw mismatch(session, user.environment)
    await requireOwnFolders(session, owner, intent)
    return
  }
  const belongsTo = recorded ?? (await strayedInto(session, endpoint)) ?? environment
  if (belongsTo !== environment) throw mismatch(session, belongsTo)
  await requireOwnFolders(session, owner, intent)
  if (intent === 'read') return

  const hasHub = recorded !== undefined || (await isSetUp(hub, client))
  const isUnclaimed = owner !== 'hidden' && recorded === undefined
  const elsewhere =
    (await knownElsewhere(session, endpoint, { hasHub, isUnclaimed })) ??
    (hasHub === false ? ((await withoutPrefix(session)) ?? (await underOtherPrefix(session))) : undefined)
  if (elsewhere !== undefined) throw moved(session, elsewhere)
  if (owner === 'hidden') await warnOfHiddenRecord(session)
  if (isUnclaimed && hasHub === true) {
    const rival = await firstOnServer(rivals, endpoint)
    if (rival !== undefined) throw samePaths(session, rival)
  }
  const unrecorded = hasHub === false ? 'empty' : 'set-up'
  found.set(client, owner === 'hidden' ? 'hidden' : recorded === undefined ? unrecorded : 'recorded')
}

/** Sends no request once the record has the declared folders. */
async function requireOwnFolders(session: Connected, owner: Owner | 'hidden', intent: Intent): Promise<void> {
  const folders = mountedFolders(session.hub).join(' ')
  if (owner !== 'hidden' && owner.folders === folders) return
  const isNew = owner !== 'hidden' && (owner.environment === undefined || owner.folders !== undefined)
  const { isComplete, former } = await checkFolders(session, isNew)
  if (former !== undefined && intent === 'write') throw otherFolders(session, former)
  // Otherwise the check is left to a token that can read every hub's policy, which a confined hub never has.
  if (isComplete || isNew || isConfined(session.target) || session.renamedFrom !== undefined)
    checkedFolders.set(session.client, folders)
}

/** @throws {CommandError} if the check found no trace of the hub */
export function requireApplied(session: Connected): void {
  if (found.get(session.client) !== 'empty') return
  throw new CommandError(
    'environment-not-applied',
    `hub ${declaredName(session.hub)} was never applied to ${describeVault(session)} as environment ${session.environment}`,
    { hint: `if this is the right Vault, run ${plenum('apply', session.environment)} first` },
  )
}

/**
 * Records the environment in Vault and its location on this machine. The mount must exist.
 * @throws {CommandError} if another environment got there first
 */
export async function recordEnvironment(session: Connected, intent: Intent = 'write'): Promise<void> {
  const { hub, environment, endpoint, client, observer } = session
  // A restored or copied embedded store still names the environment that it came from.
  const replaces = intent === 'claim' || endpoint.kind !== 'remote'
  const folders = checkedFolders.get(client)
  checkedFolders.delete(client)
  const write = async (): Promise<void> => {
    const isNew = !(await wasAppliedUnrecorded(session))
    await changeRecord(replaces ? REPLACEABLE : ENVIRONMENT_RECORD, session, (owner): Owner | undefined => {
      if (owner.environment === environment)
        return folders === undefined || folders === owner.folders ? undefined : { ...owner, folders }
      if (owner.environment !== undefined && !replaces) throw mismatch(session, owner.environment)
      return {
        ...owner,
        hub: declaredName(hub),
        environment,
        folders: folders ?? owner.folders,
        ...(isNew && owner.environment === undefined && { revision: REVISION }),
      }
    })
  }
  if (intent === 'claim') await write()
  else if (found.get(client) === 'recorded') {
    // A pipeline may not update the record, and then checks the folders on every run.
    if (folders !== undefined) await unlessDenied(write)
  } else if (found.get(client) !== 'hidden' && (await unlessDenied(write)) === 'hidden')
    warn(observer, 'this token is not allowed to record the environment', askOperator(), 'apply-left-to-operator')
  found.set(client, 'recorded')
  if (endpoint.kind === 'remote') rememberLocation(session, locationOf(session, endpoint), observer)
}

/**
 * Makes the Vault this environment's, if `approve` agrees. An empty Vault is left to the apply that follows,
 * which creates the mount first.
 */
export async function claimEnvironment(
  session: Connected,
  approve: (from: string | undefined) => Promise<boolean>,
): Promise<void> {
  const owner = await readOwner(session, { ...ENVIRONMENT_RECORD, ifDamaged: () => ({ hub: session.hub.name }) })
  const from = owner === 'hidden' ? undefined : owner.environment
  if (!(await approve(from === session.environment ? undefined : from)))
    throw new CommandError('apply-unconfirmed', 'nothing was changed', { hint: 'answer yes to claim the Vault' })
  if (owner === 'hidden' || owner.hub !== undefined || (await isSetUp(session.hub, session.client)) === true)
    await recordEnvironment(session, 'claim')
}

/** Detects a prefix that was added to an existing environment, whose secrets would all be generated again. */
async function withoutPrefix(session: Connected): Promise<string | undefined> {
  const { client, endpoint, environment, signal } = session
  if (session.hub.prefix === undefined) return undefined
  const hub = locationUnder(session.hub, undefined)
  const owner = await readOwner({ client, hub, signal }, REPLACEABLE)
  if (owner === 'hidden') return undefined
  const isOwn =
    owner.environment === undefined
      ? (await isSetUp(hub, client)) === true &&
        (await firstOnServer(rivalsOf(session, endpoint, undefined), endpoint)) === undefined
      : owner.environment === environment
  return isOwn ? 'this Vault without a prefix' : undefined
}

/** Detects a prefix that was changed or removed. Runs only before a first setup. */
async function underOtherPrefix({ hub, client, environment, signal }: Connected): Promise<string | undefined> {
  const folders =
    (await listSecrets(client, hub.vault.mount, OWN_ROOT, signal).catch(ignoring('vault-denied', 'vault-not-found'))) ??
    []
  const name = declaredName(hub)
  for (const folder of folders.filter((one) => one.startsWith(`${name}.`))) {
    const prefix = folder.slice(name.length + 1, -1)
    const owner = await readOwner({ client, hub: locationUnder(hub, prefix), signal }, REPLACEABLE)
    if (owner !== 'hidden' && owner.hub === name && owner.environment === environment)
      return `this Vault under the prefix ${prefix}`
  }
  return undefined
}

/** The hub `a.b` has the same names in Vault as the hub `a` with the prefix `b`. */
function requireSameHub(session: Connected, { hub: other }: Owner): void {
  if (other === undefined || other === declaredName(session.hub)) return
  throw new CommandError(
    'environment-mismatch',
    `hub ${visible(other)} already uses the name ${session.hub.name} in ${describeVault(session)}`,
    { hint: 'choose another prefix or hub name in plenum.yaml' },
  )
}

async function warnOfHiddenRecord({ client, observer, signal }: Connected): Promise<void> {
  // An expired token is denied everything, and the command's own error explains that better.
  if ((await unlessDenied(() => lookupSelf(client, signal))) === 'hidden') return
  const text = 'this token is not allowed to check which environment the Vault belongs to'
  warn(observer, text, askOperator(), 'apply-left-to-operator')
}

function describeVault({ endpoint: { address, source } }: Connected): string {
  return `the Vault at ${address}${source === 'VAULT_ADDR' ? ' (VAULT_ADDR)' : ''}`
}

function prefixLine(environment: string): string {
  return `add  prefix: ${environment.toLowerCase().replaceAll(/\W/g, '_')}  under environments.${environment}.vault in plenum.yaml`
}

const claimCommand = (hub: OpenHub): string => plenum('apply --claim', hub.environment)

function mismatch(session: Connected, other: string): CommandError {
  const { hub, environment, endpoint } = session
  const target = hub.environments.get(other)
  const hints = [
    ...(target === undefined
      ? [`this plenum.yaml has no ${visible(other)}: if your checkout is older, pull first`]
      : []),
    namesAddress(session, endpoint)
      ? `to keep both in this Vault, ${prefixLine(environment)}`
      : `unset VAULT_ADDR to use ${environment}${target === undefined ? '' : `, or pass -e ${other}`}`,
    ...(target !== undefined && namesAddress({ target }, endpoint)
      ? []
      : [`if you renamed ${visible(other)}, or this Vault is a restored copy, run ${claimCommand(session)}`]),
  ]
  return new CommandError(
    'environment-mismatch',
    `${describeVault(session)} belongs to environment ${visible(other)}, not ${environment}`,
    { hint: hints.join('\n') },
  )
}

function samePaths(session: Connected, other: string): CommandError {
  const { environment } = session
  return new CommandError(
    'environment-mismatch',
    `environments ${environment} and ${other} use the same paths in ${describeVault(session)}`,
    {
      hint: `if the data is ${other}'s, ${prefixLine(environment)}\nif it is ${environment}'s, run ${claimCommand(session)}`,
    },
  )
}

function otherFolders(session: Connected, former: readonly string[]): CommandError {
  return new CommandError(
    'environment-moved',
    `a hub named ${session.hub.name} has other folders in ${describeVault(session)}: ${visible(former.join(', '))}`,
    {
      hint: `if that is another hub, change \`hub\` in plenum.yaml, because both would get the same roles\nif you changed the folders, run ${claimCommand(session)}, which copies no values`,
    },
  )
}

function moved(session: Connected, elsewhere: string): CommandError {
  const { environment, endpoint } = session
  const undo = namesAddress(session, endpoint) ? 'check plenum.yaml' : 'unset VAULT_ADDR'
  return new CommandError(
    'environment-moved',
    `environment ${environment} is in ${visible(elsewhere)}, but this command would write to ${describeVault(session)}${session.hub.prefix === undefined ? '' : ` under the prefix ${session.hub.prefix}`}`,
    { hint: `${undo}, or move the environment with ${claimCommand(session)}, which copies no values` },
  )
}
