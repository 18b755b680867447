/**
 * Finds a cluster's problems and their fixes. Errors describe what is broken now. Warnings describe what will cause
 * trouble later. Pure.
 */
import { plural } from '../../../base/text/plural.ts'
import { isExpiring, renewalHint } from '../../../core/cluster/certificate-lifetime.ts'
import { isInFuture } from '../../../core/backups/order.ts'
import type { BackupStatus } from '../../../core/backups/status.ts'
import { unfinishedRestore } from '../../../core/backups/unfinished-restore.ts'
import type { RaftMember } from '../../../vault/index.ts'
import type { Problem } from '../../../base/findings/failure.ts'
import type { HeldCredential } from '../../../core/credentials/holdings.ts'
import { type NodeState, problemsOfNodes } from '../../../core/cluster/nodes.ts'
import { memberProblems, when } from '../../../core/cluster/members.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** The cluster details that require a token. A field is undefined if it could not be read. */
export interface ClusterDetails {
  readonly members?: readonly RaftMember[] | undefined
  readonly credentials?: readonly HeldCredential[] | undefined
  readonly backup?: BackupStatus | undefined
  readonly audit?: readonly string[] | undefined
  readonly rootTokens?: number | undefined
}

export interface SeenNode extends NodeState {
  /** When the node's certificate expires, in Unix ms. */
  readonly certificateExpiresAt?: number | undefined
  readonly certificateCreatedAt?: number | undefined
}

export interface Verdict {
  readonly errors: readonly Problem[]
  readonly warnings: readonly Problem[]
}

const DAY = 86_400_000

