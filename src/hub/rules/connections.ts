/** Rule: a connection has a type or a URI, and an external connection has no other keys. */
import { normalizeConnType, normalizedTypeText } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { EXTERNAL_WITH_FIELDS } from '../explain.ts'
import { isMisspelt } from '../explain-keys.ts'
import { KNOWN_KEYS } from '../schema.ts'
import { SHARING } from '../teams-schema.ts'
import { valueAt } from '../value.ts'
import type { RuleContext } from './rule.ts'

export function checkConnections({ draft, document, findings }: RuleContext): void {
  for (const { entry, path, fields } of draft.entries) {
    if (entry.kind !== 'connection') continue
    // This looks at the file, not at the draft, which lacks fields of the wrong type: they have their own message.
    const has = (key: string): boolean => document.has([...path, key])
    if (entry.external) {
      if (KNOWN_KEYS.connection.some((key) => key !== 'external' && key !== 'rotate' && !(key in SHARING) && has(key)))
        findings.error({ path, on: 'key' }, EXTERNAL_WITH_FIELDS)
      continue
    }
    if (
      !has('conn_type') &&
      isNone(valueAt(document.plain ?? null, [...path, 'uri'])) &&
      !has('external') &&
      !['conn_type', 'uri', 'external'].some((key) =>
        isMisspelt(key, 'connection', valueAt(document.plain ?? null, path)),
      )
    ) {
      const hint = 'for example  conn_type: http   (generic, when no type fits); or a uri'
      findings.error({ path, on: 'key' }, { code: 'hub-missing-key', text: 'conn_type is missing', hint })
    }
    const type = fields.find(({ name }) => name === 'conn_type')
    if (type !== undefined) checkType(type.path, type.literal)
  }

  /** An empty text counts as not given. */
  function isNone(value: Json | undefined): boolean {
    return value === undefined || value === ''
  }

  function checkType(path: readonly (string | number)[], written: unknown): void {
    if (typeof written !== 'string' || normalizeConnType(written) === written) return
    const text = 'Airflow knows this connection type under another name'
    findings.warning(
      { path, on: 'value' },
      { code: 'hub-conn-type', text, hint: `${normalizedTypeText(written)} is stored; write that` },
    )
  }
}
