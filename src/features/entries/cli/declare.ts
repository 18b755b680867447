/** `plenum declare` and `plenum add project`, which write declarations and no value. */
import { plural } from '../../../base/text/plural.ts'
import { table } from '../../../base/text/table.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { openHub, shown } from '../../../core/runtime/open-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type DeclarationReview, declareEntries } from '../declare.ts'
import { type DeclareFlags, type AddProjectFlags } from './options.ts'
import { withProject } from '../add-project.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function declare(options: DeclareFlags, screen: Screen, names: readonly string[]): Promise<number> {
  const { project, dryRun: isDryRun = false } = options
  const approve = async ({ entries, files, notes }: DeclarationReview): Promise<boolean> => {
    const action = `declare ${plural(entries.length, 'entry', 'entries')} as external`
    const lines = [
      screen.paint.bold(action),
      ...table(entries.map((one) => ['', `+ ${one.kind}`, visible(one.id), `project ${one.project}`])),
      ...files.map((file) => `  edits ${file}`),
      ...notes.map((note) => screen.paint.warn(`  ! ${visible(note)}`)),
    ]
    screen.print(lines.join('\n'))
    return !isDryRun && confirmOrFail(action, options, screen)
  }
  const hub = openHub(options, screen, 'unchecked')
  const declared = await interruptible((signal) =>
    declareEntries(hub, names, { project, isDryRun, approve, observer: screen, signal }),
  )
  screen.document(declared)
  const { status, files } = declared
  if (status === 'saved') screen.say(`entries declared; no values were changed. Commit ${files.join(', ')}`)
  else screen.say(status === 'unchanged' ? 'nothing to declare' : 'nothing was changed')
  return status === 'declined' && !isDryRun ? 1 : 0
}

export function addProject(options: AddProjectFlags, screen: Screen, name: string): number {
  const edits = withProject(openHub(options, screen, 'unchecked'), name, options.owner)
  const files = edits.paths.map((path) => shown(path))
  if (options.dryRun === true) return concludeDryRun(screen, [`add project ${name} to ${files.join(', ')}`])
  edits.write()
  screen.say(`added project ${name} to ${files.join(', ')}: pass --project ${name} to ${plenum('add')} and \`set\``)
  screen.document({ project: name, files })
  return 0
}
