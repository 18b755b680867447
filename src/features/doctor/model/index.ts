/**
 * Says what is wrong with the secrets of an Airflow project: files -> facts (`gather.ts`, `read/`) -> findings (`rules/`).
 *
 * Invariants: nothing of the project is run, and no finding holds a value.
 */
export { definitionsIn, foldersOf, prefixOf } from './backends.ts'
export { baselineText, withoutKnown } from './baseline.ts'
export type { Definition, Facts, ProjectFiles, VaultSecret } from './facts.ts'
export { gatherFacts, hasAirflow } from './gather.ts'
export { groupFindings } from './groups.ts'
export { managedServicesOf } from './managed.ts'
export { inOrder, LEVELS } from './order.ts'
export { noteInSample } from './places.ts'
export { kindOfFile } from './read/file.ts'
export { type DoctorFinding, findingOf, type Level } from './rule.ts'
export { checkRules } from './rules/index.ts'
export { withoutSilenced } from './silence.ts'
