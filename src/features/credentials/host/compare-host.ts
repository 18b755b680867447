/** The comparison before a host's first `join`. Only the redeemed invitation lets the host read Vault. */
import { fingerprintKey, sensitive } from '../../../base/sensitive/index.ts'
import { asHost } from '../../../core/hosts/session.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import type { Question } from '../../../core/switch-over/ask-airflow.ts'
import { compareValues, nameOf, type Today, type VaultValue } from '../../../core/switch-over/compare.ts'
import { requireSameValues, type SwitchOptions } from '../../../core/switch-over/require-same.ts'
import {
  digestsOfData,
  type Digesting,
  readVaultValues,
  storedLocations,
} from '../../../core/switch-over/vault-values.ts'
import { inviteCommand } from '../../../hub/access/host-roles.ts'
import type { Redeemed } from './install.ts'
import { asRole, readAsProject } from './project-env.ts'
import { plenum } from '../../../base/findings/command-line.ts'

interface Host {
  /** Where, and as whom, to run `plenum adopt`. */
  readonly clone: string
  /** Returns undefined for an Airflow that is already connected. */
  today(question: Question): Promise<Today | undefined>
}

/** Returns a line that says what was compared. @throws {CommandError | VaultError} */
export async function requireHostUnchanged(
  redeemed: Redeemed,
  host: Host,
  options: SwitchOptions & OperationOptions,
): Promise<string | undefined> {
  const { login, details } = redeemed
  const digesting = { key: fingerprintKey(), generation: details.values.generation }
  const names = [
    ...(await readForAirflow(redeemed, digesting, options.signal)),
    ...(await readForServices(redeemed, digesting, options.signal)),
  ]
  const today = await host.today({ key: digesting.key, names })
  if (today === undefined) return undefined
  const choices = {
    keep: `run ${plenum('adopt --overwrite', login.environment)} ${host.clone}, and join again`,
    accept: 'join again with --accept-vault',
    afterwards: `either way you need a new invitation, because this one is used up: \`${inviteCommand(login)}\``,
  }
  return requireSameValues(compareValues(today, names), choices, options)
}

async function readForAirflow(
  { login, details, issued }: Redeemed,
  digesting: Digesting,
  signal: AbortSignal,
): Promise<VaultValue[]> {
  const { mount, lookups, roles } = login
  const credentials = issued.get(roles[0]?.short ?? '')
  if (credentials === undefined) throw new Error("Airflow's role has no credentials")
  const stored = await asHost(login, { signal }, ({ client }) =>
    storedLocations({ client, mount, signal }, lookups?.folders ?? []),
  )
  const locations = [...details.values.locations, ...stored]
  // Airflow's role gets batch tokens, which cannot be revoked.
  const read = await asRole(login, credentials, (client) =>
    readVaultValues({ client, mount, signal }, locations, digesting),
  )
  const found = new Set(read.map(nameOf))
  const missing = [...details.lookups, ...details.external].filter((one) => !found.has(nameOf(one)))
  return [...read, ...missing.map((one) => ({ ...one, digests: undefined }))]
}

/** The service of a project that was not invited gets nothing. */
async function readForServices(
  { login, details, issued }: Redeemed,
  digesting: Digesting,
  signal: AbortSignal,
): Promise<VaultValue[]> {
  const all = []
  for (const env of details.compose?.envs ?? []) {
    const credentials = issued.get(env.role)
    const content = credentials && (await readAsProject(login, credentials, env, signal))
    for (const { name: id } of (content?.env ?? env).variables) {
      const [name, text] = [{ kind: 'env', id, service: env.service } as const, content?.values.get(id)]
      all.push({ ...name, digests: text && digestsOfData(name, sensitive({ value: text.reveal() }), digesting) })
    }
  }
  return all
}
