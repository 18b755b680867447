/**
 * `plenum verify`: looks up every declared entry the way Airflow does, and checks that no role can read more than it
 * should.
 */
import { versionWarnings } from '../../../airflow/index.ts'
import { findingsOfVerification } from '../../../core/reconcile/report-findings.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { isVerified, verifyOpenHub } from '../../../core/reconcile/verify-hub.ts'
import type { RealReport } from '../../../core/reconcile/verify-interpreter.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { problemTable, renderVerify, verifyDocument } from '../../../core/verify/index.ts'
import { reportingToCi } from '../../../terminal/ci-report.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { VerifyFlags } from './options.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { plural } from '../../../base/text/plural.ts'
import type { ReleaseReport } from '../../../core/kubernetes/release-findings.ts'
import { requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import { verifyUndeclared } from '../verify-undeclared.ts'
import { offerKubectl } from './offer-kubectl.ts'
import { table } from '../../../base/text/table.ts'
import { MESSAGE, withAliases } from '../../../terminal/aliases.ts'

export async function verify(options: VerifyFlags, screen: Screen): Promise<number> {
  return reportingToCi(options.sarif, screen, async (observer) => {
    const hub = openHub(options, observer, 'unchecked')
    const { airflow: python, project } = options
    const place = { release: options.release, namespace: options.namespace }
    const verified = await interruptible(async (signal) => {
      const kubectl = (await requestedKubectl(hub, options, signal)) ?? (await offerKubectl(hub, screen, signal))
      if (kubectl === undefined && (place.release ?? place.namespace) !== undefined)
        throw usageError('--release and --namespace require access to the cluster', 'add --kubectl')
      return verifyOpenHub(hub, { python, project, kubectl, ...place, observer, signal })
    })
    const { report, real, release } = verified
    for (const warning of versionWarnings(hub.hub.airflow.version, hub.hub.airflow.provider)) screen.warn(warning)
    screen.print(screen.calls(renderVerify(report, screen.paint)))
    if (real !== undefined) screen.print(renderReal(real, screen.paint))
    if (release !== undefined) screen.print(screen.calls(renderRelease(release, screen.paint)))
    // Verifying the undeclared entries takes another login. Skip them if a login has already failed, because Vault
    // locks a role out after repeated failures.
    const undeclared = report.isolation.some(({ expected }) => expected === 'login')
      ? undefined
      : await interruptible((signal) => verifyUndeclared(hub, { project, observer: screen, signal }))
    if (undeclared !== undefined) screen.print(screen.calls(undeclared))
    if (report.lookups.some(({ kind, outcome }) => kind === 'connection' && outcome.kind === 'resolved')) {
      const scope = project === undefined ? '--all' : `--project ${project}`
      screen.print(
        screen.calls(
          `lookups were checked, but connections were not tested: run \`plenum test ${scope}\` to test them`,
        ),
      )
    }
    screen.document({
      ...(verifyDocument(report) as object),
      ...(real === undefined ? {} : { real: withAliases(real, { causes: MESSAGE }) }),
      ...(release && { ok: report.ok && release.ok, release: withAliases(release, { findings: MESSAGE }) }),
    })
    return { status: isVerified(verified) ? 0 : 1, findings: findingsOfVerification(hub.hub, verified) }
  })
}

function renderReal({ airflow, provider, findings, causes }: RealReport, paint: Paint): string {
  const different = findings.filter(({ difference }) => difference !== undefined)
  const rows = different.map(({ kind, id, difference }) => [kind, id, `the real VaultBackend: ${difference ?? ''}`])
  return [
    ...table(rows, { minWidths: ['connection'.length] }).map((line) => `${paint.bad('x')} ${line}`),
    ...causes.flatMap(({ text, hint }) => [`${paint.bad('x')} ${text}`, `  ${paint.dim(hint)}`]),
    `${findings.length - different.length} of ${findings.length} lookups return the same result in Plenum and in Airflow's VaultBackend (Airflow ${airflow}, provider ${provider})`,
  ].join('\n')
}

function renderRelease({ context, namespace, name, workloads, findings, ok }: ReleaseReport, paint: Paint): string {
  const lines = findings.map(({ severity, ...line }) => ({ ...line, mark: severity === 'error' ? 'x' : '!' }) as const)
  const count = (wanted: string): number => findings.filter(({ severity }) => severity === wanted).length
  const totals = [
    plural(count('error'), 'error'),
    ...(count('unchecked') > 0 ? [`${count('unchecked')} not checked`] : []),
    plural(count('warning'), 'warning'),
  ]
  const place = `release ${name} in namespace ${namespace} of context ${context}`
  return [
    ...problemTable(lines, paint),
    `${place}: ${plural(workloads.length, 'workload')}, ${totals.join(', ')}`,
    ...(ok ? [] : ['the release failed verification: its pods may be unable to read the entries checked above']),
  ].join('\n')
}
