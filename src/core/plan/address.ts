/**
 * Helpers for the resources in a plan. A resource's address is its kind and ID in one string, such as
 * `connection:my_db`.
 */
import type { Actual, Address, Desired, EntryKind, ResourceKind, SettingsKind } from './plan.ts'

export function addressOf(kind: ResourceKind, id: string): Address {
  return `${kind}:${id}`
}

export function idOf(address: string): string {
  return address.slice(address.indexOf(':') + 1)
}

export function isSettings<One extends Desired | Actual>(one: One): one is Extract<One, { kind: SettingsKind }> {
  return one.kind === 'mount' || one.kind === 'auth' || one.kind === 'policy' || one.kind === 'role'
}

export function isEntry<One extends Desired | Actual>(one: One): one is Extract<One, { kind: EntryKind }> {
  return one.kind === 'connection' || one.kind === 'variable' || one.kind === 'secret'
}
