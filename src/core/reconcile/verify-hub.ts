/**
 * Verifies a hub: performs every declared lookup the way Airflow does, and checks that no role can read more than it
 * should. Optionally repeats the lookups with a real Airflow installation.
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
import { ProblemsError, usageError } from '../../base/findings/failure.ts'
import { hasUnfinishedRestore, UNFINISHED_RESTORE } from '../backups/unfinished-restore.ts'
import { noToken, type VaultClient } from '../../vault/index.ts'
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
import { resolveReleaseName, type ReleaseOptions } from '../kubernetes/release.ts'
import type { ReleaseReport } from '../kubernetes/release-findings.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../runtime/open-hub.ts'
import { type Endpoint, openClient } from '../runtime/endpoint.ts'
import { warnOfExpiringCredentials } from '../credentials/expiry-warnings.ts'
import { findOutdatedSettings } from '../credentials/outdated-settings.ts'
import { type VerificationOptions, verifyWithCredentials } from './verify-roles.ts'
import { checkServing, withVault } from '../runtime/with-vault.ts'
import { requireRevocationsEnforced } from './verify-revocations.ts'
import { connect } from '../runtime/connect.ts'

export interface VerifyHubOptions extends OperationOptions, ReleaseOptions {
  /** If given, roles log in with tokens from the cluster, and the release's workloads are checked. */
  readonly kubectl?: Kubectl | undefined
  /**
   * Path of a Python interpreter that has Airflow installed. If set, the lookups are repeated through its secrets
   * backend.
   */
  readonly python?: string | undefined
  /** Verifies only this project's entries and who can read them. Default: the whole hub. */
  readonly project?: string | undefined
}

export interface Verified {
  readonly report: VerifyReport
  /** The results from the real Airflow backend. Undefined unless the `python` option was set. */
  readonly real: RealReport | undefined
  /** The results of the cluster checks. Present only if the `kubectl` option was set. */
  readonly release?: ReleaseReport
}

/** The results of repeating the lookups through the secrets backend of a real Airflow installation. */
export interface RealReport {
  readonly airflow: string
  readonly provider: string
  readonly findings: readonly RealFinding[]
  /** Problems in Airflow's settings that make its lookups fail. */
  readonly causes: readonly Cause[]
}

/** @throws {CommandError | VaultError} */
export async function verifyOpenHub(hub: OpenHub, options: VerifyHubOptions): Promise<Verified> {
  const { python, project, kubectl, observer, signal } = options
  if (project !== undefined) requireProject(hub.hub, project)
  if (kubectl !== undefined && hub.target.kind === 'embedded')
    throw usageError(
      'pods cannot reach the embedded server',
      'use -e to select an environment that has a Vault address',
    )
  if (hasUnfinishedRestore(hub)) throw new ProblemsError([UNFINISHED_RESTORE])
  const access = accessOf(hub.hub, hub.target)
  const key = fingerprintKey()
  await checkServing(hub, observer)
  // One client for all checks, because each rejected login counts towards a lockout.
  let shared: VaultClient | undefined
  try {
    return await withVault({
      hub,
      observer,
      signal,
      // Airflow's Python backend connects over HTTP, but a `readOnly` server has no HTTP listener.
      readOnly: python === undefined,
      // No token here, because each role logs in with its own credentials.
      enter: (endpoint) => openClient(endpoint, noToken),
      intent: 'none',
      async work(endpoint) {
        const operator = () => (shared ??= connect(hub, { as: 'operator', endpoint }))
        await requireRevocationsEnforced(hub, endpoint, operator, options)
        await warnOfExpiringCredentials(hub, access, endpoint.storeId, observer)
        const roles = project === undefined ? readersOf(access) : [roleOf(access, readerOfProject(hub.hub, project))]
        const release =
          kubectl &&
          (await (await import('./verify-release.ts')).verifyRelease(hub, { ...options, kubectl, endpoint, roles }))
        const tokens =
          kubectl && (await requestRoleTokens(hub, kubectl, { ...resolveReleaseName(hub, options), roles }))
        const ofRoles = await verifyWithCredentials(
          hub,
          { access, endpoint, observer, key, project, tokens, signal },
          operator,
        )
        const report = withSettings(ofRoles, hub, access, endpoint, observer)
        const real =
          python === undefined
            ? undefined
            : await compareWithReal(hub, { access, endpoint, python, report, key, tokens, signal })
        if (real !== undefined) warnOfOtherVersions(real, hub, observer)
        return { report, real, ...(release && { release }) }
      },
    })
  } finally {
    await shared?.close()
  }
}

/**
 * Adds a failed check for each role whose Airflow settings file is outdated. With an external Vault, only warns:
 * Airflow may run on other machines, where the settings may be correct.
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

/** Returns true if neither Plenum nor the real Airflow backend found a problem. */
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

/**
 * Repeats the lookups through the real Airflow backend. Starts Python once per role, because an Airflow process has
 * only one backend.
 */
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

/** Returns whether a version matches the declared version, where `4.8` matches every 4.8.x. */
function matchesDeclaredVersion(version: string, declared: string): boolean {
  return version === declared || version.startsWith(`${declared}.`)
}

function warnOfOtherVersions({ airflow, provider }: RealReport, { hub }: OpenHub, observer: Observer): void {
  const { airflow: declared } = hub
  if (matchesDeclaredVersion(airflow, declared.version) && matchesDeclaredVersion(provider, declared.provider)) return
  warn(
    observer,
    `the Python interpreter has Airflow ${airflow} and provider ${provider}, but ${shown(hub.file)} declares ${declared.version} and ${declared.provider}`,
    'update the declared versions, or specify the interpreter that your Airflow runs on',
  )
}
