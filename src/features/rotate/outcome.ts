/** What the operations of rotation take and give. */
import type { LoginState, RotationRule } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Kind } from '../../core/entries/entry.ts'
import type { EntryOptions } from '../../core/entries/find.ts'
import type { Stage } from './model/record.ts'

export interface Rotation {
  readonly kind: Kind
  readonly id: string
  readonly project: string
  readonly by: RotationRule['by']
  /** ISO 8601. Null if it never was. */
  readonly rotatedAt: string | null
  /** ISO 8601. Null without `every`, or without a value in Vault. */
  readonly dueAt: string | null
  readonly isDue: boolean
  /** What an unfinished rotation does next. */
  readonly stage: Stage | null
  /** The rotation is unfinished, and no process is known to be working on it or to have a reason to wait. */
  readonly isStopped: boolean
  /** Whether the provider accepted what Vault holds now. Null without a provider, or if never rotated or tested. */
  readonly login: LoginState | null
  /** Vault has no value for the entry, or its rule was deleted while a rotation was open. */
  readonly lacks: 'value' | 'rule' | null
  /** ISO 8601. When Vault will delete the value, because of `delete_version_after`. */
  readonly expiresAt?: string
}

/** The result of testing an entry at its provider. */
export interface LoginCheck extends Pick<Rotation, 'kind' | 'id' | 'project' | 'by'> {
  readonly status: LoginState
  /** Why it is untested. `unconfirmed` is `by-hand` for a value that changed after its rotation. */
  readonly cause: 'no-provider' | 'by-hand' | 'unconfirmed' | 'unreachable' | 'denied' | 'unreadable' | null
  readonly reason: string | null
  readonly fix: string | null
}

export interface RotateOptions extends EntryOptions {
  /** Asked before anything is changed. Default: yes. */
  readonly approve?: ((rotation: Rotation, rule: RotationRule | undefined) => Promise<boolean>) | undefined
  /** Retires the old value so long after Vault got the new one, whoever still uses it. */
  readonly afterMs?: number | undefined
  /** `due` begins none that is not due. `anew` begins another after it has finished an open one, whose value may have leaked. */
  readonly begin?: 'due' | 'anew' | undefined
  /** With teams apart, this project's use of the same database user does not stop the rotation of another's entry. */
  readonly revokedProject?: string | undefined
  /** Stays until the old value can be retired. */
  readonly wait?: boolean | undefined
  /** Files and folders of Vault's audit log. Default: where the hub has them. */
  readonly auditLog?: readonly string[] | undefined
  /** By hand: gives the new value. */
  readonly value?: ((question: string) => Promise<Sensitive<string>>) | undefined
  /** By hand: the person has ended the old value at its provider. */
  readonly retired?: boolean | undefined
}

export interface Rotated extends Rotation {
  /** With `waiting`, Vault has the new value and the old one is still valid. */
  readonly status: 'rotated' | 'waiting' | 'needs-person' | 'abandoned' | 'unchanged' | 'declined'
  /** What it waits for, or what the person has to do. */
  readonly notes: readonly string[]
}
