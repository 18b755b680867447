/**
 * Verifies a hub: performs every declared lookup the way Airflow does, and checks that no role can read more than it
 * should. Optionally repeats the lookups with a real Airflow installation.
 */
import { accessOf, type HubAccess, readerOfProject, readersOf, roleOf } from '../../hub/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { ProblemsError, usageError } from '../../base/findings/failure.ts'
import { hasUnfinishedRestore, UNFINISHED_RESTORE } from '../backups/unfinished-restore.ts'
import { noToken, type VaultClient } from '../../vault/index.ts'
import type { VerifyReport } from '../verify/index.ts'
import { settingsFile } from '../credentials/airflow-files.ts'
import { requestRoleTokens } from '../kubernetes/account-tokens.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import { resolveReleaseName, type ReleaseOptions } from '../kubernetes/release.ts'
import type { ReleaseReport } from '../kubernetes/release-findings.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../runtime/open-hub.ts'
import { type Endpoint, openClient } from '../runtime/endpoint.ts'
import { warnOfExpiringCredentials } from '../credentials/expiry-warnings.ts'
import { findOutdatedSettings } from '../credentials/outdated-settings.ts'
import { compareWithReal, type RealReport } from './verify-interpreter.ts'
import { verifyWithCredentials } from './verify-roles.ts'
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
            : await compareWithReal(hub, { access, endpoint, python, report, key, tokens, observer, signal })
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
