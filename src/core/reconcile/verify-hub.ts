/**
 * Verifies a hub: makes every declared look-up as Airflow makes it, and checks that no role reads more than it may. On
 * request a real Airflow makes the same look-ups.
 */
import {
  accessOf,
  centralReader,
  type HubAccess,
  type HubRole,
  readerOfProject,
  readersOf,
  roleOf,
} from '../../hub/index.ts'
import { fingerprintKey, type FingerprintKey } from '../../base/sensitive/index.ts'
import { ProblemsError, wrongCall } from '../../base/findings/failure.ts'
import { hasUnfinishedRestore, UNFINISHED_RESTORE } from '../backups/unfinished-restore.ts'
import { noToken } from '../../vault/index.ts'
import {
  type Cause,
  causesOf,
  compareReal,
  lostOptionCauses,
  type RealFinding,
  type VerifyReport,
} from '../verify/index.ts'
import {
  airflowSettings,
  expectedKwargs,
  kwargsOnThisMachine,
  needsOtherMachine,
  settingsFile,
  settingsOnThisMachine,
} from '../credentials/airflow-files.ts'
import { requestRoleTokens } from '../kubernetes/account-tokens.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import { placeOfRelease, type ReleaseOptions } from '../kubernetes/release.ts'
import type { ReleaseReport } from '../kubernetes/release-findings.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../runtime/open-hub.ts'
import { type Endpoint, openClient } from '../runtime/endpoint.ts'
import { warnOfEndings } from '../credentials/expiry-warnings.ts'
import { findOutdatedSettings } from '../credentials/outdated-settings.ts'
import { type VerificationOptions, verifyWithCredentials } from './verify-roles.ts'
import { checkServing, withVault } from '../runtime/with-vault.ts'
import { requireNonePending } from './verify-revocations.ts'

export interface VerifyHubOptions extends OperationOptions, ReleaseOptions {
  /** If given, roles log in with tokens from the cluster, and the release's workloads are checked. */
  readonly kubectl?: Kubectl | undefined
  /** Path of a Python interpreter that has Airflow. If given, its secrets backend makes the look-ups too. */
  readonly python?: string | undefined
  /** Only what this project declares, and who may read it. Default: the whole hub. */
  readonly project?: string | undefined
}

export interface Verified {
  readonly report: VerifyReport
  /** Undefined if no interpreter was named. */
  readonly real: RealReport | undefined
  /** Only with kubectl. */
  readonly release?: ReleaseReport
}

/** What the secrets backend of a real Airflow found in the same look-ups. */
export interface RealReport {
  readonly airflow: string
  readonly provider: string
  readonly findings: readonly RealFinding[]
  /** What is wrong in its settings, so that it does not find something. */
  readonly causes: readonly Cause[]
}

/** @throws {CommandError | VaultError} */
export async function verifyOpenHub(hub: OpenHub, options: VerifyHubOptions): Promise<Verified> {
  const { python, project, kubectl, observer, signal } = options
  if (project !== undefined) requireProject(hub.hub, project)
  if (kubectl !== undefined && hub.target.kind === 'embedded')
    throw wrongCall('no pod reaches the embedded server', 'choose an environment with the address of a Vault: -e')
  if (hasUnfinishedRestore(hub)) throw new ProblemsError([UNFINISHED_RESTORE])
  const access = accessOf(hub.hub, hub.target)
  const key = fingerprintKey()
  await checkServing(hub, observer)
  return withVault({
    hub,
    observer,
    signal,
    // The real backend asks over HTTP, which a server in memory does not serve.
    isLook: python === undefined,
    // No token here, because each role logs in with its own credentials.
    enter: (endpoint) => openClient(endpoint, noToken),
    async work(endpoint) {
      await requireNonePending(hub, endpoint, options)
      await warnOfEndings(hub, access, endpoint.storeId, observer)
      const roles = project === undefined ? readersOf(access) : [roleOf(access, readerOfProject(hub.hub, project))]
      const release =
        kubectl &&
        (await (await import('./verify-release.ts')).verifyRelease(hub, { ...options, kubectl, endpoint, roles }))
      const tokens = kubectl && (await requestRoleTokens(hub, kubectl, { ...placeOfRelease(hub, options), roles }))
      const ofRoles = await verifyWithCredentials(hub, { access, endpoint, observer, key, project, tokens, signal })
      const report = withSettings(ofRoles, hub, access, endpoint, observer)
      const real =
        python === undefined
          ? undefined
          : await compareWithReal(hub, { access, endpoint, python, report, key, tokens, signal })
      if (real !== undefined) warnOfOtherVersions(real, hub, observer)
      return { report, real, ...(release && { release }) }
    },
  })
}

