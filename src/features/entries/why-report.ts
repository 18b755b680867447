/** Chooses what to say about a lookup, for `plenum why` and the web UI. Pure. */
import { type CheckResult, VERDICT } from '../../hub/formats/check-result.ts'
import type { ExplainedLookUp } from './why.ts'
import { describeCheck } from '../../core/reconcile/report-findings.ts'
import { isFromReport } from '../../core/reconcile/verified.ts'
import { visible } from '../../base/sensitive/index.ts'
export interface Headline {
  readonly tone: 'good' | 'warn' | 'bad' | 'plain'
  readonly text: string
}

export function headlineOf({ kind, id, outcome, message, reason, steps, checks }: ExplainedLookUp): Headline {
  const entry = `${kind === 'env' ? 'environment variable' : kind} ${visible(id)}`
  if (kind === 'env' && outcome === 'unknown' && steps.length === 0)
    return { tone: 'warn', text: `${entry} does not come from Vault` }
  if (outcome === 'unknown')
    return { tone: 'warn', text: `cannot determine whether Airflow can read ${entry} from Vault` }
  if (outcome === 'not-found')
    return {
      tone: 'bad',
      text: message === null ? `Airflow does not get Vault's value for ${entry}` : visible(message),
    }
  if (reason !== null) return { tone: 'bad', text: `${entry} is in Vault, but Airflow cannot rely on it` }
  const states = new Set(checks.flatMap(({ code, state }) => (code === VERDICT ? state : [])))
  if (kind === 'env' && states.size === 0)
    return { tone: 'plain', text: `${entry} is in Vault, for other programs than Airflow` }
  if (states.has('ok') && !states.has('not-checked')) return { tone: 'good', text: `Airflow gets ${entry} from Vault` }
  const extent = states.has('ok') ? 'only partly' : 'not'
  return { tone: 'warn', text: `${entry} was found from this machine, but ${extent} checked in Airflow` }
}

/** Returns the checks that did not pass, apart from the one that gave the reason. */
export function otherChecks({ checks, reason }: ExplainedLookUp, strict: boolean): CheckResult[] {
  return (
    checks
      .filter((one) => one.state !== 'ok' && !isFromReport(one) && describeCheck(one) !== reason)
      // Most people's tokens cannot run the operator's checks, which says nothing about this id.
      .filter(({ code, state }) => strict || state !== 'not-checked' || code.startsWith('airflow-'))
  )
}
