/** Describes what a revoked host or person can still use, with the step that ends it. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { isoSecond } from '../../base/text/time.ts'
import { namePrefix } from '../../hub/index.ts'
import { titleOf } from '../entries/entry.ts'
import { nameOf } from '../entries/find.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { ExposedEntry, Remaining } from './remaining.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface NextStep {
  readonly message: string
  readonly hint: string
}

const MAX_NAMES = 8

const revokeCall = (of: string, flag: string): string => plenum(`revoke ${visible(shellQuote(of))} ${flag}`)

const withFields = (name: string, fields: readonly string[]): string =>
  fields.length === 0 ? name : `${name} (${visible(fields.join(', '))})`

export const acceptHint = (of: string): string => `to accept the risk instead, run ${revokeCall(of, '--accept')}`

export function nextSteps(hub: OpenHub, remaining: Remaining): NextStep[] {
  const { of, tokens, entries, deleted, edited, suspects, mayHaveShares, backupKeys } = remaining
  const who = visible(of)
  const steps: NextStep[] = tokens.map(({ policy, expiresAt }) => {
    const role = policy.replace(namePrefix(hub.hub), '')
    return {
      message: `${who} may have a token of role ${role}, which reads old and new values until ${isoSecond(expiresAt)}`,
      hint: `wait until then, or stop that role on all hosts with ${plenum(`revoke role:${role}`)}`,
    }
  })
  const add = (needs: ExposedEntry['needs'], what: string, hint: string): void => {
    const names = entries
      .filter((one) => one.needs === needs)
      .map(({ entry, fields }) => withFields(nameOf(hub, entry), fields))
    if (names.length > 0) steps.push({ message: `${who} could read ${what} ${abridged(names, MAX_NAMES)}`, hint })
  }
  const when = tokens.length === 0 ? '' : 'once the token has expired, '
  add(
    'set',
    'the secrets of',
    `${when}change each on its own system, store it with ${plenum('set ID FIELD')}, and try a connection with ${plenum('test ID')}`,
  )
  add('rotate', 'the current values of', `${when}run ${revokeCall(of, '--rotate')}`)
  add(
    'retire',
    'the old values, not retired yet, of',
    `run ${plenum('rotate ID')}, with --after 0s to skip the grace period`,
  )
  const gone = deleted.map(({ entry, fields }) => withFields(titleOf(entry), fields))
  if (gone.length > 0)
    steps.push({
      message: `${who} could read secrets that were deleted, and may still work: ${abridged(gone, MAX_NAMES)}`,
      hint: 'check that they are disabled on their own systems, then accept the risk',
    })
  const unproven = edited.map(({ entry, fields }) => withFields(titleOf(entry), fields))
  if (unproven.length > 0)
    steps.push({
      message: `${who} could read values that were edited, and may still have an old secret inside: ${abridged(unproven, MAX_NAMES)}`,
      hint: 'check that every secret in them was replaced on its own system, then accept the risk',
    })
  if (suspects.length > 0)
    steps.push({
      message: `${who} may have ${plural(suspects.length, 'secret ID')} with no recorded owner, of ${[...new Set(suspects.map(({ role }) => role))].join(', ')}`,
      hint: `give their clients new ones, then run ${plenum(`credentials retire ${suspects.map(({ accessor }) => `--accessor ${accessor}`).join(' ')}`)}`,
    })
  if (mayHaveShares)
    steps.push({
      message: `${who} may have key shares, which open the backups and can generate a root token`,
      hint: `run ${plenum('cluster rekey --identity FILE')}, with a --holder for each remaining holder`,
    })
  for (const key of backupKeys)
    steps.push({
      message: `${who} may have the key ${visible(key)}, for which the backups are encrypted`,
      hint: `replace it in maintenance.backup.recipients, and update the service with ${plenum('monitor invite')}`,
    })
  return steps
}
