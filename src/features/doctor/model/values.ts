/** Judges values as files write them: with references to variables, as placeholders, or in clear. */
import { hasSpilledPassword, isJsonObject, parseJsonText } from '../../../airflow/index.ts'
import { findStandIn } from '../../../airflow/detect/index.ts'
import { interpolate } from '../../../sources/read/compose/interpolation.ts'

/** Puts `y` for `${X:-y}`. Other references stay. */
export function withDefaults(text: string): string {
  return text.replaceAll(/\$\{\w+:?-([^{}]*)\}/g, '$1')
}

/** The text with the variables that are known. If one is not, its reference stays. */
export function filledIn(text: string, known: ReadonlyMap<string, string>): string {
  const filled = interpolate(text, (name) => known.get(name))
  return filled.kind === 'text' && !filled.hasUnset ? filled.text : text
}

const REFERENCE = /\$[{(]|^\$+\w+$|^\$[a-z-]+:[\w.-]+$|\{\{|^\{\w+\}$|^<.*>$|^%\(\w+\)s$|^`|^ENC\[/
const PLACEHOLDER =
  /^(?:\**|x+|\.{3}|(?:change|replace)[-_ ]?(?:me|this|it).*|your[-_ ].*|todo|placeholder|dummy|example|test|minioadmin|localstack|true|false|none|null|~)$/i

/** Whether the secret itself stands here, and neither a reference nor a placeholder. A default is a value. */
export function isLiteral(text: string): boolean {
  const value = withDefaults(text).trim()
  const isEmptyPem = value.startsWith('-----BEGIN') && !/(?![Xx]{8})[A-Za-z\d+/]{8}[A-Za-z\d+/]{32}/.test(value)
  return !isEmptyPem && !REFERENCE.test(value) && !PLACEHOLDER.test(value) && findStandIn(value) === undefined
}

export function isTrue(text: string): boolean {
  return /^(?:true|t|1)$/i.test(withDefaults(text))
}

export function jsonObjectOf(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJsonText(text)?.value
  return value !== undefined && isJsonObject(value) ? value : undefined
}

/** For a password with an unencoded `/`, which would otherwise end the login. */
const SPILLED_LOGIN = /^[\w+.-]+:\/\/[^:/@{]*:(?!\/\/)(?<password>.*)@(?<host>[^:/?]*)/

/** The password and the host of a connection that is written as an address or as JSON. Empty where it has none. */
export function loginOf(text: string): { readonly password: string; readonly host: string } {
  const value = withDefaults(text)
  const { password, host } =
    jsonObjectOf(value) ??
    (hasSpilledPassword(value) ? SPILLED_LOGIN.exec(value)?.groups : undefined) ??
    /^[\w+.-]+:\/\/(?:(?:\$\{[^{}]*\}|[^:/@{])*(?::(?<password>[^/]*))?@)?(?<host>[^:/?]*)/.exec(value)?.groups ??
    {}
  return { password: typeof password === 'string' ? password : '', host: typeof host === 'string' ? host : '' }
}

/** This machine, or a name that only a compose network or a cluster knows. */
export function isNearHost(host: string): boolean {
  return !host.includes('.') || /^127\.|\.(?:svc|cluster\.local|localhost|docker\.internal)$/.test(host)
}
