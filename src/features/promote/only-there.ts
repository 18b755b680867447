/** Declares, for the target of a promotion, named entries that only the source has so far. */
import { declareNew } from '../../core/entries/declarations.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { parseName } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { keysInProject } from '../../hub/edit/declaration-path.ts'
import { type DeclaredEntry, overridePath, writtenAt } from '../../hub/index.ts'
import { envVarsNamed } from '../../hub/pages.ts'

/** Whether the entry was set in this environment alone. */
export const isOnlyHere = ({ external, override }: DeclaredEntry): boolean => external && override?.isOnlyHere === true

/** Returns the source's entries that the target does not declare. */
export function onlyInSource(from: OpenHub, to: OpenHub): DeclaredEntry[] {
  const known = new Set(to.hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  return from.hub.entries.filter((one) => isOnlyHere(one) && !known.has(`${one.kind}:${one.id}`))
}

/** The edits are valid, and not yet written. @throws {CommandError | ProblemsError} */
export function declareNamed(from: OpenHub, to: OpenHub, names: readonly string[]): FileEdits {
  const edits = new FileEdits(to)
  const isNamed = (entry: DeclaredEntry, name: string): boolean => {
    const { kind = entry.kind, id } = parseName(name)
    return (kind === entry.kind && id === entry.id) || envVarsNamed(from.hub, name).some((one) => one.entry === entry)
  }
  for (const entry of onlyInSource(from, to).filter((one) => names.some((name) => isNamed(one, name)))) {
    const { file, keys } = overridePath(from.hub, entry, from.environment)
    declareNew(edits.result(), edits, entry.project, keysInProject(entry), writtenAt(edits.text(file), keys) ?? {})
  }
  edits.result()
  return edits
}
