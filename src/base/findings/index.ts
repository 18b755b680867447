/**
 * Errors and warnings for users: the `Finding` type, and the catalogue of stable codes with each code's meaning and
 * fix.
 *
 * All general advice for a code belongs in the catalogue. The code that reports a finding adds the specifics, such as a
 * location, a name or a suggested spelling. `docs/reference/errors.md` is generated from the catalogue, and the CLI gets its
 * default hints from it. Pure, and imports nothing from Plenum's other folders.
 */
export { explain, type FindingCode } from './catalogue.ts'
export type { FilePosition, Finding } from './finding.ts'
export { githubAnnotation } from './github-annotation.ts'
export type { HubMessageCode } from './hub.ts'
export { sarifLog } from './sarif.ts'
