/** `plenum status`: prints the status report, and exits with status 1 if there are problems. */
import { plural } from '../../../base/text/plural.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { type CheckResult, passes, NOT_ASKED, VERDICT } from '../../../hub/check-result.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { STRICT } from '../../../terminal/shared-options.ts'
import { readStatus } from '../status.ts'
import { statusLines } from './status-lines.ts'
import { requireLocalAllowed } from '../../../core/runtime/local-vault.ts'

export async function status(options: Flags<typeof STRICT>, screen: Screen): Promise<number> {
  const open = openHub(options, screen, 'unchecked')
  if (!open.env.get('VAULT_ADDR')) requireLocalAllowed(open)
  const { sections, checks } = await interruptible((signal) => readStatus(open, { signal }))
  const { hub, environment } = open
  const problems = sections.flatMap(({ findings }) => findings).filter(({ state }) => state === 'problem').length
  const clean = sections.some(({ state }) => state === 'ok') ? cleanVerdict(checks) : 'nothing to check yet'
  const verdict = problems > 0 ? plural(problems, 'problem') : clean
  screen.print(`${screen.paint.bold(`${hub.name} (${environment})`)}: ${verdict}`)
  const compose = open.served && { environment: open.served.environment }
  screen.print(compose === undefined ? '' : `this folder's containers read ${compose.environment}\n`)
  for (const line of statusLines(sections, screen)) screen.print(line)
  const ok = passes(checks, options.strict)
  if (!ok && problems === 0) screen.say('failed because of --strict: some checks could not run')
  screen.document({ hub: hub.name, environment, compose, ok, problems, sections, checks })
  return ok ? 0 : 1
}

function cleanVerdict(checks: readonly CheckResult[]): string {
  const others = checks.filter(({ code }) => code !== VERDICT)
  const isWhole = passes(others, true)
  if (checks.some(({ code, state }) => code === VERDICT && state === 'ok'))
    return isWhole ? 'no problems' : 'partly checked'
  return `${isWhole ? 'no problems found here' : 'partly checked'}; ${NOT_ASKED}`
}
