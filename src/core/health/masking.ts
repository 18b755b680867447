/** Checks that the declared version of Airflow masks secrets. The probe checks the version that really runs. */
import { maskingWarning } from '../../airflow/masking.ts'
import type { CheckContext } from './context.ts'
import { note, type Outcome } from './outcome.ts'

export function checkMasking({ session }: CheckContext): Outcome {
  const warning = maskingWarning(session.hub.airflow.version)
  return { findings: warning ? [note(warning.message, warning.hint, { evidence: 'plenum.yaml' })] : [] }
}
