/** The parts of `import` that other features use. */
export { portsOf } from './clean-up-ports.ts'
export { databaseOfStack, KEY_IN_VAULT, openInStack } from './compose/database.ts'
export { recreateAirflow } from './compose/recreate.ts'
export { requireStackServed, rowsNeeded } from './compose/served.ts'
export { componentOf, enterTemporary } from './compose/enter.ts'
export {
  composeArgs,
  containersError,
  dockerIn,
  envFilesOfStack,
  findStack,
  mayHaveData,
  runInStack,
  type Stack,
} from './compose/stack.ts'
export { requireContainerConsent, requireDatabaseConsent } from './database-consent.ts'
export { declaredEntries } from './declared-entries.ts'
export { diskFilesWith } from './files.ts'
export { filesOfFolder } from './folder.ts'
export { type Declared, hubNameOf, type ImportHub, openImportHub } from './import-hub.ts'
export { importEntries } from './import.ts'
export type { OpenedImport } from './opened-import.ts'
export type { ImportOptions } from './options.ts'
export { isImported } from './outcome.ts'
export { planImport } from './plan-and-verify.ts'
export { databaseOfPod } from './pod-database.ts'
export { variablesIn } from './readers.ts'
export { type ProjectOptions, selectWith } from './selection.ts'
export {
  type DatabaseOptions,
  type DatabaseSource,
  defaultAirflowHome,
  findDatabase,
  openForWriting,
  readDatabase,
  readLocalSources,
  type ReadSources,
} from './sources.ts'
export { removeRecord } from './undo.ts'
export { otherEnvironmentFiles } from './environment-files.ts'
