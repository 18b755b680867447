/** Implements `plenum declare`: shows the declarations to be added and asks for confirmation. */
import { plural } from '../../../base/text/plural.ts'
import { table } from '../../../base/text/table.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type DeclarationReview, declareEntries } from '../declare.ts'
import type { DeclareFlags } from './options.ts'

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
