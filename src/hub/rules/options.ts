/**
 * Checks `airflow.options`. Airflow must be able to read each listed option from Vault. Each option must name a secret
 * that has a `value` field.
 */
import { SENSITIVE_OPTIONS } from '../../airflow/index.ts'
import type { Complaint } from '../messages.ts'
import type { DraftEntry } from '../normalise.ts'
import type { RuleContext } from './rule.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The options that configure the secrets backend, and therefore cannot be read from it. */
const BACKEND_OPTIONS: ReadonlySet<string> = new Set(['secrets.backend_kwargs', 'workers.secrets_backend_kwargs'])

export function checkOptions({ draft, findings }: RuleContext): void {
  const secrets = new Map(draft.entries.flatMap((one) => (one.entry.kind === 'secret' ? [[one.entry.id, one]] : [])))
  for (const [option, secret] of draft.hub.airflow.options) {
    const path = ['airflow', 'options', option]
    if (!/^[a-z][a-z0-9_]*\.[a-z][a-z0-9_]*$/.test(option)) findings.error({ path, on: 'key' }, MALFORMED)
    else if (BACKEND_OPTIONS.has(option)) findings.error({ path, on: 'key' }, circular())
    else if (!SENSITIVE_OPTIONS.has(option)) findings.warning({ path, on: 'key' }, unknown())
    const complaint = secretComplaint(secrets.get(secret))
    if (complaint !== undefined) findings.error({ path, on: 'value' }, complaint)
  }
  const { uiUrl } = draft.hub.airflow
  if (uiUrl !== undefined && !/^https?:\/\/[\w.:[\]-]+\/?$/.test(uiUrl))
    findings.error({ path: ['airflow', 'ui_url'], on: 'value' }, noOrigin())
}

const noOrigin = (): Complaint => ({
  code: 'hub-option',
  text: 'expected an http or https address without a path',
  hint: `use the same URL as for ${plenum('ui --url')}, such as https://plenum.example.com`,
})

function secretComplaint(secret: DraftEntry | undefined): Complaint | undefined {
  if (secret === undefined) {
    return {
      code: 'hub-option',
      text: 'no project declares a secret with this name',
      hint: 'use <project>/<name>, for example platform/fernet_key',
    }
  }
  if (secret.entry.external || secret.entry.fields.has('value')) return undefined
  return {
    code: 'hub-option',
    text: 'Airflow reads this option from a field named "value", but the secret has no such field',
    hint: 'add the field, for example  fernet_key: { value: { env: FERNET_KEY } }',
  }
}

const MALFORMED: Complaint = {
  code: 'hub-option',
  text: 'invalid Airflow option name',
  hint: 'use <section>.<name>, for example core.fernet_key',
}

const circular = (): Complaint => ({
  code: 'hub-option',
  text: 'this option cannot be stored in Vault, because Airflow needs it to connect to Vault',
  hint: `remove the option from airflow.options (${plenum('up')} writes this setting to a file)`,
})

const unknown = (): Complaint => ({
  code: 'hub-option',
  text: 'Airflow may ignore this option: it reads only sensitive options from Vault, and this option is not known to be sensitive',
  hint: `run ${plenum('verify --airflow')} to check whether Airflow reads the option`,
})
