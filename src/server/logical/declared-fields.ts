/**
 * Declarations of the request fields that a path accepts. They are shown in path help and the OpenAPI document. Every
 * request is checked against them, and an undeclared field produces a warning (`parameter-warnings.ts`).
 */

/** The field types that `fields.ts` can read. A `duration` is a number of seconds or a string such as `1h30m`. */
export type FieldType = 'string' | 'int' | 'number' | 'bool' | 'duration' | 'list' | 'int-list' | 'map'

export interface Field {
  readonly type: FieldType
  /** A one-sentence description of the field. */
  readonly about: string
  /**
   * Where the field is read from. `both` means body and query. If omitted, the field is read from the body of a write
   * request.
   */
  readonly in?: 'path' | 'query' | 'both'
  readonly deprecated?: true
}

export type Fields = Readonly<Record<string, Field>>

export interface Description {
  /** A one-sentence description of the path. */
  readonly about?: string
  /**
   * The accepted fields by name, including those captured from the path. If this property is omitted, requests are not
   * checked for unknown fields.
   */
  readonly fields?: Fields
  /** True if the body is arbitrary user data, so any field name is accepted. */
  readonly arbitrary?: true
}

/** The pagination fields of list and scan requests. */
export const PAGE_FIELDS: Fields = {
  after: { type: 'string', in: 'query', about: 'Return only the names that come after this one.' },
  limit: { type: 'int', in: 'query', about: 'The maximum number of names to return, or 0 for no limit.' },
}
