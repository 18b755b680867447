/** Determines which of its four modes `plenum import` runs in, and rejects conflicting options. */
import { type CommandError, usageError } from '../../../base/findings/failure.ts'
import type { ImportOptions } from '../options.ts'

export type ImportMode = 'import' | 'check' | 'finish' | 'undo'

/** @throws {CommandError} if two modes are selected, or an option belongs to another mode. */
export function modeOf({ check, finish, moved, undo, list, forget, restored }: ImportOptions): ImportMode {
  if (undo === undefined && (list === true || forget !== undefined))
    throw requiresOptionError(list === true ? 'list' : 'forget', 'undo')
  if (undo === undefined && restored === true) throw requiresOptionError('restored', 'undo')
  if (finish === undefined && moved !== undefined) throw requiresOptionError('moved', 'finish')
  if (list === true && forget !== undefined) throw conflictingOptionsError('list', 'forget')
  const modes: ImportMode[] = []
  if (check === true) modes.push('check')
  if (finish !== undefined) modes.push('finish')
  if (undo !== undefined) modes.push('undo')
  const [mode = 'import', other] = modes
  if (other === undefined) return mode
  throw conflictingOptionsError(mode, other)
}

function requiresOptionError(one: string, other: string): CommandError {
  return usageError(`--${one} requires --${other}`, `add --${other} to the command`)
}

function conflictingOptionsError(one: string, other: string): CommandError {
  return usageError(`--${one} cannot be used with --${other}`, 'run the command separately for each option')
}