export function checkClusterHealth(nodes: readonly SeenNode[], inside: ClusterDetails, now: number): Verdict {
  const { members, credentials = [], backup, audit, rootTokens = 0 } = inside
  const ofCredentials = (state: HeldCredential['state'], words: string, hint: string): Problem[] =>
    credentials.flatMap((one) =>
      when(one.state === state, 'credentials-ending', `the credentials of role ${one.role} ${words}`, hint),
    )
  return {
    errors: [
      ...problemsOfNodes(nodes),
      ...oldCaProblems(nodes),
      ...(members === undefined ? [] : memberProblems(nodes, members)),
      ...ofCredentials(
        'ended',
        'no longer work',
        `run ${plenum('login --admin')}, then ${plenum('cluster renew')}. If the role is revoked, first run ${plenum('revoke NAME --lift')}`,
      ),
      ...(audit?.length === 0 ? auditProblems(0) : []),
      ...(backup?.restoreUnfinished === true ? [unfinishedRestore()] : []),
      ...when(
        backup?.failed !== undefined,
        'cluster-backup',
        `the restore test of backup ${backup?.failed?.name} failed with ${backup?.failed?.code}`,
        `run ${plenum('backup --prove')}, and fix what it reports`,
      ),
    ],
    warnings: [
      ...nodes.flatMap((node) => certificateProblems(node, now)),
      ...recoveryProblems(nodes),
      ...ofCredentials('ending', 'expire soon', `run ${plenum('cluster renew')}`),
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
      : 'the cluster has only one audit device, so it will reject all requests if that device fails',
    'on OpenBao, add the same two audit blocks to every node and restart the nodes; on HashiCorp Vault, run `vault audit enable`',
  )
}

export function rootProblems(count: number): Problem[] {
  return when(
    count > 0,
    'cluster-root-alive',
    `${count === 1 ? 'a root token is' : `${count} root tokens are`} still valid`,
    `to revoke a root token, run ${plenum('cluster harden')} with that token in VAULT_TOKEN. For the token that \`cluster init\` saved, pass --identity instead`,
  )
}

export function recoveryProblems(nodes: readonly NodeState[]): Problem[] {
  const open = nodes.filter(({ seal }) => seal?.sealed === false)
  return when(
    open.length > 0 && open.every(({ seal }) => seal?.shares === 0),
    'cluster-no-recovery-keys',
    "the cluster has no recovery keys, so losing the administrator's password would lock everyone out",
    `run ${plenum('login --admin')}, then ${plenum('cluster init --holder KEY')}`,
  )
}

/**
 * Reports stalled standbys: nodes that were behind the leader in `before` and have made no progress in `after`.
 *
 * A full disk can stall a node without failing any other check. The node keeps responding, and the leader considers it
 * healthy while the lag is small.
 */
export function stalledProblems(before: readonly NodeState[], after: readonly NodeState[]): Problem[] {
  const wanted = before.find(({ state }) => state === 'active')?.logIndex ?? 0
  return after.flatMap(({ address, state, logIndex = wanted }, at) =>
    when(
      state === 'standby' && logIndex < wanted && logIndex === before[at]?.logIndex,
      'cluster-member',
      `${address} is behind the leader and is not storing new log entries`,
      'check that the node has free disk space; a node that has just restarted can take a minute to catch up',
    ),
  )
}

/**
 * Reports nodes that still use the old CA, and restarted standbys that have not rejoined. A standby counts as rejoined
 * once it reports a leader. The cluster's member list is unavailable here, because Plenum sends no token while the CA
 * is being replaced.
 */
function oldCaProblems(nodes: readonly NodeState[]): Problem[] {
  if (!nodes.some(({ hasOldCa }) => hasOldCa === true)) return []
  return nodes.flatMap(({ address, state, leader, hasOldCa }) => [
    ...when(
      hasOldCa === true,
      'cluster-old-ca',
      `${address} still has a certificate signed by the old CA`,
      state === 'active'
        ? "install this node's new files last, because it is the leader. While any node uses the old CA, `cluster status` does not authenticate and shows only the state of each node"
        : `install the new files with ${plenum('cluster export')} and \`plenum server install\`, one node at a time`,
    ),
    ...when(
      state === 'standby' && leader === undefined,
      'cluster-member',
      `${address} has not found a leader`,
      'wait until this node finds the leader before you restart another node',
    ),
  ])
}

function certificateProblems(node: SeenNode, now: number): Problem[] {
  const { address, certificateCreatedAt: createdAt = -Infinity, certificateExpiresAt: expiresAt = Infinity } = node
  const days = Math.floor((expiresAt - now) / DAY)
  return [
    ...when(
      address.startsWith('http:'),
      'cluster-node-certificate',
      `${address} does not use TLS`,
      "configure a certificate for the node's listener",
    ),
    ...when(
      days >= 0 && isExpiring({ createdAt, expiresAt }, now, 30 * DAY),
      'cluster-node-certificate',
      `the certificate of ${address} expires in ${days > 0 ? plural(days, 'day') : 'less than a day'}`,
      renewalHint(),
    ),
  ]
}

function backupProblems({ last, lastLost, proven, provenLost }: BackupStatus, now: number): Problem[] {
  const prove = `run ${plenum('backup --prove')}`
  if (last === undefined) return when(true, 'cluster-backup', 'no backup has been recorded', prove)
  const age = ({ takenAt }: typeof last): number => Math.floor((now - takenAt) / DAY)
  const misdated = [last, proven].flatMap((one) => (one !== undefined && isInFuture(one, now) ? one.name : []))
  const issues = [
    lastLost,
    provenLost,
    ...misdated.map((name) => `backup ${name} is dated in the future, so its age is unknown`),
  ]
  return [
    ...[...new Set(issues)].flatMap((issue) => when(issue !== undefined, 'cluster-backup', issue ?? '', prove)),
    ...when(
      age(last) >= 2,
      'cluster-backup',
      `the last backup is ${age(last)} days old`,
      'check why the scheduled backup is not running',
    ),
    ...(proven === undefined
      ? when(true, 'cluster-backup', 'no backup has passed a restore test', prove)
      : when(
          age(proven) >= 8,
          'cluster-backup',
          `the last backup that passed a restore test is ${age(proven)} days old`,
          prove,
        )),
  ]
}
