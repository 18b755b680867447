/** `plenum verify`: prints what this machine read, then the other checks and Airflow's own answer. */
import { newerVersionNotes, versionWarnings } from '../../../airflow/index.ts'
import { findingsOfVerification } from '../../../core/reconcile/report-findings.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { isFromReport, isVerified } from '../../../core/reconcile/verified.ts'
import { locationOf } from '../../../core/workloads/find.ts'
import { checkLines } from '../../../terminal/check-lines.ts'
import { verifyOpenHub } from '../verify.ts'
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
import { lookupsPass } from '../../../hub/formats/check-result.ts'
import { verifyUndeclared } from '../verify-undeclared.ts'
import { offerKubectl } from './offer-kubectl.ts'
import { table } from '../../../base/text/table.ts'
import { warnOfUnwiredServices } from '../../adopt/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function verify(options: VerifyFlags, screen: Screen): Promise<number> {
  return reportingToCi(options.sarif, screen, async (observer) => {
    const hub = openHub(options, observer, 'unchecked')
    warnOfUnwiredServices(hub, observer)
    const { airflow, project } = options
    const python = typeof airflow === 'string' ? airflow : undefined
    const place = { release: options.release, namespace: options.namespace }
    const verified = await interruptible(async (signal) => {
      // A recorded location has its own prompt for consent.
      const location = locationOf(hub)
      const kubectl =
        (await requestedKubectl(hub, options, signal)) ??
        (location ? undefined : await offerKubectl(hub, screen, signal))
      if (kubectl === undefined && (place.release ?? place.namespace) !== undefined)
        throw usageError('--release and --namespace require access to the cluster', 'add --kubectl')
      return verifyOpenHub(hub, {
        python,
        asksAirflow: airflow !== false,
        project,
        kubectl,
        ...place,
        observer,
        signal,
      })
    })
    const { report, real, release, checks } = verified
    const ok = isVerified(verified) && lookupsPass(verified.checks, options.strict)
    const { version, provider } = hub.hub.airflow
    for (const warning of versionWarnings(version, provider)) screen.warn(warning)
    screen.print(renderVerify(report, screen.paint))
    if (real !== undefined) screen.print(renderReal(real, screen.paint))
    if (release !== undefined) screen.print(renderRelease(release, screen.paint))
    // Verifying the undeclared entries takes another login. Skip them if a login has already failed, because Vault
    // locks a role out after repeated failures.
    const undeclared = report.isolation.some(({ expected }) => expected === 'login')
      ? undefined
      : await interruptible((signal) => verifyUndeclared(hub, { project, observer: screen, signal }))
    if (undeclared !== undefined) screen.print(undeclared)
    const lines = checkLines(
      checks.filter((one) => !isFromReport(one)),
      screen.paint,
    )
    lines.push(...newerVersionNotes(version, provider))
    const hasConnections = report.lookups.some(
      ({ kind, outcome }) => kind === 'connection' && outcome.kind === 'resolved',
    )
    const scope = project === undefined ? '--all' : `--project ${project}`
    if (ok && hasConnections) lines.push(`connections were not tested: run ${plenum(`test ${scope}`)} to test them`)
    screen.print(lines.join('\n'))
    screen.document({
      ...(verifyDocument(report) as object),
      ok,
      real,
      release,
      checks,
    })
    return { status: ok ? 0 : 1, findings: findingsOfVerification(hub.hub, verified, options) }
  })
}

function renderReal({ airflow, provider, findings, causes }: RealReport, paint: Paint): string {
  const different = findings.filter(({ difference }) => difference !== undefined)
  const rows = different.map(({ kind, id, difference }) => [kind, id, `the real VaultBackend: ${difference ?? ''}`])
  return [
    ...table(rows, { minWidths: ['connection'.length] }).map((line) => `${paint.bad('x')} ${line}`),
    ...causes.flatMap(({ message, hint }) => [`${paint.bad('x')} ${message}`, `  ${paint.dim(hint)}`]),
    `${findings.length - different.length} of ${findings.length} lookups return the same result in Plenum and in Airflow's VaultBackend (Airflow ${airflow}, provider ${provider}), from this machine`,
  ].join('\n')
}

function renderRelease({ context, namespace, name, workloads, findings, ok }: ReleaseReport, paint: Paint): string {
  const lines = findings.map(
    ({ severity, message, ...line }) => ({ ...line, text: message, mark: severity === 'error' ? 'x' : '!' }) as const,
  )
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
