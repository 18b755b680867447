/** `plenum cluster status`: prints the cluster's state to stdout, then problems and their fixes to stderr. */
import { type ClusterStatus, clusterStatus } from '../keys/status.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { atNodes } from './cluster-keys.ts'
import type { StatusFlags } from './options.ts'
import { table } from '../../../base/text/table.ts'
import { isoMinute } from '../../../base/text/time.ts'

type Row = readonly [label: string, ...parts: (string | false | undefined)[]]

export async function status(flags: StatusFlags, screen: Screen): Promise<number> {
  const found = await atNodes(flags, screen, clusterStatus)
  const rows = [...nodeRows(found), ...insideRows(found)].flatMap(([label, ...parts]) => {
    const text = parts.filter((part) => typeof part === 'string').join(', ')
    return text === '' ? [] : [[label, text]]
  })
  for (const line of table(rows, { minWidths: ['credentials'.length] })) screen.print(line)
  for (const { message, hint, code } of found.warnings) screen.warn(message, hint, code)
  for (const { message, hint, code } of found.errors) screen.fail(message, hint, code)
  screen.document(found)
  return found.errors.length === 0 ? 0 : 1
}

function nodeRows({ nodes, members = [] }: ClusterStatus): Row[] {
  const seal = nodes.find((node) => node.seal?.initialized === true)?.seal
  return [
    ...nodes.map(
      ({ address, state, seal: own, certificateExpiresAt: expiresAt, hasOldCa }): Row => [
        'node',
        `${address}  ${state}`,
        own?.version,
        hasOldCa === true && 'certificate signed by the old CA',
        expiresAt !== undefined && `certificate expires ${isoMinute(Date.parse(expiresAt))}`,
      ],
    ),
    ['leader', nodes.find(({ leader }) => leader !== undefined)?.leader ?? 'none'],
    ...members.map(
      ({ name, isVoter, isHealthy, lag }): Row => [
        'member',
        `${name}  ${isVoter ? 'voter' : 'non-voter'}`,
        isHealthy ? 'healthy' : 'unhealthy',
        `lag ${lag}`,
      ],
    ),
    [
      'seal',
      seal?.type,
      seal && `${seal.threshold} of ${seal.shares} ${seal.type === 'shamir' ? 'unseal' : 'recovery'} shares`,
    ],
  ]
}

function insideRows({ audit = [], credentials = [], backup }: ClusterStatus): Row[] {
  const { last, proven } = backup ?? {}
  return [
    ['audit', ...audit],
    ...credentials.map(
      ({ role, state, expiresAt }): Row => [
        'credentials',
        `${role}  ${state}`,
        expiresAt !== undefined && `expires ${isoMinute(expiresAt)}`,
      ],
    ),
    ['backup', backup && (last === undefined ? 'none' : `${isoMinute(last.takenAt)} in ${last.place}`)],
    [
      'restore test',
      last && (proven === undefined ? 'none passed' : `${proven.name}, passed ${isoMinute(proven.provenAt)}`),
    ],
  ]
}
