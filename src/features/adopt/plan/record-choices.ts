/** Records in plenum.yaml what every later adoption and environment needs: the exceptions, and the alerts' entries. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connectionEnvName, variableEnvName } from '../../../airflow/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { readListed } from '../../../hub/alerts.ts'
import { HUB_FILE } from '../../../core/runtime/open-hub.ts'
import { parseText, readDocument } from '../../../hub/document.ts'
import { valueAt } from '../../../hub/value.ts'
import { type Hub, setValue } from '../../../hub/index.ts'
import { isSelected } from '../../../sources/read/index.ts'
import { findAlertEntries } from '../../doctor/index.ts'
import { type Item, someOf } from '../model/step.ts'
import type { Survey, SurveyOptions } from '../survey/survey.ts'

type Exceptions = Pick<SurveyOptions, 'except'>

const EXCEPT_KEY = 'adopt_except'

/** Adopt reads its sources before it opens the hub, which then reports a malformed file. */
export function withRecordedExceptions<Options extends Exceptions>(folder: string, options: Options): Options {
  const file = join(folder, HUB_FILE)
  const { plain } = readDocument(file, parseText(existsSync(file) ? readFileSync(file, 'utf8') : ''))
  const written = valueAt(plain, [EXCEPT_KEY])
  const recorded = Array.isArray(written) ? written.map(String) : []
  return { ...options, except: [...new Set([...recorded, ...(options.except ?? [])])] }
}

export function withChoices(text: string, hub: Hub, survey: Survey, { except = [] }: Exceptions): string {
  const listed = hub.airflow.alerts ?? []
  const found = keepsCopies(survey) ? alertIds(survey, except).filter((id) => !listed.includes(id)) : []
  const withAlerts = found.length === 0 ? text : setValue(text, ['airflow', 'alerts'], [...listed, ...found])
  return except.length === (hub.adoptExcept?.length ?? 0) ? withAlerts : setValue(withAlerts, [EXCEPT_KEY], [...except])
}

export function* alertItems({ survey }: { readonly survey: Survey }, { except = [] }: Exceptions): Generator<Item> {
  const { doubts } = findAlertEntries(survey.facts)
  const ids = alertIds(survey, except)
  if (!keepsCopies(survey) && ids.length > 0)
    yield [
      'notes',
      'wiring',
      `The provider's backend cannot get ${someOf(ids)} for an alert while Vault is unavailable. To prevent that, keep each in an AIRFLOW_CONN_ or AIRFLOW_VAR_ variable, and pass --except ID`,
    ]
  const unknown = [...new Set(doubts.map(({ file, line }) => `${file}:${line}`))]
  if (unknown.length > 0)
    yield [
      'notes',
      'wiring',
      `Cannot tell which connection or variable the failure callback in ${someOf(unknown)} uses. If it has one, run ${plenum('add alert ID')}, so that the alert is sent while Vault is unavailable`,
    ]
}

const keepsCopies = ({ early }: Survey): boolean => early.hub.airflow.backend !== 'provider'

function alertIds(survey: Survey, except: readonly string[]): string[] {
  return findAlertEntries(survey.facts).ids.filter((listed) => {
    const { kind, id } = readListed(listed)
    // An excepted variable has no value in Vault. Its alert gets the row only if Airflow keeps that answer.
    if (kind === 'variable' && keepsCopies(survey)) return true
    const name = kind === 'variable' ? variableEnvName(id) : connectionEnvName(id)
    return isSelected([id, id.toUpperCase(), name], kind, { only: [], except })
  })
}
