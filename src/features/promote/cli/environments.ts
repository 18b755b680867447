/** `plenum promote` and `plenum compare`: the commands that work on several environments at once. */
import { compareEnvironments } from '../compare.ts'
import { promote, type Promotion, type PromotionPlan } from '../promote.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { openHub, shown } from '../../../core/runtime/open-hub.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { comparedRows, comparisonText, promotionText } from './output.ts'
import { targetPrompts } from './prompts.ts'
import { plural } from '../../../base/text/plural.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { CompareFlags, PromoteFlags } from './options.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { declareNamed } from '../only-there.ts'

export async function promoteCommand(ids: readonly string[], options: PromoteFlags, screen: Screen): Promise<number> {
  const { all = false } = options
  const from = openHub({ ...options, environment: options.from }, silent, 'unchecked')
  const edits = declareNamed(from, openHub({ ...options, environment: options.to }, screen, 'unchecked'), ids)
  const to = edits.result()
  const show = (plan: PromotionPlan): void => screen.print(promotionText(plan, screen.paint, all))
  const approve = async (plan: PromotionPlan): Promise<boolean> => {
    show(plan)
    const question = `Write these changes to environment ${plan.to} at ${plan.address}?`
    for (const path of edits.paths) screen.print(`edits ${shown(path)}`)
    const isApproved = await confirmOrFail({ question }, options, screen)
    if (isApproved) edits.write()
    return isApproved
  }
  const prompts = screen.interactive && options.yes !== true ? targetPrompts(options, screen) : undefined
  const promotion = await interruptible((signal) =>
    promote(from, to, { ...options, ids, approve, prompts, observer: screen, signal }),
  )
  if (promotion.status === 'unchanged' || promotion.status === 'planned') show(promotion.plan)
  screen.document(promotion)
  const status = report(promotion, ids.length > 0, screen)
  if (promotion.status !== 'done' || to.target.kind !== 'remote') return status
  return Math.max(status, await (await import('../../lifecycle/cli/index.ts')).applyAccess(to, options, screen))
}

function report({ plan, status, verified, failed, left }: Promotion, isNamed: boolean, screen: Screen): number {
  const entries = (count: number): string => plural(count, 'entry', 'entries')
  if (status === 'declined') {
    screen.say('nothing was changed')
    return 1
  }
  for (const { address, message, hint, code } of failed) screen.fail(visible(`${address}: ${message}`), hint, code)
  if (verified.length > 0) screen.say(`${entries(verified.length)} written to ${plan.to} and verified`)
  if (status === 'done' && plan.steps.some(({ action }) => action === 'update'))
    screen.say(`to restore an earlier value, run ${plenum('restore ID VERSION', plan.to)}`)
  if (status === 'unfinished')
    screen.fail(
      `${entries(failed.length + left)} not promoted; a partly copied entry may have an old value as its latest version`,
      'run the command again to resume',
      'promotion-unfinished',
    )
  const count = (...actions: string[]): number => plan.steps.filter(({ action }) => actions.includes(action)).length
  const [held, skipped] = [count('held'), count('conflict', 'blocked') + (isNamed ? count('skip') : 0)]
  if (held > 0)
    screen.fail(
      `held back ${entries(held)} that would get a secret or loopback host from ${plan.from}`,
      `to enter values for ${plan.to}, promote in a terminal without --yes. If plenum.yaml or an env file sets the value, add an override. To use the same values, pass --share-secrets`,
      'promotion-held',
    )
  if (skipped > 0) screen.fail(`skipped ${entries(skipped)}`, 'see the plan for the reasons', 'promotion-held')
  if (held + skipped > 0 || status === 'unfinished') return 1
  return status === 'planned' ? 3 : 0
}

export async function compareCommand(words: readonly string[], options: CompareFlags, screen: Screen): Promise<number> {
  const { project, all = false, equal = false } = options
  const first = openHub({ ...options, environment: words[0] ?? '' }, screen, 'unchecked')
  const names = words.slice(2).filter((word) => !first.hub.environments.has(word))
  const others = words.slice(1).filter((word, index) => index === 0 || first.hub.environments.has(word))
  const hubs = [first, ...others.map((environment) => openHub({ ...options, environment }, silent, 'unchecked'))]
  const comparison = await interruptible((signal) =>
    compareEnvironments(hubs, { project, names, observer: screen, signal }),
  )
  screen.print(comparisonText(comparison, screen.paint, { all: all || names.length > 0, equal }))
  screen.document(comparison)
  if (equal) return comparedRows(comparison).every(({ cells }) => cells.every((cell) => cell === 1)) ? 0 : 1
  const isMissing = comparedRows(comparison).some(({ cells }) => cells.includes('missing'))
  const isShared = comparison.sharedSecrets.length > 0
  if (isMissing)
    screen.say(
      `to add a missing entry, run ${plenum('apply', 'ENV')} if plenum.yaml defines its value, or \`plenum promote\` otherwise`,
    )
  if (isShared)
    screen.say(
      `to give an environment a different secret, run ${plenum('set NAME [FIELD]', 'ENV')}. If the field uses an \`env\` reference, first give that environment its own env_files in plenum.yaml`,
    )
  return isMissing || isShared ? 1 : 0
}
