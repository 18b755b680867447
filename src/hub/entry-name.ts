/** Formats entry names for use in the commands suggested by hints. */
import { shellQuote } from '../airflow/index.ts'
import { plenum } from '../base/findings/command-line.ts'
import { envNameOf } from './env-var-entry.ts'

interface Named {
  readonly kind: string
  readonly id: string
}

/** Returns the shell-quoted id, prefixed with its kind if a declared entry of another kind has the same id. */
export function entryName(declared: readonly Named[], entry: Named): string {
  const { kind, id } = entry
  if (envNameOf(entry) !== undefined) return envNameOf(declared.find((one) => one.id === id) ?? entry) ?? id
  return shellQuote(declared.some((one) => one.id === id && one.kind !== kind) ? `${kind}:${id}` : id)
}

/** Returns the hint for an entry whose newest version is deleted but not destroyed. */
export function restoreHint(declared: readonly Named[], entry: Named, version: number): string {
  return `run ${plenum(`restore ${entryName(declared, entry)} ${version}`)} to restore it`
}
