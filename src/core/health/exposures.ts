/** Fails while a revoked host or person may have something that still works. */
import { visible } from '../../base/sensitive/index.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { exposuresFolder, listOpenExposures } from '../incidents/exposure.ts'
import { acceptHint, nextSteps } from '../incidents/next-steps.ts'
import { findRemaining } from '../incidents/remaining.ts'
import type { CheckContext } from './context.ts'
import { denied, type Finding, notChecked, type Outcome, problem } from './outcome.ts'

export async function checkExposures(context: CheckContext): Promise<Outcome> {
  const { session, states, values, comparesValues } = context
  const folder = `${session.mount}/metadata/${exposuresFolder(session.hub)}/`
  // Ask first, because denied requests count towards the monitor's alerts.
  if ((await capabilitiesOn(session.client, [folder], session.signal))(folder, 'list') === false)
    return { findings: [denied('exposed secrets')] }
  const findings: Finding[] = []
  for (const exposure of await listOpenExposures(session)) {
    const { of } = exposure
    const seen = { ...(await states()), values: comparesValues ? values : undefined }
    const first = await findRemaining(session, exposure, seen)
    // Only a value tells whether a changed entry is still exposed, and the web UI must not lose sight of one that is.
    const isOpen = session.visitor !== undefined && first.entries.some(({ needs }) => needs === 'unread')
    const remaining = isOpen ? await findRemaining(session, exposure, { ...seen, values }) : first
    const steps = nextSteps(session, remaining)
    const accept = `\n${acceptHint(of)}`
    for (const step of steps)
      findings.push(problem(step.message, step.hint + (step === steps.at(-1) ? accept : ''), { subject: of }))
    if (remaining.entries.some(({ needs }) => needs === 'unread'))
      findings.push(notChecked(`whether the secrets that ${visible(of)} could read are replaced`))
  }
  return { findings }
}
