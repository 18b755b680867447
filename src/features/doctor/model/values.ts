/** Classifies the values found in files as variable references, placeholders or plaintext secrets. */
import { AGENT_TOKEN, hasSpilledPassword, jsonObjectOf } from '../../../airflow/index.ts'
import { findStandIn, isPlaceholder } from '../../../airflow/detect/index.ts'
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { interpolate } from '../../../sources/read/compose/interpolation.ts'

/** Replaces each `${X:-y}` with its default `y`. Other references are left unchanged. */
export function withDefaults(text: string): string {
  return text.replaceAll(/\$\{\w+:?-([^{}]*)\}/g, '$1')
}

/** Doctor expands only names, versions, ports and paths, which are all shorter than this. */
const MAX_INSERTED = 4096

/** Expands the variables in `text` from `known`. Returns `text` unchanged if a variable is unknown or too long. */
export function expandKnownVariables(text: string, known: ReadonlyMap<string, string>): string {
  const filled = interpolate(text, (name) => known.get(name), new ExpansionBudget(MAX_INSERTED))
  return filled.kind === 'text' && !filled.hasUnset ? filled.text : text
}

const REFERENCE = /\$[{(]|^\$+\w+$|^\$[a-z-]+:[\w.-]+$|\{\{|^\{\w+\}$|^<.*>$|^%\(\w+\)s$|^`|^ENC\[/
const HARMLESS =
  /^(?:x*|(?:change|replace)[-_ ]?it.*|dummy|example|test|minioadmin|localstack|true|false|none|null|~)$/i

/**
 * Checks whether `text` is an actual secret rather than a variable reference or a placeholder. In `${X:-y}`, the
 * default `y` counts as an actual value.
 */
export function isLiteral(text: string): boolean {
  const value = withDefaults(text).trim()
  if (value === AGENT_TOKEN) return false
  const isEmptyPem = value.startsWith('-----BEGIN') && !/(?![Xx]{8})[A-Za-z\d+/]{8}[A-Za-z\d+/]{32}/.test(value)
  if (isEmptyPem || isPlaceholder(value)) return false
  return !REFERENCE.test(value) && !HARMLESS.test(value) && findStandIn(value) === undefined
}

export function isTrue(text: string): boolean {
  return /^(?:true|t|1)$/i.test(withDefaults(text))
}

/**
 * Matches a URI whose password contains an unencoded `/`. A standard parser would take that `/` as the start of the
 * path.
 */
const SPILLED_LOGIN = /^[\w+.-]+:\/\/[^:/@{]*:(?!\/\/)(?<password>.*)@(?<host>[^:/?]*)/

/** Returns the password and host of a connection written as a URI or as JSON. A missing part is an empty string. */
export function loginOf(text: string): { readonly password: string; readonly host: string } {
  const value = withDefaults(text)
  const { password, host } =
    jsonObjectOf(value) ??
    (hasSpilledPassword(value) ? SPILLED_LOGIN.exec(value)?.groups : undefined) ??
    /^[\w+.-]+:\/\/(?:(?:\$\{[^{}]*\}|[^:/@{])*(?::(?<password>[^/]*))?@)?(?<host>[^:/?]*)/.exec(value)?.groups ??
    {}
  return { password: typeof password === 'string' ? password : '', host: typeof host === 'string' ? host : '' }
}

/** Checks whether the host is this machine, or a name that resolves only inside a compose network or a cluster. */
export function isLocalOrClusterHost(host: string): boolean {
  return !host.includes('.') || /^127\.|\.(?:svc|cluster\.local|localhost|docker\.internal)$/.test(host)
}
