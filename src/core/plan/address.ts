/** The address of a thing in a plan: its kind and its id in one text, such as `connection:my_db`. */
import type { Address, ResourceKind } from './plan.ts'

export function addressOf(kind: ResourceKind, id: string): Address {
  return `${kind}:${id}`
}

export function idOf(address: Address): string {
  return address.slice(address.indexOf(':') + 1)
}
