/** Rule: `airflow.options` names options that Airflow reads from Vault, and for each a secret that has its value. */
import { SENSITIVE_OPTIONS } from '../../airflow/index.ts'
import type { Complaint } from '../messages.ts'
import type { DraftEntry } from '../normalise.ts'
import type { RuleContext } from './rule.ts'

/** Options that say how to reach the secrets backend. They cannot come from it. */
const OF_THE_BACKEND: ReadonlySet<string> = new Set(['secrets.backend_kwargs', 'workers.secrets_backend_kwargs'])

export function checkOptions({ draft, findings }: RuleContext): void {
  const secrets = new Map(draft.entries.flatMap((one) => (one.entry.kind === 'secret' ? [[one.entry.id, one]] : [])))
  for (const [option, secret] of draft.hub.airflow.options) {
    const path = ['airflow', 'options', option]
    if (!/^[a-z][a-z0-9_]*\.[a-z][a-z0-9_]*$/.test(option)) findings.error({ path, on: 'key' }, MALFORMED)
    else if (OF_THE_BACKEND.has(option)) findings.error({ path, on: 'key' }, CIRCULAR)
    else if (!SENSITIVE_OPTIONS.has(option)) findings.warning({ path, on: 'key' }, UNKNOWN)
    const complaint = secretComplaint(secrets.get(secret))
    if (complaint !== undefined) findings.error({ path, on: 'value' }, complaint)
  }
  const { uiUrl } = draft.hub.airflow
  if (uiUrl !== undefined && !/^https?:\/\/[\w.:[\]-]+\/?$/.test(uiUrl))
    findings.error({ path: ['airflow', 'ui_url'], on: 'value' }, NO_ORIGIN)
}

const NO_ORIGIN: Complaint = {
  code: 'hub-option',
  text: 'expected an http or https address without a path',
  hint: 'write it as for `plenum ui --url`, such as https://plenum.example.com',
}

function secretComplaint(secret: DraftEntry | undefined): Complaint | undefined {
  if (secret === undefined) {
    return {
      code: 'hub-option',
      text: 'no project declares a secret of this name',
      hint: 'write <project>/<name>, as platform/fernet_key',
    }
  }
  if (secret.entry.external || secret.entry.fields.has('value')) return undefined
  return {
    code: 'hub-option',
    text: 'this secret has no field value, which is the one that Airflow reads',
    hint: 'write  fernet_key: { value: { env: FERNET_KEY } }',
  }
}

const MALFORMED: Complaint = {
  code: 'hub-option',
  text: 'this is not an option of Airflow',
  hint: 'write its section and its name, as core.fernet_key',
}

const CIRCULAR: Complaint = {
  code: 'hub-option',
  text: 'Airflow needs this option before it can ask Vault',
  hint: 'remove it here: `plenum up` writes a file for it',
}

const UNKNOWN: Complaint = {
  code: 'hub-option',
  text: 'Airflow reads an option from Vault only when it or its provider marks it as sensitive, and this one is not known to be',
  hint: 'see with `plenum verify --airflow` whether it arrives',
}