/**
 * Adds the roles whose settings are outdated. With another Vault that only warns: the folder may be a copy, and the
 * settings right on Airflow's machines.
 */
function withSettings(
  report: VerifyReport,
  hub: OpenHub,
  access: HubAccess,
  { kind }: Endpoint,
  observer: Observer,
): VerifyReport {
  const outdated = findOutdatedSettings(hub, access).filter(({ role }) =>
    report.isolation.some((one) => one.role === role.name),
  )
  if (kind !== 'embedded') for (const { text, hint } of outdated) warn(observer, text, hint)
  if (kind !== 'embedded' || outdated.length === 0) return report
  const failed = outdated.map(({ role, text, hint }) => ({
    role: role.name,
    subject: role.purpose,
    expected: 'login' as const,
    request: `read ${shown(settingsFile(hub, role))}`,
    problem: { text: `Airflow cannot log in: ${text}`, hint },
  }))
  return { ...report, isolation: [...report.isolation, ...failed], ok: false }
}

/** Whether no problem was found, neither by Plenum nor by the real Airflow. */
export function isVerified({ report, real, release }: Verified): boolean {
  if (!report.ok || release?.ok === false) return false
  if (real === undefined) return true
  return real.causes.length === 0 && real.findings.every(({ difference }) => difference === undefined)
}

interface RealOptions extends Pick<VerificationOptions, 'access' | 'endpoint' | 'tokens' | 'signal'> {
  readonly python: string
  readonly report: VerifyReport
  readonly key: FingerprintKey
}

/** Starts Python once for each role that has look-ups, because one process of Airflow has one backend. */
async function compareWithReal(hub: OpenHub, options: RealOptions): Promise<RealReport> {
  const { access, report } = options
  const asking = new Set(report.lookups.map(({ role }) => role))
  const [first = roleOf(access, centralReader(hub.hub)), ...others] = readersOf(access).filter(({ name }) =>
    asking.has(name),
  )
  let all = await compareOneRole(hub, first, options)
  for (const role of others) {
    const { findings, causes } = await compareOneRole(hub, role, options)
    all = { ...all, findings: [...all.findings, ...findings], causes: [...all.causes, ...causes] }
  }
  return all
}

async function compareOneRole(
  hub: OpenHub,
  role: HubRole,
  { endpoint, python, report, key, tokens, signal }: RealOptions,
): Promise<RealReport> {
  const lookups = report.lookups.filter((one) => (one.role ?? role.name) === role.name)
  const { queryRealBackend } = await import('./real-backend.ts')
  const jwt = tokens?.get(role.name)?.jwt
  const token = jwt && role.login && { path: role.login.tokenFile, jwt }
  const settings = (token === undefined ? airflowSettings : settingsOnThisMachine)(hub, role, endpoint)
  const isElsewhere = token === undefined && needsOtherMachine(hub, role)
  const { airflow, provider, asked, outcomes } = await queryRealBackend({
    python,
    env: hub.env.all(),
    settings,
    kwargs: isElsewhere ? kwargsOnThisMachine(hub, role) : expectedKwargs(hub, role, settings),
    replacesKwargs: isElsewhere,
    token,
    lookups,
    key,
    signal,
  })
  const findings = compareReal(lookups, outcomes)
  const isSame = findings.every(({ difference }) => difference === undefined)
  return {
    airflow,
    provider,
    findings,
    causes: [...(isSame ? [] : causesOf(asked, shown(settingsFile(hub, role)))), ...lostOptionCauses(asked)],
  }
}

/** A declared `4.8` stands for every 4.8.x. */
function isOfLine(version: string, declared: string): boolean {
  return version === declared || version.startsWith(`${declared}.`)
}

function warnOfOtherVersions({ airflow, provider }: RealReport, { hub }: OpenHub, observer: Observer): void {
  const { airflow: declared } = hub
  if (isOfLine(airflow, declared.version) && isOfLine(provider, declared.provider)) return
  warn(
    observer,
    `that interpreter has Airflow ${airflow} and provider ${provider}; ${shown(hub.file)} declares ${declared.version} and ${declared.provider}`,
    'declare what runs, or name the interpreter that runs',
  )
}
