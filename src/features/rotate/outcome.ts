/** The option and result types of the rotation operations. */
import type { LoginState, RotationRule } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { EntryOptions } from '../../core/entries/find.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import type { Rotation } from '../../core/rotation/list.ts'

/** The result of testing an entry against its database or service. */
export interface LoginCheck extends Pick<Rotation, 'kind' | 'id' | 'project' | 'by'> {
  readonly status: LoginState
  /**
   * Why the entry was not tested. `unconfirmed` means that the entry is rotated manually and has changed since its last
   * rotation or test.
   */
  readonly cause: 'no-provider' | 'by-hand' | 'unconfirmed' | 'unreachable' | 'denied' | 'unreadable' | null
  readonly reason: string | null
  readonly hint: string | null
}

export interface RotateOptions extends EntryOptions, PreviewOptions {
  /** Asks for approval before anything is changed. If omitted, the rotation is approved. */
  readonly approve?:
    | ((rotation: Rotation, rule: RotationRule | undefined, fields?: readonly string[]) => Promise<boolean>)
    | undefined
  /**
   * Retires the old value this long after the new value was written to Vault, even if the old value is still in use.
   * Default: the environment's `maintenance.retire_after`.
   */
  readonly afterMs?: number | undefined
  /**
   * `due` starts a rotation only if one is due. `anew` is for leaks: it completes any unfinished rotation and then
   * rotates again, because the value from the unfinished rotation may have leaked too.
   */
  readonly begin?: 'due' | 'anew' | undefined
  /**
   * The project that was revoked (`teams: apart` only). Its entries cannot block another project's rotation by using
   * the same database user.
   */
  readonly revokedProject?: string | undefined
  /** Waits until the old value can be retired. */
  readonly wait?: boolean | undefined
  /** The files and folders of Vault's audit log. Defaults to the hub's own logs. */
  readonly auditLog?: readonly string[] | undefined
  /** For `by: hand`: prompts for the new value. For several fields, it returns a JSON object. */
  readonly value?: ((question: string) => Promise<Sensitive<string>>) | undefined
  /** Calls `value` once for each field instead. */
  readonly asksEachField?: boolean | undefined
  /** Skips the connection test of a new value, which the user has tested. */
  readonly tested?: boolean | undefined
  /** For `by: hand`: the user confirms that they revoked the old value in the service that issued it. */
  readonly retired?: boolean | undefined
}

export interface Rotated extends Rotation {
  /** The outcome. `waiting` means that Vault has the new value and the old value is still valid. */
  readonly status: 'rotated' | 'waiting' | 'needs-person' | 'abandoned' | 'unchanged' | 'declined'
  /** What the rotation is waiting for, or what the user must do. */
  readonly notes: readonly string[]
}
