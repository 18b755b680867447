/** The values of a revoked entry: remembers them, and says where they are still stored. */
import { unlessDenied } from '../../core/apply/index.ts'
import { readContent } from '../../core/entries/content.ts'
import { type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { variablePlaces } from '../../core/entries/variable-places.ts'
import { isSecretValue, recordRevoked, RevokedValues } from '../../core/replaced/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { describeReference } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'

/** False if this token may not. @throws {CommandError | VaultError} */
export async function rememberValues(session: Session, entries: readonly Entry[]): Promise<boolean> {
  const versioned = entries.map((entry) => ({ ...entry, version: versionOf(entry) }))
  return (await unlessDenied(() => recordRevoked(session, versioned))) !== 'hidden'
}

/** Where the old value stays after Vault has a new one. */
export function sourcesToUpdate(open: OpenHub, entry: Entry): string[] {
  return [...(entry.declared?.fields ?? [])].flatMap(([field, one]) => {
    if (one.kind === 'env')
      return `${visible(field)} comes from ${one.name} in ${variablePlaces(open, entry, one.name)}`
    return one.kind === 'file' ? `${visible(field)} comes from ${describeReference(one, open.hub)}` : []
  })
}

/** The fields that still have a revoked value, such as `password of connection broker`. @throws {CommandError | VaultError} */
export async function notReplaced(session: Session, entries: readonly Entry[]): Promise<string[]> {
  const revoked = new RevokedValues(session)
  const found: string[] = []
  for (const entry of entries) {
    const { fields = new Map() } = (await readContent(session, entry)) ?? {}
    for (const [field, value] of fields)
      if (isSecretValue(entry, fields, field) && (await revoked.has(entry, field, value)))
        found.push(`${visible(field)} of ${titleOf(entry)}`)
  }
  return found
}
