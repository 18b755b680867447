/**
 * `plenum verify`: makes every declared look-up as Airflow makes it, and checks that no role reads more than it may.
 */
import { versionWarnings } from '../../../airflow/index.ts'
import { findingsOfVerification } from '../../../core/reconcile/report-findings.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { isVerified, type RealReport, verifyOpenHub } from '../../../core/reconcile/verify-hub.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { renderVerify, verifyDocument } from '../../../core/verify/index.ts'
import { reportingToCi } from '../../../terminal/ci-report.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { VerifyFlags } from './options.ts'
import { table } from '../../../base/text/table.ts'

export async function verify(options: VerifyFlags, screen: Screen): Promise<number> {
  return reportingToCi(options.sarif, screen, async (observer) => {
    const hub = openHub(options, observer, 'unchecked')
    const { airflow: python, project } = options
    const verified = await interruptible((signal) => verifyOpenHub(hub, { python, project, observer, signal }))
    const { report, real } = verified
    for (const warning of versionWarnings(hub.hub.airflow.version, hub.hub.airflow.provider)) screen.warn(warning)
    screen.print(screen.calls(renderVerify(report, screen.paint)))
    if (real !== undefined) screen.print(renderReal(real, screen.paint))
    if (report.lookups.some(({ kind, outcome }) => kind === 'connection' && outcome.kind === 'resolved')) {
      const scope = project === undefined ? '--all' : `--project ${project}`
      screen.print(screen.calls(`checked the lookups, not the logins: \`plenum test ${scope}\` connects`))
    }
    screen.document({ ...(verifyDocument(report) as object), ...(real === undefined ? {} : { real }) })
    return { status: isVerified(verified) ? 0 : 1, findings: findingsOfVerification(hub.hub, verified) }
  })
}

function renderReal({ airflow, provider, findings, causes }: RealReport, paint: Paint): string {
  const different = findings.filter(({ difference }) => difference !== undefined)
  const rows = different.map(({ kind, id, difference }) => [kind, id, `the real VaultBackend: ${difference ?? ''}`])
  return [
    ...table(rows, { minWidths: ['connection'.length] }).map((line) => `${paint.bad('x')} ${line}`),
    ...causes.flatMap(({ text, hint }) => [`${paint.bad('x')} ${text}`, `  ${paint.dim(hint)}`]),
    `${findings.length - different.length} of ${findings.length} look-ups give the same result in the real VaultBackend (Airflow ${airflow}, provider ${provider})`,
  ].join('\n')
}
