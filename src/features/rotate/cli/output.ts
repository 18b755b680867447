/** Formats the output of `plenum rotate`. */
import type { RotationRule } from '../../../hub/index.ts'
import { titleOf } from '../../../core/entries/entry.ts'
import type { LoginCheck, Rotated } from '../outcome.ts'
import type { Rotation } from '../../../core/rotation/list.ts'
import { nameOf } from '../../../core/entries/find.ts'
import { retireFix } from '../../../core/rotation/hints.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const LACKS = { value: 'missing from Vault', rule: 'no rule' }

export function listText(rotations: readonly Rotation[]): string {
  const rows = rotations.map(
    ({ id, project, by, rotatedAt, dueAt, isDue, stage, isStopped, login, lacks, expiresAt }) => [
      visible(id),
      project,
      by,
      rotatedAt?.slice(0, 10) ?? 'never',
      dueAt?.slice(0, 10) ?? '-',
      [
        lacks === null ? [] : LACKS[lacks],
        stage === null ? (isDue ? 'due' : []) : `${isStopped ? 'stopped ' : ''}at stage ${stage}`,
        login === 'works' ? [] : (login ?? []),
        expiresAt === undefined ? [] : `Vault will delete it on ${expiresAt.slice(0, 10)}`,
      ]
        .flat()
        .join(', ') || 'ok',
    ],
  )
  return table([['ID', 'PROJECT', 'BY', 'ROTATED', 'DUE', 'STATE'], ...rows]).join('\n')
}

export function intentText(rotation: Rotation, rule: RotationRule | undefined, fields: readonly string[] = []): string {
  if (rotation.stage !== null || rule === undefined)
    return `the rotation of ${titleOf(rotation)} is at stage ${rotation.stage}`
  const { by, users } = rule
  const endsAtOnce = (by === 'postgres' || by === 'mysql') && users.length < 2
  const risk = endsAtOnce
    ? '; the old value stops working immediately, so a task that has just read the old value will fail to log in'
    : ''
  return `${titleOf(rotation)} will get a new ${by === 'snowflake' ? 'key pair' : visible(fields.join(' and '))}${risk}`
}

const STATUS: Readonly<Record<Rotated['status'], string>> = {
  rotated: 'was rotated',
  waiting: 'has its new value, and the old value remains valid for now',
  'needs-person': 'needs manual action',
  abandoned: 'keeps its current value; the rotation was abandoned',
  unchanged: 'has no rotation in progress',
  declined: 'was not changed',
}

export function outcomeText(hub: OpenHub, rotated: Rotated): string {
  const next =
    rotated.status === 'waiting'
      ? [`run ${plenum('rotate --due')} later to continue`, retireFix(nameOf(hub, rotated))]
      : []
  return [`${titleOf(rotated)} ${STATUS[rotated.status]}`, ...rotated.notes, ...next].join('\n  ')
}

const CHECKED: Readonly<Record<LoginCheck['status'], string>> = {
  works: 'works',
  expiring: 'is expiring',
  stale: 'is stale',
  untested: 'was not tested',
}

export function checkText(check: LoginCheck): string {
  const { status, reason, hint } = check
  return `${titleOf(check)} ${CHECKED[status]}${reason === null ? '' : `: ${reason}`}${hint === null ? '' : `\n  ${hint}`}`
}
