/** The parts of `doctor` that other features use. */
export { type Examination, examine, examineWithFacts } from './examine.ts'
export { isDevServer } from './model/dev-server.ts'
export type { Facts } from './model/facts.ts'
export { checkRules, type Definition, type DoctorFinding, gatherFacts, hasAirflow } from './model/index.ts'
export { isSample } from './model/places.ts'
export { type RowUse, rowUsesOf } from './model/row-uses.ts'
export { isLiteral, withDefaults } from './model/values.ts'
export { type FolderFiles, projectFiles } from './project-files.ts'
