/** Starts the embedded server for the duration of one command, and reports what was applied at startup. */
import { abridged } from '../../../base/text/plural.ts'
import type { UpReport } from '../../../core/reconcile/up-report.ts'
import { hasOtherDeclarations } from '../../../core/runtime/last-applied.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { type HubOptions, type OpenHub, openHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { findRunning } from '../../../core/runtime/embedded/running.ts'
import { isTemporary } from '../../../core/runtime/embedded/temporary-server.ts'
import { usesEmbedded, usesLocalVault, usesService } from '../../../core/runtime/with-vault.ts'
import { fillHint } from '../../../core/verify/hints.ts'
import { applySummary } from '../../../terminal/apply-output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { HeldServer } from '../hold-server.ts'
import { upProblems } from './up-output.ts'
import { showPreparation } from './up-preview.ts'
import { findRunningService } from '../../../core/runtime/service/running.ts'
import { hasServiceSettings } from '../../../core/credentials/service-settings.ts'
import { fillOnFirstUse } from './fill.ts'

/**
 * Keeps the embedded server running until the caller calls `release`. Returns undefined if the environment
 * uses an external Vault, or `plenum up` is already running the server. The OpenBao service is
 * prepared only if it is stopped or Airflow's files are missing.
 */
export async function holdOnDemand(
  options: HubOptions,
  signal: AbortSignal,
  observer: Screen,
): Promise<HeldServer | undefined> {
  const hub = await hubToHold(options)
  if (hub === undefined) return undefined
  await fillOnFirstUse(hub, signal, observer)
  const { holdServer } = await import('../hold-server.ts')
  return holdServer(hub, { observer, signal })
}

/** The dry run of `holdOnDemand`. Prints the plan and returns the changes that a real run would make, if any. */
export async function previewOnDemand(options: HubOptions, signal: AbortSignal, screen: Screen): Promise<string[]> {
  const hub = await hubToHold(options)
  if (hub === undefined) return []
  const { previewHold } = await import('../hold-server.ts')
  const [running, how] = usesService(hub)
    ? [await findRunningService(hub), 'in the background']
    : [await findRunning(hub.run), 'until the command exits']
  const start = running === undefined ? how : undefined
  return showPreparation(hub, await previewHold(hub, { observer: screen, signal }), start, screen)
}

async function hubToHold(options: HubOptions): Promise<OpenHub | undefined> {
  const hub = openHub(options, silent, 'unchecked')
  if (usesLocalVault(hub) && hasOtherDeclarations(hub)) return reopenHub(hub, 'by-project')
  if (usesService(hub)) {
    const isReady = hasServiceSettings(hub) && (await findRunningService(hub)) !== undefined
    return isReady ? undefined : reopenHub(hub, 'by-project')
  }
  if (!usesEmbedded(hub)) return undefined
  if ((await findRunning(hub.run)) !== undefined && !isTemporary(hub)) return undefined
  return reopenHub(hub, 'by-project')
}

export function reportStartupApply(report: UpReport, screen: Screen): void {
  if (report.apply.done.length > 0) screen.say(`plenum: ${applySummary(report.apply)}`)
  const { missing, verify } = report
  const absent = new Set<string>(missing)
  // The command itself names each variable that it cannot set.
  const lookups = verify.lookups.filter(({ kind, id }) => kind !== 'env' && !absent.has(`${kind}:${id}`))
  const isolation = verify.isolation.filter(
    ({ problem }) => missing.length === 0 || !problem?.text.startsWith('404 on'),
  )
  const leftAlone = report.leftAlone.filter(({ address }) => missing.length < 2 || !absent.has(address))
  for (const line of upProblems(
    { ...report, leftAlone, verify: { ...verify, lookups, isolation } },
    screen.stderrPaint,
  ))
    screen.sayAlways(line)
  if (missing.length > 1) screen.sayAlways(`! no values on this machine for ${abridged(missing, 8)}\n  ${fillHint()}`)
}
