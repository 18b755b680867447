/**
 * Defines the order of resources in a plan. Dependencies come first, such as a mount before its entries. Resources of
 * one kind are sorted by ID in code-unit order.
 *
 * Deletions use the reverse order of kinds, so a role is deleted before its policy. Plenum recognises its own roles by
 * their policies, and would lose track of a role whose policy was already gone.
 */
import type { Change, ResourceKind } from './plan.ts'

const RANK: Readonly<Record<ResourceKind, number>> = {
  mount: 0,
  auth: 1,
  policy: 2,
  role: 3,
  connection: 4,
  variable: 5,
  secret: 6,
}

export function inOrder<T extends Pick<Change, 'kind' | 'address'>>(items: Iterable<T>): T[] {
  return [...items].sort((a, b) => RANK[a.kind] - RANK[b.kind] || compareText(a.address, b.address))
}

export function inExecutionOrder(changes: Iterable<Change>): Change[] {
  const all = [...changes]
  const deletions = all.filter(({ action }) => action === 'delete')
  deletions.sort((a, b) => RANK[b.kind] - RANK[a.kind] || compareText(a.address, b.address))
  return [...inOrder(all.filter(({ action }) => action !== 'delete')), ...deletions]
}

export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
