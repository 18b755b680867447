/**
 * Builds Vault's warnings about request parameters that were ignored, or were overridden by a value in the path.
 *
 * Invariant: warnings contain names but never values, because they are written to the audit log in plaintext.
 *
 * Warnings are added only to responses that already have a body. Otherwise a 204 would become a 200, and a plain 404
 * would gain a response envelope.
 */
import { type Description, PAGE_FIELDS } from './declared-fields.ts'
import type { LogicalRequest, LogicalResponse } from './logical.ts'
import { isGiven } from './fields.ts'

const NO_WARNINGS: readonly string[] = []

/** Returns the declared field names, or `undefined` if the path accepts any name without a warning. */
export function declaredNames({ fields, arbitrary }: Description): ReadonlySet<string> | undefined {
  return fields === undefined || arbitrary === true ? undefined : new Set(Object.keys(fields))
}

/**
 * Returns the warnings for a request. `captured` contains the named groups of the path pattern, with `undefined` for
 * groups that did not match.
 */
export function parameterWarnings(
  { data, operation }: Pick<LogicalRequest, 'data' | 'operation'>,
  declared: ReadonlySet<string>,
  captured: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const names = Object.keys(data)
  // Fast path: most requests have no fields.
  if (names.length === 0) return NO_WARNINGS
  // Never warn about the pagination fields of a list request. The request pipeline itself reads and sets them to
  // enforce a policy's `pagination_limit`.
  const isPage = (name: string): boolean =>
    (operation === 'list' || operation === 'scan') && Object.hasOwn(PAGE_FIELDS, name)
  const ignored = names.filter((name) => !declared.has(name) && !isPage(name))
  const replaced = Object.keys(captured).filter((name) => captured[name] !== undefined && isGiven(data, name))
  return [
    ...warningAbout('Endpoint ignored these unrecognized parameters', ignored),
    ...warningAbout(
      "Endpoint replaced the value of these parameters with the values captured from the endpoint's path",
      replaced,
    ),
  ]
}

/** Appends warnings to a response, if that kind of response can include warnings. */
export function appendWarnings(
  response: LogicalResponse | Promise<LogicalResponse>,
  warnings: readonly string[],
): LogicalResponse | Promise<LogicalResponse> {
  // Fast path: with no warnings to add, there is no need to wait for the response.
  if (warnings.length === 0) return response
  return response instanceof Promise
    ? response.then((answer) => withWarnings(answer, warnings))
    : withWarnings(response, warnings)
}

function withWarnings(response: LogicalResponse, warnings: readonly string[]): LogicalResponse {
  if (!canIncludeWarnings(response)) return response
  return { ...response, warnings: [...(response.warnings ?? []), ...warnings] } as LogicalResponse
}

function canIncludeWarnings(response: LogicalResponse): boolean {
  switch (response.kind) {
    case 'none':
      return response.warnings !== undefined && response.warnings.length > 0
    case 'list':
      return response.keys.length > 0 || response.more !== undefined
    case 'gone':
      return response.data !== null
    case 'data':
    case 'grant':
    case 'auth':
      return true
    case 'document':
    case 'raw':
    case 'stream':
    case 'wrapped':
    case 'accepted':
      return false
  }
}

function warningAbout(what: string, names: string[]): string[] {
  return names.length === 0 ? [] : [`${what}: [${names.sort().join(' ')}]`]
}
