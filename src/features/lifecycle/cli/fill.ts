/** Fills a clone's local Vault: in `plenum up`, or when `run`, `exec` or `ui` is used first. */
import { visible } from '../../../base/sensitive/index.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { openCheckout } from '../../../core/runtime/other-checkout.ts'
import { usesEmbedded, usesService } from '../../../core/runtime/with-vault.ts'
import { askYesNo } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { filledLines } from './clone-output.ts'
import { isAttended } from './enter-missing.ts'
import { hasServiceSettings } from '../../../core/credentials/service-settings.ts'
import { findEmbeddedLoss } from '../../../core/runtime/embedded/missing-store.ts'
import { hasStore } from '../../../core/runtime/store-location.ts'
import { fillClone, type FilledClone } from '../../adopt/index.ts'
import type { UpFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function fill(
  hub: OpenHub,
  options: Pick<UpFlags, 'from' | 'port' | 'dryRun' | 'yes'>,
  signal: AbortSignal,
  observer: Screen,
): Promise<FilledClone | undefined> {
  const { from, port, dryRun } = options
  const isService = hub.target.kind === 'service'
  const mayLack = hub.environment === 'dev' && hub.hub.entries.some(({ external }) => external)
  if (!isService && from === undefined && !(mayLack && usesEmbedded(hub))) return undefined
  const mayAsk = from !== undefined && dryRun !== true && isAttended(options, observer)
  const approveTaking = mayAsk ? (names: readonly string[]) => askToTake(names, from, observer) : undefined
  const clone = await fillClone(hub, { from, port: isService ? port : 0, dryRun, approveTaking, observer, signal })
  if (dryRun !== true && clone.filled.length > 0) observer.say(`${filledLines(clone).join('\n')}\n`)
  if (from !== undefined && clone.filled.length > 0 && hub.hub.store === undefined && openCheckout(hub, from))
    observer.say(`  These are copies: a later change here or in ${from} does not reach the other folder.\n`)
  return clone
}

function askToTake(names: readonly string[], from: string, screen: Screen): Promise<boolean> {
  screen.say([`These values differ in ${visible(from)}:`, ...names.map((name) => `  ${visible(name)}`)].join('\n'))
  screen.say(`If you take them, ${plenum('restore')} can bring back yours.`)
  return askYesNo("Replace this clone's values?", false, screen.io)
}

/** Call it before applying, or newly generated values would take the place of those in the folder's old store. */
export async function fillOnFirstUse(hub: OpenHub, signal: AbortSignal, screen: Screen): Promise<void> {
  const isNew = usesEmbedded(hub) && !hasStore(hub.run.home) && findEmbeddedLoss(hub) === undefined
  if (isNew || (usesService(hub) && !hasServiceSettings(hub))) await fill(hub, {}, signal, screen)
}
