/** Reads the members and the leader of a Raft cluster, and joins nodes to it. */
import { parseUrl } from './address.ts'
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'

export interface RaftMember {
  readonly name: string
  /** The member's `api_addr`. Undefined if the leader has not heard from the member recently. */
  readonly address: string | undefined
  readonly isVoter: boolean
  readonly isHealthy: boolean
  /** How many log entries the member is behind the leader. */
  readonly lag: number
}

/**
 * Asks an unsealed node for the active node's address. The result's `logIndex` is the latest Raft log index of the node
 * that was asked. Returns undefined during an election. Does not require a token.
 */
export async function readLeader(
  client: VaultClient,
  signal?: AbortSignal,
): Promise<{ readonly address: string; readonly isSelf: boolean; readonly logIndex?: number | undefined } | undefined> {
  const { body } = await requestVault(client, 'GET', 'sys/leader', { signal })
  if (!body.at('ha_enabled').boolean()) return { address: client.address, isSelf: true }
  const address = normalizeApiAddress(body.at('leader_address').optional()?.string() ?? '')
  const logIndex = body.at('raft_committed_index').optional()?.count()
  return address === '' ? undefined : { address, logIndex, isSelf: body.at('is_self').optional()?.boolean() ?? false }
}

/**
 * Returns the cluster's members according to the leader. Asking each node would be unreliable, because a removed node
 * still responds as if it were a standby.
 */
export async function readRaftMembers(client: VaultClient, signal?: AbortSignal): Promise<RaftMember[]> {
  const read = async (path: string) => (await requestVault(client, 'GET', path, { signal })).body.at('data')
  const members = (await read('sys/storage/raft/configuration')).at('config').at('servers').items()
  const states = (await read('sys/storage/raft/autopilot/state')).at('servers').optional()
  const heard = (await read('sys/ha-status')).at('nodes').items()
  const found = members.map((member) => {
    const name = member.at('node_id').string()
    const state = states?.at(name).optional()
    const node = heard.find((one) =>
      one
        .at('cluster_address')
        .string()
        .endsWith(`//${member.at('address').string()}`),
    )
    return {
      name,
      address: node && normalizeApiAddress(node.at('api_address').string()),
      isVoter: member.at('voter').boolean(),
      isHealthy: state?.at('healthy').boolean() ?? false,
      index: state?.at('last_index').count() ?? 0,
    }
  })
  const newest = Math.max(...found.map(({ index }) => index))
  return found.map(({ index, ...member }) => ({ ...member, lag: newest - index }))
}

/**
 * Normalises an `api_addr` to match a client's `address`, by removing a default port such as `:443` and any trailing
 * slash.
 */
function normalizeApiAddress(address: string): string {
  return (parseUrl(address)?.href ?? address).replace(/\/+$/, '')
}

/** Joins an uninitialised node to a cluster. Does not require a token, because the node authenticates with its seal. */
export async function joinRaft(
  client: VaultClient,
  leader: string,
  caCert: string | undefined,
  signal?: AbortSignal,
): Promise<void> {
  const body = { leader_api_addr: leader, leader_ca_cert: caCert ?? '' }
  await requestVault(client, 'POST', 'sys/storage/raft/join', { body, signal })
}
