/**
 * The mark that says whether the provider accepted a rotated entry, such as `plenum-login: works 7`. Pure.
 *
 * It is stored in custom_metadata, so the monitor reads it without reading a value, and it follows renames and moves.
 *
 * Invariant: the mark vouches for one version. A writer that does not know about it leaves the entry untested.
 */
import type { RotationRule } from './hub.ts'

export const LOGIN = 'plenum-login'

/** An `expiring` login works, and will stop working before its next rotation. */
export type LoginState = 'works' | 'expiring' | 'stale' | 'untested'

type Marks = Readonly<Record<string, string>>

export function loginMark(state: LoginState, version: number): Marks {
  return { [LOGIN]: `${state} ${version}` }
}

/** Undefined without a mark. A damaged one counts as untested. */
export function readLoginMark(marks: Marks): { readonly state: LoginState; readonly version: number } | undefined {
  const text = marks[LOGIN]
  if (text === undefined) return undefined
  const [, state, version = 0] = /^(works|expiring|stale) (\d{1,15})$/.exec(text) ?? []
  return {
    state: state === 'works' || state === 'expiring' || state === 'stale' ? state : 'untested',
    version: Number(version),
  }
}

/** Whether a change of this field can change the result of a login. */
export function affectsLogin({ by, field }: Pick<RotationRule, 'by' | 'field'>, name: string): boolean {
  if (name === field || field.startsWith(`${name}.`) || ['login', 'host', 'port', 'conn_uri', 'uri'].includes(name))
    return true
  return (by === 'postgres' || by === 'mysql') && (['schema', 'extra'].includes(name) || name.startsWith('extra.ssl'))
}

/** The marks for `version`, which differs from the version before it in the fields `changed`. */
export function carryLoginMark(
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
