/** The parts of a rotation that need no Vault: its record, the providers, and who still has the old value. */
export { commandRotator } from './command.ts'
export { type Connection, databaseRotator } from './database.ts'
export { Readers } from './readers.ts'
export {
  type Holder,
  NEVER_ROTATED,
  type OpenRotation,
  parseRecord,
  type RotationRecord,
  type Stage,
  STAGES,
  type Written,
} from './record.ts'
export { type Change, type Credential, ProviderError, type Rotator } from './rotator.ts'
