/** The state of an entry's form. Pure. */
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { OMISSION_MARKER } from '../../src/hub/connection-summary.ts'
import { isUri } from './form.ts'

/** The user's input for a field. `null` removes the field. Without `isJson`, the stored value or the type decides. */
export type Edit = { readonly text: string; readonly isJson?: boolean } | null
export type Edits = ReadonlyMap<string, Edit>

export interface KnownValue {
  readonly text: string
  /** `reported`: from the entry's metadata or from plenum.yaml, so it may be wrong. `shortened`: a truncated host. */
  readonly certainty: 'read' | 'reported' | 'shortened'
}

export type KnownValues = ReadonlyMap<string, KnownValue>

export const isWhole = (one: KnownValue | undefined): boolean => one !== undefined && one.certainty !== 'shortened'

/** Combines what the entry's page came with and, once the user has asked for them, its settings. */
export function knownValues(
  { fields, connection }: EntryView,
  settings: Readonly<Record<string, string>> = {},
): KnownValues {
  const ofUri = isUri(fields.map(({ name }) => name))
    ? Object.entries({ conn_type: connection?.type, host: connection?.host, port: connection?.port?.toString() })
    : []
  const reported = [...ofUri, ...fields.map(({ name, reported }) => [name, reported] as const)]
  return new Map<string, KnownValue>([
    ...reported.flatMap(([name, text]) =>
      text
        ? [
            [
              name,
              { text, certainty: name === 'host' && text.endsWith(OMISSION_MARKER) ? 'shortened' : 'reported' },
            ] as const,
          ]
        : [],
    ),
    ...Object.entries(settings).map(([name, text]) => [name, { text, certainty: 'read' }] as const),
  ])
}

/** Returns the edits to send. An emptied field of a connection is removed, and one that was never set is left out. */
export function enteredFields({ kind, fields }: EntryView, edits: Edits): Record<string, Edit> {
  return Object.fromEntries(
    [...edits].flatMap(([name, edit]): [string, Edit][] => {
      const isEmpty = edit === null || (kind === 'connection' && !name.includes('.') && edit.text === '')
      if (!isEmpty) return [[name, edit]]
      return fields.some((one) => one.name === name && one.isSet) ? [[name, null]] : []
    }),
  )
}

/** Returns whether writing one field overwrites the other, as with `extra` and `extra.sslmode`. */
export function overlap(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`)
}
