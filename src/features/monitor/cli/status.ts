/** `plenum status`: prints the status report, and exits with status 1 if there are problems. */
import { visible } from '../../../base/sensitive/index.ts'
import { spanText } from '../../../base/text/span.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { passes } from '../../../hub/formats/check-result.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { STATUS_OPTIONS } from './options.ts'
import { findUnwiredServices } from '../../adopt/index.ts'
import { readStatus } from '../status.ts'
import { briefLines, statusLines, verdictOf } from './status-lines.ts'
import { requireLocalAllowed } from '../../../core/runtime/local-vault.ts'

export async function status(options: Flags<typeof STATUS_OPTIONS>, screen: Screen): Promise<number> {
  const open = openHub(options, screen, 'unchecked')
  if (!open.env.get('VAULT_ADDR')) requireLocalAllowed(open)
  const { sections, checks, brief, hosts } = await interruptible((signal) =>
    readStatus(open, { signal, findUnwiredServices }),
  )
  const { hub, environment } = open
  const isEmpty = hub.entries.length + brief.problems.length + brief.warnings.length === 0
  const verdict = isEmpty ? 'no secrets are declared yet' : verdictOf(brief)
  const problems = sections.flatMap(({ findings }) => findings).filter(({ state }) => state === 'problem').length
  screen.print(`${screen.paint.bold(`${hub.name} (${environment})`)}: ${verdict}`)
  const compose = open.served && { environment: open.served.environment }
  const isInPods = open.target.airflowLocation?.kubernetes !== undefined
  if (compose !== undefined && !isInPods && (options.verbose || problems === 0 || compose.environment !== environment))
    screen.print(`this folder's containers read ${compose.environment}`)
  for (const { host, reportedAt } of hosts)
    screen.print(
      `${visible(host)} last reported ${spanText(Math.max(0, Date.now() - Date.parse(reportedAt)) / 1000)} ago`,
    )
  const lines = options.verbose ? ['', ...statusLines(sections, screen)] : briefLines(brief, screen)
  for (const line of lines) screen.print(line)
  const ok = passes(checks, options.strict)
  if (!ok && problems === 0) screen.say('failed because of --strict: some checks could not run')
  screen.document({ hub: hub.name, environment, compose, ok, problems, sections, checks, hosts })
  return ok ? 0 : 1
}
