/** `plenum cluster status`: the facts on stdout, then what is wrong and what to do on stderr. */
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
      ({ address, state, seal: own, certificateEnds: ends, hasOldCa }): Row => [
        'node',
        `${address}  ${state}`,
        own?.version,
        hasOldCa === true && 'certificate of the old CA',
        ends !== undefined && `certificate until ${isoMinute(ends)}`,
      ],
    ),
    ['leader', nodes.find(({ leader }) => leader !== undefined)?.leader ?? 'none'],
    ...members.map(
      ({ name, isVoter, isHealthy, lag }): Row => [
        'member',
        `${name}  ${isVoter ? 'votes' : 'does not vote'}`,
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
        expiresAt !== undefined && `until ${isoMinute(expiresAt)}`,
      ],
    ),
    ['backup', backup && (last === undefined ? 'none' : `${isoMinute(last.takenAt)} in ${last.place}`)],
    ['proof', last && (proven === undefined ? 'unproven' : `${proven.name}, proven ${isoMinute(proven.provenAt)}`)],
  ]
}
