/**
 * Reads and writes the mark that records whether a login with a rotated entry succeeded, such as `plenum-login: works
 * 7`. Pure.
 *
 * The mark is stored in custom_metadata, so the monitor can read it without reading the value, and it survives renames
 * and moves.
 *
 * Invariant: the mark applies to one version only. If a writer does not update the mark, the new version counts as
 * untested.
 */
import type { RotationRule } from './hub.ts'

export const LOGIN = 'plenum-login'

/**
 * The result of a login test. `expiring` means that the login works now, but will stop working before the entry is next
 * rotated.
 */
export type LoginState = 'works' | 'expiring' | 'stale' | 'untested'

type Marks = Readonly<Record<string, string>>

export function loginMark(state: LoginState, version: number): Marks {
  return { [LOGIN]: `${state} ${version}` }
}

/** Parses the login mark, or returns undefined if there is none. A malformed mark counts as untested. */
export function readLoginMark(marks: Marks): { readonly state: LoginState; readonly version: number } | undefined {
  const text = marks[LOGIN]
  if (text === undefined) return undefined
  const [, state, version = 0] = /^(works|expiring|stale) (\d{1,15})$/.exec(text) ?? []
  return {
    state: state === 'works' || state === 'expiring' || state === 'stale' ? state : 'untested',
    version: Number(version),
  }
}

/** Checks whether changing the field `name` can affect whether a login succeeds. */
export function affectsLogin({ by, field }: Pick<RotationRule, 'by' | 'field'>, name: string): boolean {
  if (name === field || field.startsWith(`${name}.`) || ['login', 'host', 'port', 'conn_uri', 'uri'].includes(name))
    return true
  return (by === 'postgres' || by === 'mysql') && (['schema', 'extra'].includes(name) || name.startsWith('extra.ssl'))
}

/**
 * Returns the marks for a new `version`. The previous version's login mark carries over unless one of the `changed`
 * fields affects the login.
 */
export function copyLoginMark(
  marks: Marks,
  rule: RotationRule | undefined,
  changed: readonly string[],
  version: number,
): Marks {
  const mark = readLoginMark(marks)
  if (rule === undefined || mark?.version !== version - 1 || changed.some((name) => affectsLogin(rule, name)))
    return marks
  return { ...marks, ...loginMark(mark.state, version) }
}
