/**
 * Implements `plenum up`: applies plenum.yaml, issues credentials, writes Airflow's settings and verifies Airflow's
 * lookups. If the environment uses the embedded server, the command starts that server first and keeps it running.
 */
import { resolveIncluded } from '../../../core/reconcile/left-out.ts'
import { findHub, type OpenHub, openHub, peekHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import type { Endpoint } from '../../../core/runtime/endpoint.ts'
import { warnOfUntried } from '../../../core/reconcile/verify-roles.ts'
import { hasSameStore, separateIfGiven } from '../../../core/runtime/other-checkout.ts'
import { usesEmbedded } from '../../../core/runtime/with-vault.ts'
import { untriedRoles, withoutUntried } from '../../../core/verify/index.ts'
import { isAllWell, type UpReport } from '../../../core/reconcile/up-report.ts'
import { canListProcesses } from '../../../core/workloads/local-processes.ts'
import { isDevelopment } from '../../../hub/local-vault.ts'
import {
  bringUpHere,
  bringUpThere,
  placeToBringUp,
  previewUp,
  type StartedHub,
  type UpPlace,
  warnOfVaultAddr,
} from '../up.ts'
import { planDocument, renderPlan } from '../../../core/plan/index.ts'
import { reportFailureToParent, reportToParent, startDetached, withWarningsToParent } from './detached.ts'
import { keepHeapModest } from '../../../terminal/heap.ts'
import { interruptible, watchInterruption } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { DEV_WARNING, renderUp, upDocument, upProblems } from './up-output.ts'
import { reportMember } from './up-member.ts'
import { confirmApply } from '../../../terminal/apply-report.ts'
import type { UpFlags } from './options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { showPreparation } from './up-preview.ts'
import { addressAt, atAnyPort, canListen, portFor } from '../../../core/runtime/embedded/ports.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { missingLines, plannedFills, withClone } from './clone-output.ts'
import { enterMissing } from './enter-missing.ts'
import { warnOfReplacedBackend } from '../replaced-backend.ts'
import { bringUpService } from '../up-service.ts'
import { claimServiceStore } from '../../../core/runtime/service/claim.ts'
import { findRunningService } from '../../../core/runtime/service/running.ts'
import { deployedLocation } from '../../../core/workloads/location.ts'
import { staleContainers } from '../../../core/workloads/stale-mounts.ts'
import { mayShareStore } from '../../../terminal/share-store.ts'
import { isLinked, linkCompose } from '../../../core/runtime/compose-links.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { chooseServed, warnOfKeptRows, withContainers } from '../choose-served.ts'
import { findCheckoutContainers } from '../../../core/workloads/checkout-containers.ts'
import { isOnDemand, isUnannounced, keepOnDemand } from '../../../core/runtime/embedded/on-demand.ts'
import { isTemporary } from '../../../core/runtime/embedded/temporary-server.ts'
import { shareStore } from '../../../core/runtime/embedded/missing-store.ts'
import { isInPipeline } from '../../../terminal/consent-rule.ts'
import { COMPARISON } from '../../../core/switch-over/require-same.ts'
import { fill } from './fill.ts'
import { type FilledClone, requireCloneUnchanged, warnOfUnwiredServices } from '../../adopt/index.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'
import { requireCurrentWiring } from '../../../core/runtime/old-wiring.ts'
import { nameOf } from '../../../core/entries/find.ts'
import { abridged } from '../../../base/text/plural.ts'

type Filled = UpFlags & {
  readonly clone?: FilledClone | undefined
  /** Set if the folder is about to be linked to an external Vault, and has had at most its own. */
  readonly firstLink: { readonly wasLinked: boolean } | undefined
}

export async function up(options: UpFlags, screen: Screen): Promise<number> {
  if (options.detach && options.foreground) throw usageError('--detach cannot be used with --foreground')
  // Before the references are checked: a production host has none of their values.
  if (peekHub(findHub(options.hub), options)?.airflow.compose === true) {
    const { served } = chooseServed(openHub(options, silent, 'unchecked'), options.switch === true)
    if (served?.host?.environment === options.environment) return upJoined(options, screen)
  }
  const opened = openHub(options, screen, 'by-project')
  requireCurrentWiring(opened)
  let hub = chooseServed(opened, options.switch === true)
  // Resolve the value references in plenum.yaml (`env`, `file` and so on) first, so that a broken one fails before the
  // server starts.
  resolveIncluded(hub)
  screen.say(`plenum up: ${hub.hub.name}, environment ${hub.environment}\n`)
  if (options.reportToParent !== true) {
    warnOfReplacedBackend(hub, screen)
    warnOfUnwiredServices(hub, screen)
    warnOfKeptRows(opened, hub, screen)
  }
  const { from, dryRun } = options
  if (from !== undefined && hub.target.kind === 'remote')
    throw usageError(
      '--from fills only a local Vault',
      `use \`plenum promote\` or ${plenum('import env-file')} instead`,
    )
  if (options.trust !== true && !screen.interactive && dryRun !== true) hub = separateIfGiven(hub, from, screen)
  const approve = async (problem: string) =>
    (from !== undefined && hasSameStore(hub, from)) ||
    mayShareStore(problem, commandLine('up', hub.environment), options, screen)
  const claim = hub.target.kind === 'service' ? claimServiceStore : shareStore
  const claimed = hub.target.kind === 'remote' ? 'unchanged' : await claim(hub, { observer: screen, approve, dryRun })
  if (claimed === 'declined') {
    screen.say('nothing was changed')
    return 1
  }
  if (dryRun === true && claimed !== 'unchanged')
    return concludeDryRun(screen, ['let this folder use the store, start its Vault and apply plenum.yaml'], {})
  if (claimed === 'shared') hub = chooseServed(reopenHub(hub, 'by-project'), options.switch === true)
  const clone =
    options.reportToParent === true ? undefined : await interruptible((signal) => fill(hub, options, signal, screen))
  if (from !== undefined && hub.hub.environments.has(from)) await offerOthers(hub, from, screen)
  const isExternal = ({ served }: OpenHub): boolean =>
    hub.hub.environments.get(served?.environment ?? '')?.kind === 'remote'
  const firstLink = isExternal(hub) && !isExternal(opened) ? { wasLinked: opened.served !== undefined } : undefined
  return (hub.target.kind === 'service' ? upService : upServer)(hub, { ...options, clone, firstLink }, screen)
}

async function offerOthers(hub: OpenHub, from: string, screen: Screen): Promise<void> {
  const source = openHub({ hub: hub.hub.file, environment: from }, silent, 'unchecked')
  const names = (await import('../../promote/index.ts')).onlyInSource(source, hub).map((one) => nameOf(source, one))
  if (names.length > 0)
    screen.say(
      `only ${from} has ${abridged(names, 6)}: to get one, run \`plenum promote --from ${from} --to ${hub.environment} ${names[0]}\``,
    )
}

/** Scripts, units and containers rely on a plain `up` staying in the foreground. */
function detachesByDefault({ detach, foreground, from }: UpFlags, { interactive, io }: Screen): boolean {
  if (detach === true || foreground === true) return false
  return from !== undefined || (interactive && !isInPipeline(io.env) && process.ppid > 1)
}

async function upServer(hub: OpenHub, options: Filled, screen: Screen): Promise<number> {
  const { dryRun, reportToParent: isChild = false } = options
  const isCasual = hub.target.kind === 'embedded' && detachesByDefault(options, screen)
  const detach = isCasual || options.detach === true
  const { compose, python } = deployedLocation(hub.target) ?? {}
  // The checks can see for themselves whether a developer's own Airflow is running.
  const isWatched =
    detach && python !== undefined && canListProcesses() && usesEmbedded(hub) && isDevelopment(hub.environment)
  const keepsOnDemand = isWatched || (isCasual && compose === undefined)
  // Another clone may have the port.
  const mayMove = keepsOnDemand && (isUnannounced(hub) || isOnDemand(hub))
  const port = options.port ?? (mayMove && (isTemporary(hub) || !(await canListen(await portFor(hub)))) ? 0 : undefined)
  const place = await placeToBringUp(hub, { port, observer: screen, dryRun, keepsOnDemand: keepsOnDemand || isChild })
  if (dryRun === true) return upDryRun(hub, place, { ...options, detach }, screen)
  if (keepsOnDemand) keepOnDemand(hub)
  if (place.kind === 'there') {
    const { endpoint, running } = place
    if (running !== undefined)
      screen.say(`  already running at ${running.address} (process ${running.pid}); applying to that server`)
    return upOn(endpoint, hub, options, screen)
  }
  // With `--port 0`, the process that listens chooses the port, so that it can choose again if the port gets taken.
  const here = { ...options, port: port === 0 && !isTemporary(hub) ? 0 : place.port }
  if (detach) return upDetached(hub, here, screen)
  if (!isChild) return upHere(hub, here, screen, async () => undefined)
  try {
    return await upHere(hub, here, screen, reportToParent)
  } catch (error) {
    await reportFailureToParent(error)
    throw error
  }
}

/** The host must not get every role's credentials, so this needs no login. */
function upJoined(options: UpFlags, screen: Screen): number {
  const hub = openHub(options, screen, 'unchecked')
  const { environment } = hub
  if (options.dryRun === true) return concludeDryRun(screen, linkChanges(hub))
  linkCompose(hub)
  screen.say(`this host has joined ${environment}: .plenum/compose links to the files that its timer writes`)
  screen.warn(
    'plenum.yaml was not applied, and nothing was checked',
    `run ${plenum('apply', hub.environment)} where you have a login`,
  )
  screen.document({ hub: hub.hub.name, environment, compose: { environment } })
  return 0
}

function linkChanges(hub: OpenHub): string[] {
  const isDue = hub.served?.environment === hub.environment && !isLinked(hub)
  return isDue ? [`make this folder's containers read ${hub.environment}`] : []
}

type DryRunPlace = UpPlace | { readonly kind: 'service' }

async function upDryRun(hub: OpenHub, place: DryRunPlace, options: Filled, screen: Screen): Promise<number> {
  const { overwrite, atOnce } = options
  const preview = await interruptible((signal) =>
    previewUp(hub, place, { overwrite, atOnce, observer: screen, signal }),
  )
  const stale =
    place.kind === 'service'
      ? staleContainers(hub, await interruptible((signal) => findCheckoutContainers(hub, signal)))
      : []
  const changes = [
    ...(options.clone ? plannedFills(options.clone) : []),
    ...showPreparation(hub, preview, await describeStart(hub, place, options), screen),
    ...(options.firstLink?.wasLinked === false ? [COMPARISON] : []),
    ...linkChanges(hub),
    ...stale.map(({ service, action }) => `${action} ${service}, whose mounted credential folder was deleted`),
  ]
  return concludeDryRun(screen, changes, { plan: planDocument(preview.plan) })
}

async function describeStart(hub: OpenHub, place: DryRunPlace, { port, detach }: UpFlags): Promise<string | undefined> {
  if (place.kind === 'there') return undefined
  if (place.kind === 'here') return `at ${addressAt(place.port)}${detach === true ? ' in the background' : ''}`
  const running = await findRunningService(hub)
  if (port && running?.address !== addressAt(port)) return `at ${addressAt(port)}`
  return running === undefined ? 'in the background' : undefined
}

/** Returns when the service is ready, so `--detach` changes nothing. */
async function upService(hub: OpenHub, options: Filled, screen: Screen): Promise<number> {
  const { port, overwrite, atOnce, dryRun } = options
  warnOfVaultAddr(hub, screen)
  if (dryRun === true) return upDryRun(hub, { kind: 'service' }, options, screen)
  const first = await interruptible((signal) =>
    bringUpService(hub, { port, overwrite, atOnce, observer: screen, signal }),
  )
  const entered = await enterMissing(hub, first, options, screen)
  const report = { ...entered, leftAlone: [...entered.leftAlone, ...(options.clone?.unset ?? [])] }
  printUpReport(report, options, screen)
  return isAllWell(report) ? 0 : 1
}

type UpHereOptions = Filled & { readonly port: number }

/** Runs the embedded server in this process until a signal arrives. */
async function upHere(
  hub: OpenHub,
  options: UpHereOptions,
  screen: Screen,
  ready: (report: UpReport) => Promise<void>,
): Promise<number> {
  keepHeapModest()
  let started: StartedHub | undefined
  // In a terminal, SIGHUP means that the terminal was closed. For a detached server, SIGHUP means that the log was
  // rotated.
  const onHangup = options.reportToParent === true ? () => started?.reopenAudit() : undefined
  const interruption = watchInterruption(process, onHangup)
  const { overwrite, atOnce, port } = options
  const observer = options.reportToParent === true ? withWarningsToParent(screen) : screen
  try {
    const start = (at: number) => bringUpHere(hub, at, { overwrite, atOnce, observer, signal: interruption.signal })
    started = await (port === 0 ? atAnyPort(await portFor(hub, 0), start) : start(port))
    const { report } = started
    printUpReport(await enterMissing(hub, report, options, screen), options, screen)
    await ready(report)
    screen.say(`\n${DEV_WARNING}\nPress Ctrl-C to stop the server. Its data will not be deleted.`)
    await interruption.arrived
    screen.say('stopping')
    return 0
  } finally {
    await started?.close()
    interruption.release()
  }
}

async function upDetached(hub: OpenHub, options: UpHereOptions, screen: Screen): Promise<number> {
  const { port, overwrite, atOnce, debug } = options
  const { pid, report: first } = await startDetached(hub, screen, [
    // As typed, because the child's messages suggest commands with it.
    ...(options.hub === undefined ? [] : ['--hub', options.hub]),
    '--port',
    String(port),
    ...(overwrite === true ? ['--overwrite'] : []),
    ...(atOnce === true ? ['--at-once'] : []),
    ...(options.switch === true ? ['--switch'] : []),
    ...(debug === true ? ['--debug'] : []),
  ])
  try {
    const report = await enterMissing(hub, first, options, screen)
    printUpReport(report, options, screen)
    return isAllWell(report) ? 0 : 1
  } finally {
    // The server keeps running even if the user cancels a prompt.
    screen.say(
      `\n${DEV_WARNING}\nThe server is running in the background (process ${pid}). Stop it with ${plenum('down', hub.environment)}. Its data will not be deleted.`,
    )
  }
}

/** Runs `up` against a Vault that is already running in another process or on another machine. */
async function upOn(endpoint: Endpoint, hub: OpenHub, options: Filled, screen: Screen): Promise<number> {
  const { overwrite, atOnce, firstLink } = options
  const first = await interruptible((signal) =>
    bringUpThere(hub, endpoint, {
      overwrite,
      atOnce,
      observer: screen,
      signal,
      async beforeConnecting(client) {
        const how = { acceptVault: options.acceptVault, observer: screen, signal }
        const compared = firstLink && (await requireCloneUnchanged(hub, { ...firstLink, client }, how))
        if (compared !== undefined) screen.say(`  ${compared}`)
      },
      async approve(plan) {
        screen.say(`${renderPlan(plan, { paint: screen.stderrPaint, all: false, now: Date.now() })}\n`)
        return confirmApply(endpoint, plan, options, screen)
      },
    }),
  )
  if (first === undefined) {
    screen.say('nothing was changed')
    return 1
  }
  if ('grants' in first) {
    if (firstLink !== undefined && options.switch !== true)
      screen.warn(
        "this folder's containers were not connected, because their credentials require the `operator` role",
        "ask the hub's operator to run this command here, or to invite this host",
      )
    if (options.switch !== true) return reportMember(hub, endpoint, first, screen)
    throw new CommandError(
      'entry-denied',
      'the containers were not switched, because their credentials require the `operator` role',
      {
        hint: `ask the hub's operator, or start Airflow with your own login: \`${commandLine('run', hub.environment)} -- airflow standalone\``,
      },
    )
  }
  const filled = await enterMissing(hub, first, options, screen)
  const report = await interruptible((signal) => withContainers(hub, filled, { observer: screen, signal }))
  printUpReport(report, options, screen)
  warnOfUntried(hub, untriedRoles(report.verify), screen)
  return isAllWell({ ...report, verify: withoutUntried(report.verify) }) ? 0 : 1
}

function printUpReport(applied: UpReport, { clone }: Filled, screen: Screen): void {
  const report = clone ? withClone(applied, clone) : applied
  screen.say(renderUp(report, screen.stderrPaint))
  if (screen.quiet) for (const line of upProblems(report, screen.stderrPaint)) screen.sayAlways(line)
  screen.document(upDocument(report))
  if (clone) for (const line of missingLines(report, clone)) screen.say(line)
}
