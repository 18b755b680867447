/** Repeats the lookups where this host's Airflow runs, and writes the result to the host's record in Vault. */
import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { mapBounded } from '../../../base/concurrency/index.ts'
import { messageOf } from '../../../base/findings/failure.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import { isLive } from '../../../core/entries/entry.ts'
import { type HostLogin, readHostLogin } from '../../../core/hosts/login-file.ts'
import { renewalPeriodMs, type RenewedHost, withLoginLock } from '../../../core/hosts/renew.ts'
import { asHost } from '../../../core/hosts/session.ts'
import { type ProbedId, subjectOf } from '../../../core/probe/answer.ts'
import { runProbe } from '../../../core/probe/run.ts'
import { type HostReport, hostReport, type ReportedFinding } from '../../../core/records/host-report.ts'
import { changeRecord, readRecord, type RecordTarget } from '../../../core/records/vault-record.ts'
import { credentialFiles } from '../../../core/runtime/credential-files.ts'
import { storedLocations, type ValueLocation } from '../../../core/switch-over/vault-values.ts'
import { blocked } from '../../../core/workloads/launcher.ts'
import { oldVariables } from '../../../core/workloads/outdated-values.ts'
import { readSecretVersions, serverTime } from '../../../vault/index.ts'
import { LOGIN_TEST } from './check.ts'
import { readDelivery } from './delivery.ts'
import type { EnvTexts } from './project-env.ts'
import { type NamedAnswer, nextLookups, reloadsLogin, reportedFindings } from './report-findings.ts'
import { findHostWorkloads, type HostWorkloads } from './workloads.ts'
import { readList } from '../../../core/apply/env-var-lists.ts'

interface Reported extends Pick<HostWorkloads, 'containers'> {
  readonly findings: readonly ReportedFinding[]
  readonly hasAnswer: boolean
  /** Whether all of Airflow has logged in with its current secret ID, and rereads that at each lookup. */
  readonly reloads: boolean
}

const CONCURRENCY = 8

/** Returns undefined unless the host's invitation lets it report. @throws {CommandError | VaultError} */
export async function reportLookups(
  loginFile: string,
  renewed: RenewedHost,
  texts: EnvTexts,
  signal: AbortSignal,
): Promise<Reported | undefined> {
  const login = readHostLogin(loginFile)
  const { lookups, mount, host, roles, lifetimeMs } = login
  if (lookups === undefined) return undefined
  const hub = { name: login.hub, vault: { mount } }
  const { followed } = readDelivery(loginFile)
  // Two logins, because a host's token may expire while Airflow is asked.
  const inVault = <T>(work: (target: RecordTarget) => Promise<T>): Promise<T> =>
    withLoginLock(loginFile, signal, () =>
      asHost(readHostLogin(loginFile), { signal, refusalFolder: dirname(loginFile) }, (it) => work({ ...it, hub })),
    )
  const { at, last, stored, lists } = await inVault(async (target) => ({
    at: await serverTime(target.client, signal),
    last: (await readRecord(hostReport(host), target)).content,
    stored: await storedLocations({ client: target.client, mount, signal }, lookups.folders),
    lists: await mapBounded(lookups.lists ?? [], CONCURRENCY, async (path) => (await readList(target, path)) ?? []),
  }))
  const listed = [...lookups.listed, ...lists.flat().map(({ name }) => ({ kind: 'env' as const, id: name }))]
  const { chosen, cursor } = nextLookups(stored, last)
  const { containers, ...asked } = await askAirflow(loginFile, login, renewed, [...chosen, ...listed], signal)
  return inVault(async (target) => {
    const findings = await withoutDeleted(target, asked.findings, stored)
    const report: HostReport = {
      at,
      everyMs: renewalPeriodMs(lifetimeMs),
      answeredAt: asked.hasAnswer ? at : last?.answeredAt,
      role: roles[0]?.name ?? '',
      listed: listed.map(subjectOf),
      lists: lookups.lists,
      orderedAt: followed?.refused?.at ?? followed?.at,
      cursor,
      findings,
      oldInContainers:
        containers &&
        Object.fromEntries([...texts].map(([env, text]) => [env.file, oldVariables(env, containers, text)])),
    }
    await changeRecord(hostReport(host), target, () => report)
    return { ...asked, findings }
  })
}

