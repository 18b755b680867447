/** `plenum rotate ID --every`: drafts an entry's rotation rule for plenum.yaml. Vault stays as it is. */
import { usageError } from '../../base/findings/failure.ts'
import { titleOf } from '../../core/entries/entry.ts'
import { findWhole } from '../../core/entries/env-vars.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { type EntryOptions, inSession, nameOf } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { decidingPath, type DeclaredEntry, overridePath, type RotationRule, writtenAt } from '../../hub/index.ts'
import { setOverride } from '../../hub/edit/yaml-edit.ts'
import { isSameJson } from '../../base/sensitive/index.ts'
import { isMapping, type Mapping } from '../../hub/value.ts'
import { suggestDeclaration, withSuggestion } from './declaration.ts'
import { rotatableFields } from './subject.ts'

export interface DraftedRule {
  /** Valid, and not yet written. */
  readonly edits: FileEdits
  readonly title: string
  /** The entry's name on a command line. */
  readonly name: string
  readonly rule: RotationRule | undefined
  /** Whether the rule is only for the selected environment. */
  readonly isOverride: boolean
}

/** An existing rule only gets the new period. @throws {CommandError | ProblemsError | VaultError} */
export function draftRule(open: OpenHub, name: string, every: string, options: EntryOptions): Promise<DraftedRule> {
  return inSession(open, options, 'look', async (session) => {
    const { hub, environment } = session
    const entry = await findWhole(session, name, `rotate --every ${every}`)
    const { declared } = entry
    if (declared === undefined)
      throw usageError(
        `${titleOf(entry)} is not in plenum.yaml`,
        `run ${plenum(`declare ${nameOf(session, entry)}`)} first`,
      )
    const suggestion =
      declared.rotate === undefined
        ? suggestDeclaration(entry, await rotatableFields(session, entry), every)
        : { isWhole: false, keys: { rotate: { every } } }
    // The keys have this environment's port and fields, which would replace those of the other environments.
    const isOwn = declared.override?.isOnlyHere === true || (hub.environments.size > 1 && suggestion.isWhole)
    const { file, keys } = isOwn ? overridePath(hub, declared, environment) : decidingPath(hub, declared, 'rotate')
    const edits = new FileEdits(session)
    edits.edit(file, (text) =>
      withRule(text, keys, withSuggestion(entry, writtenAt(text, keys), suggestion), suggestion.isWhole),
    )
    const isSame = (one: DeclaredEntry): boolean => one.path === declared.path
    const rule = edits.result().hub.entries.find(isSame)?.rotate
    return { edits, title: titleOf(entry), name: nameOf(session, entry), rule, isOverride: isOwn }
  })
}

/** Writes key by key, so that a new declaration gets a line for each, and an old one keeps its comments. */
function withRule(text: string, keys: readonly string[], wanted: Mapping, isWhole: boolean): string {
  const start = isWhole || !isMapping(writtenAt(text, keys)) ? setOverride(text, keys, {}) : text
  return Object.entries(wanted).reduce(
    (edited, [key, value]) =>
      isSameJson(writtenAt(edited, [...keys, key]), value) ? edited : setOverride(edited, [...keys, key], value),
    start,
  )
}
