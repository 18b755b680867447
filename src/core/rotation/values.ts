/**
 * The stored format of a rotation's old and new credentials. Format 1 holds one field. Format 2 holds several, in a
 * shape that earlier releases refuse, because they would write only one of the fields. Pure.
 */
import * as z from 'zod'
import { type Json, sensitive } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'
import type { Change, Credential } from './record.ts'

/** A null in `others` is a field that is absent. */
const CREDENTIAL = z.object({ login: z.string(), value: z.string(), others: z.record(z.string(), z.json()) })
const VALUES = z.union([
  z.object({ format: z.literal(2), old: CREDENTIAL, new: CREDENTIAL }),
  z.object({ old: z.string(), old_login: z.string(), new: z.string(), new_login: z.string() }).transform((one) => ({
    old: { login: one.old_login, value: one.old, others: {} },
    new: { login: one.new_login, value: one.new, others: {} },
  })),
])

export function formatValues({ old, next }: Change): SecretData {
  if (!next.others?.size)
    return sensitive({ old: old.value.reveal(), old_login: old.login, new: next.value.reveal(), new_login: next.login })
  const plain = ({ login, value, others }: Credential): Json => ({
    login,
    value: value.reveal(),
    others: Object.fromEntries([...(others ?? [])].map(([name, one]) => [name, one?.reveal() ?? null])),
  })
  return sensitive({ format: 2, old: plain(old), new: plain(next) })
}

/** Returns undefined if the data is damaged or has a newer format. */
export function parseValues(data: SecretData): Change | undefined {
  const stored = VALUES.safeParse(data.reveal()).data
  const credential = ({ login, value, others }: z.infer<typeof CREDENTIAL>): Credential => ({
    login,
    value: sensitive(value),
    others: new Map(Object.entries(others).map(([name, one]) => [name, one === null ? undefined : sensitive(one)])),
  })
  return stored && { old: credential(stored.old), next: credential(stored.new) }
}
