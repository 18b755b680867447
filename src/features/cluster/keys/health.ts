/** Decides what is wrong with a cluster, and what to do about it. An error is broken now; a warning will hurt later. Pure. */
import { isInFuture } from '../../../core/backups/order.ts'
import type { BackupStatus } from '../../../core/backups/status.ts'
import { UNFINISHED_RESTORE } from '../../../core/backups/unfinished-restore.ts'
import type { FindingCode } from '../../../base/findings/index.ts'
import type { RaftMember } from '../../../vault/index.ts'
import type { Problem } from '../../../base/findings/failure.ts'
import type { HeldCredential } from '../../credentials/index.ts'
import { type NodeState, problemsOfNodes } from './nodes.ts'

/** What only a token sees. Undefined: it could not be read. */
export interface Inside {
  readonly members?: readonly RaftMember[] | undefined
  readonly credentials?: readonly HeldCredential[] | undefined
  readonly backup?: BackupStatus | undefined
  readonly audit?: readonly string[] | undefined
  readonly rootTokens?: number | undefined
}

export interface SeenNode extends NodeState {
  /** Unix ms. */
  readonly certificateEnds?: number | undefined
}

export interface Verdict {
  readonly errors: readonly Problem[]
  readonly warnings: readonly Problem[]
}

const DAY = 86_400_000

export function judgeCluster(nodes: readonly SeenNode[], inside: Inside, now: number): Verdict {
  const { members, credentials = [], backup, audit, rootTokens = 0 } = inside
  const ofCredentials = (state: HeldCredential['state'], words: string, hint: string): Problem[] =>
    credentials.flatMap((one) =>
      when(one.state === state, 'credentials-ending', `the credentials of ${one.role} ${words}`, hint),
    )
  return {
    errors: [
      ...problemsOfNodes(nodes),
      ...oldCaProblems(nodes),
      ...(members === undefined ? [] : memberProblems(nodes, members)),
      ...ofCredentials(
        'ended',
        'no longer work',
        'run `plenum login --admin`, then `plenum cluster renew`. A revoked role first needs `plenum revoke NAME --lift`',
      ),
      ...(audit?.length === 0 ? auditProblems(0) : []),
      ...(backup?.restoreUnfinished === true ? [UNFINISHED_RESTORE] : []),
      ...when(
        backup?.failed !== undefined,
        'cluster-backup',
        `the proof of ${backup?.failed?.name} failed with ${backup?.failed?.code}`,
        'run `plenum backup --prove`, and mend what it reports',
      ),
    ],
    warnings: [
      ...nodes.flatMap((node) => certificateProblems(node, now)),
      ...recoveryProblems(nodes),
      ...ofCredentials('ending', 'end soon', 'run `plenum cluster renew`'),
      ...(audit?.length === 1 ? auditProblems(1) : []),
      ...rootProblems(rootTokens),
      ...(backup === undefined ? [] : backupProblems(backup, now)),
    ],
  }
}

export function auditProblems(devices: number): Problem[] {
  return when(
    devices < 2,
    'cluster-audit-devices',
    devices === 0
      ? 'the cluster has no audit device'
      : 'the cluster has one audit device, and answers nothing while that fails',
    'OpenBao: give all nodes the same two audit blocks, and restart them. HashiCorp Vault: `vault audit enable`',
  )
}

export function rootProblems(count: number): Problem[] {
  return when(
    count > 0,
    'cluster-root-alive',
    `${count === 1 ? 'a root token is' : `${count} root tokens are`} still valid`,
    '`plenum cluster harden` ends the one that --identity opens, or the one in VAULT_TOKEN',
  )
}

export function recoveryProblems(nodes: readonly NodeState[]): Problem[] {
  const open = nodes.filter(({ seal }) => seal?.sealed === false)
  return when(
    open.length > 0 && open.every(({ seal }) => seal?.shares === 0),
    'cluster-no-recovery-keys',
    'the cluster has no recovery keys, so a lost password would lock everybody out',
    'run `plenum login --admin`, then `plenum cluster init --holder KEY`',
  )
}