async function askAirflow(
  loginFile: string,
  login: HostLogin,
  { denied, waiting }: RenewedHost,
  ids: readonly ProbedId[],
  signal: AbortSignal,
): Promise<Reported> {
  const role = login.roles[0]?.short ?? ''
  const refusal = denied.find((one) => one.role === role)?.error
  if (refusal !== undefined) {
    const { message, hint = '' } = refusal
    return { findings: [{ state: 'problem', message, hint }], hasAnswer: false, reloads: false }
  }
  const delivery = readDelivery(loginFile)
  const {
    workloads,
    obstacles,
    containers,
    restart,
    startedAt = Infinity,
  } = await findHostWorkloads(login, delivery, signal).catch(
    (error: unknown): HostWorkloads => blocked('failed', messageOf(error), "check Airflow's services"),
  )
  const { refused, changedAt = 0 } = delivery.followed ?? {}
  const refusals = refused === undefined ? [] : [refusedFinding(refused.why)]
  // What fails now may work after the restart, which the report would outlast.
  if (startedAt < changedAt)
    return { findings: [...refusals, ...restartFindings(restart)], containers, hasAnswer: false, reloads: false }
  const answers: NamedAnswer[] = []
  for (const workload of workloads) {
    const answer = await runProbe(workload, { key: fingerprintKey(), lookups: [LOGIN_TEST, ...ids] }, { signal })
    answers.push({ name: workload.name, answer })
    // More rejected logins could lock the role out.
    if (answer.hasFailedLogin) break
  }
  const { kwargs } = credentialFiles(delivery.folder)
  const url = String(parseRecord(delivery.files.find(({ name }) => kwargs.endsWith(`/${name}`))?.text ?? '')?.['url'])
  const hasLostLogin = startedAt < statSync(kwargs).mtimeMs && !waiting.includes(role)
  const findings = [
    ...refusals,
    ...reportedFindings(answers, obstacles, { url, folders: login.lookups?.folders ?? [], hasLostLogin, restart }),
  ]
  const isRunning = startedAt < Infinity || obstacles.length === 0
  return {
    findings,
    containers,
    hasAnswer: isRunning && answers.some(({ answer }) => answer.kind === 'answered'),
    reloads:
      answers.length > 0 &&
      answers.every(reloadsLogin) &&
      findings.every(({ state, subjects }) => subjects || state !== 'problem'),
  }
}

function refusedFinding(why: string): ReportedFinding {
  const message = `Airflow keeps its earlier files, because ${why}`
  return { state: 'problem', message, hint: 'fix the cause, and invite the host again' }
}

function restartFindings(restart: string | undefined): ReportedFinding[] {
  const how = restart === undefined ? 'restart Airflow' : `run \`${restart}\``
  const hint = `${how}, unless you just have`
  return [
    { state: 'note', message: 'Airflow needs a restart to use its new files', hint },
    { state: 'not-checked', message: 'no lookups until that restart', hint },
  ]
}

/** A list includes deleted entries. They are dropped last, because a pipeline may delete one during the lookups. */
async function withoutDeleted(
  { client, hub, signal }: RecordTarget,
  findings: readonly ReportedFinding[],
  stored: readonly ValueLocation[],
): Promise<ReportedFinding[]> {
  const missed = new Set(findings.flatMap(({ subjects = [] }) => subjects))
  const suspects = stored.filter((one) => missed.has(subjectOf(one)))
  const deleted = new Set(suspects.map(subjectOf))
  await mapBounded(suspects, CONCURRENCY, async (one) => {
    if (isLive(await readSecretVersions(client, hub.vault.mount, one.path, signal))) deleted.delete(subjectOf(one))
  })
  return findings
    .map((one) => ({ ...one, subjects: one.subjects?.filter((subject) => !deleted.has(subject)) }))
    .filter(({ subjects }) => subjects?.length !== 0)
}
