/**
 * A repository's files can tell Plenum to contact a server or run a command. This module gets the user's consent first,
 * from a saved answer, `--trust` or a prompt.
 */
import { describeFailure } from '../base/findings/failure.ts'
import { visible } from '../base/sensitive/index.ts'
import { configFolder } from '../core/runtime/config-folder.ts'
import { isRecorded, recordConsent } from '../core/runtime/consent-records.ts'
import { type Consent, type ConsentRequest, describeRequest } from '../core/runtime/consent.ts'
import { type ConsentSituation, consentRule, probeAction } from './consent-rule.ts'
import { askYesNo } from './question.ts'
import type { Screen } from './screen.ts'

/**
 * Creates the trust check for one run of a command. Decisions are cached, so a long-running command does not prompt
 * again when it reconnects.
 */
export function createConsent(situation: Omit<ConsentSituation, 'interactive'>, screen: Screen): Consent {
  const full = { ...situation, interactive: screen.interactive }
  const rule = consentRule(full)
  // Look up the config folder only when it is needed. Users without a home folder can then still run offline commands.
  const config = () => configFolder({ env: situation.processEnv })
  const decisions = new Map<string, Promise<boolean>>()
  let previous: Promise<unknown> = Promise.resolve()

  const decide = async (request: ConsentRequest): Promise<boolean> => {
    if (request.kind === 'probe' && situation.dryRun === true) return false
    if (isRecorded(config(), request)) return true
    const action = request.kind === 'probe' ? probeAction(full) : rule.action
    if (action === 'refuse') return false
    if (action === 'ask' && !(await askYesNo(questionOf(request), false, screen.io))) return false
    const what = visible(describeRequest(request))
    if (action === 'announce') {
      screen.say(`${request.kind === 'server' ? 'using' : 'running'} ${visible(request.target)}`)
      return true
    }
    try {
      recordConsent(config(), request, new Date())
      if (action === 'accept') screen.say(`now trusted for this folder: ${what}`)
    } catch (error) {
      screen.warn(`could not save your consent: ${describeFailure(error).problems[0]?.message}`)
    }
    return true
  }

  return {
    obtain(request) {
      const key = JSON.stringify(request)
      // Show one prompt at a time, even if a command opens several Vaults concurrently.
      const decision = decisions.get(key) ?? previous.then(() => decide(request))
      decisions.set(key, decision)
      previous = decision
      return decision
    },
    isWithheld: (request) => rule.isInspecting && rule.action !== 'accept' && !isRecorded(config(), request),
  }
}

function questionOf(request: ConsentRequest): string {
  const verb = request.kind === 'server' ? 'connect to' : 'run'
  return visible(`Trust the files in ${request.folder} and ${verb} ${describeRequest(request)}?`)
}