export function memberProblems(nodes: readonly NodeState[], members: readonly RaftMember[]): Problem[] {
  const isMember = ({ address }: NodeState): boolean => members.some((member) => member.address === address)
  // plenum.yaml may know the nodes by other names than their own, or a balancer alone.
  const isComparable = nodes.length > members.length && nodes.some(isMember)
  return [
    ...members.flatMap(({ name, isHealthy, isVoter, lag }) => [
      ...when(
        !isHealthy,
        'cluster-member',
        `${name} does not keep up with the leader, and lacks ${lag} entries`,
        'see whether it runs, has room on its disk and is reached at its cluster_addr',
      ),
      ...when(
        isHealthy && !isVoter,
        'cluster-member',
        `${name} does not vote yet`,
        'a new node needs up to 20 seconds',
      ),
    ]),
    ...nodes.flatMap((node) =>
      when(
        isComparable && node.state === 'standby' && !isMember(node),
        'cluster-member',
        `${node.address} is not on the leader's list, and may answer with old data`,
        'a removed node joins anew when it starts with empty storage',
      ),
    ),
  ]
}

/**
 * The standbys that were behind the leader at one look, and have stored nothing by a later one. A node with a full disk
 * goes on answering, and the leader calls it healthy while it lacks few entries.
 */
export function stalledProblems(before: readonly NodeState[], after: readonly NodeState[]): Problem[] {
  const wanted = before.find(({ state }) => state === 'active')?.logIndex ?? 0
  return after.flatMap(({ address, state, logIndex = wanted }, at) =>
    when(
      state === 'standby' && logIndex < wanted && logIndex === before[at]?.logIndex,
      'cluster-member',
      `${address} is behind the leader, and stores no new entries`,
      'see whether it has room on its disk; a node that has just come back can take a minute to catch up',
    ),
  )
}

/** The list of members needs a token, so meanwhile a standby counts as back only if it knows the leader. */
function oldCaProblems(nodes: readonly NodeState[]): Problem[] {
  if (!nodes.some(({ hasOldCa }) => hasOldCa === true)) return []
  return nodes.flatMap(({ address, state, leader, hasOldCa }) => [
    ...when(
      hasOldCa === true,
      'cluster-old-ca',
      `${address} still has a certificate of the old CA`,
      state === 'active'
        ? 'it is the leader: restart it last, with its new files. Until then `status` sends no token, and shows only the nodes'
        : 'copy its folder to its machine and restart it, one node at a time',
    ),
    ...when(
      state === 'standby' && leader === undefined,
      'cluster-member',
      `${address} knows no leader`,
      'wait until it does before you restart another node',
    ),
  ])
}

function certificateProblems({ address, certificateEnds = Infinity }: SeenNode, now: number): Problem[] {
  const days = Math.floor((certificateEnds - now) / DAY)
  return [
    ...when(
      address.startsWith('http:'),
      'cluster-node-certificate',
      `${address} speaks no TLS`,
      'give its listener a certificate',
    ),
    ...when(
      days >= 0 && days < 30,
      'cluster-node-certificate',
      `the certificate of ${address} ends in ${days} days`,
      'run `plenum cluster renew`',
    ),
  ]
}

function backupProblems({ last, lastLost, proven, provenLost }: BackupStatus, now: number): Problem[] {
  const prove = 'run `plenum backup --prove`'
  if (last === undefined) return when(true, 'cluster-backup', 'there is no backup', prove)
  const age = ({ takenAt }: typeof last): number => Math.floor((now - takenAt) / DAY)
  const misdated = [last, proven].flatMap((one) => (one !== undefined && isInFuture(one, now) ? one.name : []))
  const doubts = [
    lastLost,
    provenLost,
    ...misdated.map((name) => `${name} is dated in the future, so its age is unknown`),
  ]
  return [
    ...[...new Set(doubts)].flatMap((doubt) => when(doubt !== undefined, 'cluster-backup', doubt ?? '', prove)),
    ...when(
      age(last) >= 2,
      'cluster-backup',
      `the last backup is ${age(last)} days old`,
      'see why its timer does not run',
    ),
    ...(proven === undefined
      ? when(true, 'cluster-backup', 'the backups are unproven', prove)
      : when(age(proven) >= 8, 'cluster-backup', `the last proven backup is ${age(proven)} days old`, prove)),
  ]
}

function when(isSo: boolean, code: FindingCode, message: string, hint: string): Problem[] {
  return isSo ? [{ code, message, hint }] : []
}
