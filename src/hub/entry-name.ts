/** How the commands in a hint name an entry. */
import { shellQuote } from '../airflow/index.ts'

interface Named {
  readonly kind: string
  readonly id: string
}

/** The id, with its kind only if one of the `declared` entries has the same id and another kind. */
export function entryName(declared: readonly Named[], { kind, id }: Named): string {
  return shellQuote(declared.some((one) => one.id === id && one.kind !== kind) ? `${kind}:${id}` : id)
}

/** For an entry whose newest version is deleted, but not destroyed. */
export function restoreHint(declared: readonly Named[], entry: Named, version: number): string {
  return `\`plenum restore ${entryName(declared, entry)} ${version}\` brings it back`
}
