/**
 * Errors and warnings for users: the `Finding` type, and the catalogue of stable error codes with the meaning and fix
 * of each.
 *
 * All general advice for an error code belongs in the catalogue. The module that reports a finding adds the specifics,
 * such as a location, a name or a suggested spelling. `docs/reference/errors.md` is generated from the catalogue, and
 * the CLI gets its default hints from the catalogue too. This folder is pure and imports nothing from Plenum's other
 * folders.
 */
export { explain, type FindingCode } from './catalogue.ts'
export type { FilePosition, Finding } from './finding.ts'
export { githubAnnotation } from './github-annotation.ts'
export type { HubMessageCode } from './hub.ts'
export { sarifLog } from './sarif.ts'
