/** Adds a project to plenum.yaml. */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { setValue } from '../../hub/index.ts'

/** Returns the edit, which is valid and not yet written. @throws {CommandError | ProblemsError} */
export function withProject(open: OpenHub, name: string, owner: string | undefined): FileEdits {
  if (open.hub.projects.some((one) => one.name === name))
    throw new CommandError('entry-exists', `project ${visible(name)} already exists`)
  const edits = new FileEdits(open)
  edits.edit(open.hub.file, (text) => setValue(text, ['projects', name], { ...(owner && { owner }), connections: {} }))
  edits.result()
  return edits
}
