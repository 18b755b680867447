/**
 * Finds problems with an Airflow project's secrets: files -> facts (`gather.ts`, `read/`) -> findings (`rules/`).
 *
 * Invariants: no project code is run, and no finding contains a secret value.
 */
export { definitionsIn, foldersOf, prefixOf } from './backends.ts'
export { baselineText, withoutKnown } from './baseline.ts'
export type { Definition, Facts, ProjectFiles, VaultSecret } from './facts.ts'
export { gatherFacts, hasAirflow } from './gather.ts'
export { groupFindings } from './groups.ts'
export { managedServicesOf } from './managed.ts'
export { sortDoctorFindings, LEVELS } from './order.ts'
export { noteInSample } from './places.ts'
export { kindOfFile } from './read/file.ts'
export { type DoctorFinding, findingOf, type Level } from './rule.ts'
export { checkRules } from './rules/index.ts'
export { withoutSilenced } from './silence.ts'
