/**
 * `plenum sync`: continuously keeps Vault up to date with Airflow's database. `--once` runs a single sync cycle, and
 * `--dry-run` only shows what that cycle would do. `sync status` and `sync undelete` are implemented in separate files.
 */
import { NOTIFY_SQL } from '../../../airflow/db/index.ts'
import { describeFailure } from '../../../base/findings/failure.ts'
import { type OpenHub, openHub } from '../../../core/runtime/open-hub.ts'
import { followDatabase, isInStep, type SyncCall, syncOnce } from '../sync.ts'
import { ReportFilter, type Outcome, type SyncEvent, SyncStatus } from '../model/index.ts'
import { keepHeapSmall } from '../../../terminal/heap.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { writeService } from '../../../terminal/schedule.ts'
import { describeSyncService } from '../unit.ts'
import { FORMAT_VERSION, type Screen } from '../../../terminal/screen.ts'
import { listenForStatus } from '../../../terminal/status-listener.ts'
import { CONFLICT_HINT, countText, eventJson, objectLine, seconds } from './output.ts'
import type { SyncFlags } from './options.ts'
import { printableJson } from '../../../base/text/printable.ts'

export async function sync(options: SyncFlags, screen: Screen): Promise<number> {
  try {
    const hub = openHub(options, screen, 'unchecked')
    if (options.schedule !== undefined) {
      const port = options.listen === 'none' ? undefined : options.listen.port
      return await writeService(hub, { ...(await describeSyncService(options, screen.argv)), port }, options, screen)
    }
    return await interruptible(async (signal) => {
      const reporter = new SyncReporter(screen)
      const call: SyncCall = {
        options,
        onOutcome: (address, outcome) => reporter.outcome(address, outcome),
        onEvent: (event) => reporter.tell(event),
        observer: screen,
        signal,
      }
      return options.once === true || options.dryRun === true
        ? onePass(hub, call, options, screen)
        : follow(hub, call, options, reporter, screen)
    })
  } catch (error) {
    if (!screen.json) throw error
    // Print the error as a single line of JSON like every other event, because consumers parse the output line by line.
    const { problems, status } = describeFailure(error)
    for (const { code, message, hint } of problems) screen.fail(message, hint, code)
    screen.io.stdout.write(
      `${printableJson(JSON.stringify({ at: new Date().toISOString(), event: 'failed', errors: problems, formatVersion: FORMAT_VERSION }))}\n`,
    )
    return status
  }
}

export function printTrigger(screen: Screen): number {
  if (screen.json) screen.document({ sql: NOTIFY_SQL })
  else screen.io.stdout.write(NOTIFY_SQL)
  return 0
}

async function onePass(hub: OpenHub, call: SyncCall, { port, dryRun }: SyncFlags, screen: Screen): Promise<number> {
  const { result, outcomes } = await syncOnce(hub, { ...call, port })
  screen.say(`${dryRun === true ? 'nothing was written; ' : ''}${countText(outcomes)}`)
  return isInStep({ result, outcomes }) ? 0 : 1
}

async function follow(
  hub: OpenHub,
  call: SyncCall,
  { interval, fullEvery, listen }: SyncFlags,
  reporter: SyncReporter,
  screen: Screen,
): Promise<number> {
  keepHeapSmall()
  await followDatabase(hub, {
    ...call,
    intervalMs: interval,
    fullEveryMs: fullEvery,
    async onStart({ from, to, outcomes }) {
      const status = new SyncStatus(Date.now, interval, outcomes)
      reporter.subscribe((event) => status.note(event))
      const listener = listen === 'none' ? undefined : await listenForStatus(listen, status)
      screen.say(`plenum sync: ${hub.hub.name}: ${from} -> ${to}, every ${seconds(interval)}`)
      if (listener !== undefined) screen.say(`  ${listener.url}/healthz and /metrics`)
      let isFirst = true
      reporter.subscribe((event) => {
        if (event.kind !== 'pass' || !isFirst) return
        isFirst = false
        screen.say(
          `  ${countText(outcomes())} (${seconds(event.durationMs)}); watching for changes, press Ctrl-C to stop`,
        )
      })
      return async () => listener?.close()
    },
  })
  screen.say('plenum sync: stopped')
  return 0
}

/**
 * Reports sync events as text or JSON and forwards them to listeners. Repeated outcomes and findings are reported only
 * once.
 */
class SyncReporter {
  readonly #screen: Screen
  readonly #filter = new ReportFilter()
  readonly #listeners: ((event: SyncEvent) => void)[] = []
  /** The hint for the current outage. It is shown only once per outage. */
  #hint: string | undefined

  constructor(screen: Screen) {
    this.#screen = screen
  }

  subscribe(listener: (event: SyncEvent) => void): void {
    this.#listeners.push(listener)
  }

  outcome(address: string, outcome: Outcome): void {
    if (this.#filter.isNews(address, outcome)) this.tell({ kind: 'object', address, outcome })
  }

  tell(event: SyncEvent): void {
    for (const listener of this.#listeners) listener(event)
    if (event.kind === 'pass') {
      for (const finding of this.#filter.newFindings(event.result.findings ?? []))
        this.tell({ kind: 'finding', finding })
      // Do not report sync cycles that found no changes, because there are thousands of them a day.
      if (event.result.kind === 'changes' && event.result.looked === 0) return
    }
    if (this.#screen.json) this.#screen.io.stdout.write(`${printableJson(eventJson(event, Date.now()))}\n`)
    else this.#show(event)
  }

  #show(event: SyncEvent): void {
    const screen = this.#screen
    switch (event.kind) {
      case 'object': {
        const { outcome, address } = event
        // Do not show an update that changed only sync's bookkeeping metadata, unless it resolved a conflict.
        if (outcome.kind === 'recorded' && outcome.conflict === undefined) return
        screen.print(objectLine(address, outcome, screen.paint))
        if (outcome.kind === 'conflict') screen.say(`      ${CONFLICT_HINT}`)
        return
      }
      case 'finding': {
        const { severity, code, where, id, text, hint } = event.finding
        const message = `${where}${id === undefined ? '' : ` (${id})`}: ${text}`
        if (severity === 'error') screen.fail(message, hint, code)
        else screen.warn(message, hint, code)
        return
      }
      case 'trouble': {
        const { trouble, retryInMs } = event
        const isNew = trouble.hint !== this.#hint
        this.#hint = trouble.hint
        screen.fail(
          `${trouble.text}; retrying in ${seconds(retryInMs)}`,
          isNew ? trouble.hint : undefined,
          trouble.code,
        )
        return
      }
      case 'recovered':
        this.#hint = undefined
        screen.say(`recovered after ${seconds(event.afterMs)}`)
        return
      case 'pass':
        return
    }
  }
}
