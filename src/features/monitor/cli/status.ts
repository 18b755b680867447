/** `plenum status`: prints the status report, and exits with status 1 if there are problems. */
import { plural } from '../../../base/text/plural.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { readStatus } from '../status.ts'
import { statusLines } from './status-lines.ts'

export async function status(options: GlobalOptions, screen: Screen): Promise<number> {
  const open = openHub(options, screen, 'unchecked')
  const sections = await interruptible((signal) => readStatus(open, { signal }))
  const { hub, environment } = open
  const problems = sections.flatMap(({ findings }) => findings).filter(({ state }) => state === 'problem').length
  const isWhole = sections.every(({ findings }) => findings.every(({ state }) => state !== 'not-checked'))
  const clean = sections.some(({ state }) => state === 'ok')
    ? `no problems${isWhole ? '' : ' found (some checks were skipped)'}`
    : 'nothing to check yet'
  const verdict = problems > 0 ? plural(problems, 'problem') : clean
  screen.print(`${screen.paint.bold(`${hub.name} (${environment})`)}: ${verdict}\n`)
  for (const line of statusLines(sections, screen)) screen.print(line)
  screen.document({ hub: hub.name, environment, problems, sections })
  return problems === 0 ? 0 : 1
}
