/**
 * What Plenum tells people when something is wrong or worth knowing: the `Finding`, and the catalogue of its stable
 * codes, each with what happened to the user and how to mend it.
 *
 * All general advice for a code is written here. The code that finds something adds what is special about the case: a
 * place, a name, the nearest spelling. `docs/errors.md` is made from the catalogue, and the command line takes its
 * hints from it. Pure, and imports no other folder of Plenum.
 */
export { explain, type FindingCode } from './catalogue.ts'
export type { FilePlace, Finding } from './finding.ts'
export { githubAnnotation } from './github-annotation.ts'
export type { HubMessageCode } from './hub.ts'
export { sarifLog } from './sarif.ts'
