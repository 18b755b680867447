/**
 * Rule: no secret stands in plenum.yaml in clear. `src/airflow/detect` decides what a secret is. Two places are not checked
 * here: the schema takes no literal for a password or a field of a secret (`schema.ts`), and the author of
 * `{ literal: … }` has decided that the value in it is none.
 *
 * It is an error where there is hardly a doubt: the name is one that Airflow masks, or the text holds a private key or
 * a URL with a password. What only looks like a secret is a warning, so that later versions of Plenum, which may know
 * more kinds of secrets, still accept the same file.
 */
import { isSensitiveName } from '../../airflow/index.ts'
import { findSecrets, type FoundSecret, jsonOf } from '../../airflow/detect/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { clearSecret, keyOf } from '../clear-secret.ts'
import { URI_FIELD } from '../connection-uri.ts'
import { splitFieldPath } from '../field-path.ts'
import type { Complaint, DocPath } from '../messages.ts'
import type { DraftEntry, DraftField } from '../normalise.ts'
import type { RuleContext } from './rule.ts'

export function checkClearSecrets({ draft, findings }: RuleContext): void {
  for (const one of draft.entries) {
    for (const field of one.fields) {
      // The parts of a URI are judged one by one (`uris.ts`).
      if (field.literal === undefined || field.name === URI_FIELD) continue
      const found = secretIn(one, field, field.literal)
      if (found === undefined) continue
      const spot = { path: found.path, on: 'value' } as const
      if (found.isCertain) findings.error(spot, found.complaint)
      else findings.warning(spot, found.complaint)
    }
  }
}

interface ClearSecret {
  readonly path: DocPath
  readonly isCertain: boolean
  readonly complaint: Complaint
}

/**
 * At most one secret for each field, because the whole field has to be changed: the first certain one, else the first.
 */
function secretIn({ entry, path }: DraftEntry, field: DraftField, literal: Json): ClearSecret | undefined {
  const isVariable = entry.kind === 'variable'
  const [name = '', ...keys] = isVariable ? [entry.id] : splitFieldPath(field.name)
  const value = isVariable ? variableValue(literal) : name === 'host' ? asUrl(literal) : literal
  const all = findSecrets(
    name,
    keys.reduceRight<Json>((inner, key) => ({ [key]: inner }), value),
  )
  const isMasked = (one: FoundSecret): boolean =>
    [name, ...one.path].some((key) => typeof key === 'string' && isSensitiveName(key))
  const certain = all.find((one) => isMasked(one) || one.holds !== undefined)
  const found = certain ?? all[0]
  if (found === undefined) return undefined
  const below = isVariable && typeof literal === 'string' ? [] : found.path
  const at = [...path, ...(isVariable ? [] : [name]), ...below]
  // The hint proposes a reference, so it names a key that can have one: none inside of a list, or inside of a variable,
  // which is one text.
  const place = at.length < field.path.length ? at : field.path
  return { path: at, isCertain: certain !== undefined, complaint: complaintOf(found, place, isMasked(found)) }
}

/** A variable may be JSON in a text. */
function variableValue(literal: Json): Json {
  return typeof literal === 'string' ? (jsonOf(literal) ?? literal) : literal
}

/** A host may be a URL, with its scheme or without. */
function asUrl(host: Json): Json {
  return typeof host === 'string' && !host.includes('://') ? `http://${host}` : host
}

function complaintOf({ because, holds }: FoundSecret, place: DocPath, isMasked: boolean): Complaint {
  const key = keyOf(place)
  const other = `if it is not a secret:  ${key}: { literal: … }`
  if (!isMasked && holds === 'private-key') {
    const hint = `keep it in a file:  ${key}: { file: ./key.pem }\n${other}`
    return { code: 'hub-clear-secret', text: 'this is a private key in clear text', hint }
  }
  if (!isMasked && holds === 'url-password') {
    const hint =
      place.at(-1) === 'host'
        ? 'write login and password as fields of their own'
        : `make the whole value a reference, for example  ${key}: { env: … }`
    return { code: 'hub-clear-secret', text: 'this URL has a password in clear text', hint: `${hint}\n${other}` }
  }
  const { code, text, hint } = clearSecret(place)
  return {
    code,
    text: isMasked ? text : `this looks like a secret in clear text: ${because}`,
    hint: `${hint}\n${other}`,
  }
}
