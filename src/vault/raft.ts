/** The members of a cluster on raft storage, and which of them leads. */
import { parseUrl } from './address.ts'
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'

export interface RaftMember {
  readonly name: string
  /** Its `api_addr`. Undefined if the leader has not heard from it lately. */
  readonly address: string | undefined
  readonly isVoter: boolean
  readonly isHealthy: boolean
  /** How many entries of the leader's log it lacks. */
  readonly lag: number
}

/**
 * The address of the active node, as this unsealed node knows it, and the last entry of the raft log that this node has
 * stored. Needs no token. Undefined during an election.
 */
export async function readLeader(
  client: VaultClient,
  signal?: AbortSignal,
): Promise<{ readonly address: string; readonly isSelf: boolean; readonly logIndex?: number | undefined } | undefined> {
  const { body } = await ask(client, 'GET', 'sys/leader', { signal })
  if (!body.at('ha_enabled').boolean()) return { address: client.address, isSelf: true }
  const address = asClientsWrite(body.at('leader_address').optional()?.string() ?? '')
  const logIndex = body.at('raft_committed_index').optional()?.count()
  return address === '' ? undefined : { address, logIndex, isSelf: body.at('is_self').optional()?.boolean() ?? false }
}

/** The leader's list. Only this tells who belongs to the cluster: a removed node goes on answering like a standby. */
export async function readRaftMembers(client: VaultClient, signal?: AbortSignal): Promise<RaftMember[]> {
  const read = async (path: string) => (await ask(client, 'GET', path, { signal })).body.at('data')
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
      address: node && asClientsWrite(node.at('api_address').string()),
      isVoter: member.at('voter').boolean(),
      isHealthy: state?.at('healthy').boolean() ?? false,
      index: state?.at('last_index').count() ?? 0,
    }
  })
  const newest = Math.max(...found.map(({ index }) => index))
  return found.map(({ index, ...member }) => ({ ...member, lag: newest - index }))
}

/** An `api_addr` may have `:443` or a slash at its end, which the `address` of a client never has. */
function asClientsWrite(address: string): string {
  return (parseUrl(address)?.href ?? address).replace(/\/+$/, '')
}

/** Tells an empty node where its cluster is. Needs no token: the node proves itself with the seal. */
export async function joinRaft(
  client: VaultClient,
  leader: string,
  caCert: string | undefined,
  signal?: AbortSignal,
): Promise<void> {
  const body = { leader_api_addr: leader, leader_ca_cert: caCert ?? '' }
  await ask(client, 'POST', 'sys/storage/raft/join', { body, signal })
}
