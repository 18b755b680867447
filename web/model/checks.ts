/** The checks of `plenum add` and `plenum set`, for what is entered in the web UI. No message has a value. Pure. */
import { type JsonObject, numbersSurvive } from '../../src/airflow/index.ts'
import { nearIds } from '../../src/airflow/near-ids.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import { NO_TYPE } from '../../src/hub/connection-text.ts'
import { assembleData, flattenData } from '../../src/hub/entry-data.ts'
import { entryName } from '../../src/hub/entry-name.ts'
import { affectsLogin } from '../../src/hub/login-mark.ts'
import { objectIn } from '../../src/hub/stored-fields.ts'
import { FERNET_KEY_WARNINGS, misspeltType, problemsOfFields } from '../../src/hub/value-problems.ts'
import { sentence } from '../words.ts'
import { type Catalogs, declaredEntries, type Entry, isDecided } from './entry.ts'

export interface Findings {
  /** Any of these prevents the write. */
  readonly errors: readonly string[]
  readonly warnings: readonly string[]
}

interface Stored {
  /** Whether there is a value that this replaces. */
  readonly exists: boolean
  /** The `conn_type` that stays, if it is known. It decides how some keys are read. */
  readonly type?: string | undefined
}

/** Judges only the fields in `data`, which may be a patch. */
export function valueFindings({ kind, id, declared }: Entry, data: JsonObject, { exists, type }: Stored): Findings {
  const written = new Map([...flattenData(kind, sensitive(data))].filter(([, value]) => value.reveal() !== null))
  const kept = kind === 'connection' ? [['conn_type', sensitive<Json>(type ?? 'generic')] as const] : []
  const problems = problemsOfFields(declared ?? { kind, id }, new Map([...kept, ...written]), [...written.keys()])
  const texts = (wanted: string) =>
    problems.filter(({ severity }) => severity === wanted).map(({ text, hint }) => `${text}. ${sentence(hint)}`)
  const newType = kind === 'connection' ? data['conn_type'] : undefined
  const replacesKey = exists && declared?.isFernetKey === true && written.has('value')
  return {
    errors: texts('error'),
    warnings: [
      ...texts('warning'),
      ...(typeof newType === 'string' ? misspeltType(newType) : []),
      ...(replacesKey ? FERNET_KEY_WARNINGS.map(sentence) : []),
      ...[...written].flatMap(([name, value]) => {
        const text = value.reveal()
        // A file ends with a line break.
        const isPadded = typeof text === 'string' && text !== text.trim() && !/^\S.*\n.*\S\r?\n$/s.test(text)
        return isPadded ? `${name} starts or ends with a space or a line break.` : []
      }),
    ],
  }
}

/** For a change of these fields. `plenum restore` tests the login afterwards, which a browser cannot. */
export function rotationWarnings(env: string, entry: Entry, changed: readonly string[]): string[] {
  const rule = entry.declared?.rotate
  if (rule === undefined || rule.by === 'generate' || !changed.some((name) => affectsLogin(rule, name))) return []
  const check = `plenum rotate ${entryName(entry.catalog?.entries ?? [], entry)} --check -e ${env}`
  const advice = rule.by === 'hand' ? 'Test it after saving.' : `After saving, run \`${check}\`.`
  return [
    `This entry is rotated, and saving changes it only in Vault. The login will fail if the provider has another ${rule.field}, as it does after a rotation. ${advice}`,
  ]
}

/** What `plenum add` refuses in the data of a whole entry. */
export function missingParts({ kind }: Entry, data: JsonObject): string[] {
  if (kind === 'secret')
    return Object.entries(data).flatMap(([name, value]) =>
      value === '' || value === null ? `${name} has no value.` : [],
    )
  const hasType = kind !== 'connection' || ['conn_type', 'conn_uri', 'uri'].some((name) => data[name])
  return hasType ? [] : [`${sentence(NO_TYPE.problem)} ${sentence(NO_TYPE.hint)}`]
}

/** As `plenum add` stores it: without empty fields, and with `extra` as an object unless that would change a number. */
export function inStoredForm({ kind }: Entry, data: JsonObject): JsonObject {
  if (kind !== 'connection') return data
  const { extra } = data
  const parsed = typeof extra === 'string' && numbersSurvive(extra) ? objectIn(extra) : undefined
  return assembleData(kind, flattenData(kind, sensitive(parsed ? { ...data, extra: parsed } : data))).reveal()
}

/** The rules of plenum.yaml that a new id would break, so that `plenum add` refuses it. */
export function idErrors({ kind, id, declared }: Entry, catalogs: Catalogs): string[] {
  if (declared !== undefined) return []
  return declaredEntries(catalogs).flatMap((other) => {
    if (other.kind !== kind || other.id === id) return []
    if (id.startsWith(`${other.id}/`) || other.id.startsWith(`${id}/`))
      return `${other.id} exists, and one entry cannot be the folder of another. Use _ instead of /.`
    return kind !== 'secret' && isDecided(other) && other.id.toLowerCase() === id.toLowerCase()
      ? `This id differs only in case from ${other.id}, and Airflow has one environment variable for both. Choose another id.`
      : []
  })
}

export function similarIdWarnings(id: string, others: readonly string[]): string[] {
  return nearIds(id, others)
    .filter(({ differs }) => differs !== 'letters')
    .map(
      ({ id: other, differs }) =>
        `${other} already exists, and differs only in ${differs === 'case' ? 'case' : '- and _'}.`,
    )
}
