/** The exports of `upgrade` that other features use. */
export { readContent, writeContent } from './compose/content.ts'
