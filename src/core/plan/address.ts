/** The kind of a thing in a plan, and its address: its kind and its id in one text, such as `connection:my_db`. */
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
