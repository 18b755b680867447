/**
 * Builds the desired state that is compared with Vault: the mount, the auth methods, the policies and roles from
 * `access`, and every entry. An entry's fields are represented by fingerprints of the values that would be stored.
 *
 * Pure. The input values are wrapped as sensitive, and the output contains only their fingerprints.
 */
import {
  assembleData,
  type CustomMetadata,
  flattenData,
  type Hub,
  type HubAccess,
  type MarkedSource,
  marksOf,
  locationOfRole,
  platformMethods,
  type ResolvedEntry,
  type ResolvedField,
  roleIdOf,
  SOURCE,
  vaultNameOf,
  vaultRoles,
} from '../../hub/index.ts'
import { type FingerprintKey, fingerprint, type Json, type Sensitive } from '../../base/sensitive/index.ts'
import { addressOf } from './address.ts'
import type { Desired, DesiredEntry, DesiredField } from './plan.ts'
import { findProject } from '../../hub/layout.ts'
import { addHint } from '../../hub/external.ts'
import { fieldsKeptByRule } from '../../hub/rotation-methods.ts'

export function desiredState(
  hub: Hub,
  access: HubAccess,
  resolved: readonly ResolvedEntry[],
  key: FingerprintKey,
): Desired[] {
  return [
    { kind: 'mount', address: addressOf('mount', hub.vault.mount), settings: { type: 'kv', version: '2' } },
    { kind: 'auth', address: addressOf('auth', access.authMount), settings: { type: 'approle' } },
    ...platformMethods(access).map(({ mount, kind }): Desired => {
      return { kind: 'auth', address: addressOf('auth', mount), settings: { type: kind }, isForeign: true }
    }),
    ...[...access.policies].map(([name, text]): Desired => {
      return { kind: 'policy', address: addressOf('policy', name), settings: { rules: text } }
    }),
    ...vaultRoles(access).map((role): Desired => {
      return { kind: 'role', address: addressOf('role', roleIdOf(locationOfRole(role))), settings: role.settings }
    }),
    ...resolved.map((one) => desiredEntry(hub, one, key)),
  ]
}

/**
 * Returns the custom_metadata that labels an entry as managed by Plenum. Omits the key that records which version
 * Plenum wrote.
 */
export function entryMarks(hub: Hub, { entry, metadata }: Pick<ResolvedEntry, 'entry' | 'metadata'>): CustomMetadata {
  const owner = findProject(hub.projects, entry.project)?.owner
  return { ...metadata, ...marksOf({ hub: hub.name, project: entry.project, owner, source: sourceOf(metadata) }) }
}

function sourceOf(metadata: CustomMetadata | undefined): MarkedSource | undefined {
  const source = metadata?.[SOURCE]
  return source === 'import' || source === 'sync' ? source : undefined
}

function desiredEntry(hub: Hub, one: ResolvedEntry, key: FingerprintKey): DesiredEntry {
  const { entry, fields } = one
  const { kind, id, path, copies, external } = entry
  return {
    kind,
    address: addressOf(kind, id),
    path,
    copies,
    team: hub.teams === 'apart' ? vaultNameOf(hub, entry.project) : undefined,
    ...(entry.formerIds && { formerIds: entry.formerIds }),
    external,
    ...(entry.shape && { addHint: addHint(entry) }),
    fields: external ? new Map() : desiredFields(kind, fields, key),
    ...(entry.rotate && { kept: fieldsKeptByRule(entry) }),
    metadata: entryMarks(hub, one),
  }
}

/**
 * Returns the declared fields as they would be read back from Vault. Storing an entry omits or normalizes some values,
 * so known values are converted to the stored format and back. Otherwise the plan would report false differences.
 */
function desiredFields(
  kind: DesiredEntry['kind'],
  fields: ReadonlyMap<string, ResolvedField>,
  key: FingerprintKey,
): Map<string, DesiredField> {
  const known = new Map<string, Sensitive<Json>>()
  const desired = new Map<string, DesiredField>()
  for (const [name, field] of fields) {
    if (field.kind === 'value') known.set(name, field.value)
    else if (field.kind === 'keep') desired.set(name, { kind: 'keep' })
    else desired.set(name, { kind: 'same', path: field.path, field: field.field })
  }
  for (const [name, value] of flattenData(kind, assembleData(kind, known))) {
    desired.set(name, { kind: 'exact', fingerprint: fingerprint(value, key) })
  }
  return desired
}
