/** Patterns for code that searches Python's f-strings without parsing the file. */

/** Matches a replacement field such as `{name}` or `{total:{width}}`. Since Python 3.12 it may contain any quotes. */
const FIELD = String.raw`\{(?!\{)(?:[^{}]|\{[^{}]*\})*\}`

/** The source of a pattern that matches an f-string. The group `body` is the text between the quotes. */
export const F_STRING: string = String.raw`\b(?:[fF][rR]?|[rR][fF])(?<fence>"""|'''|"(?!"")|'(?!''))(?<body>(?:\{\{|${FIELD}|\\[^{]|\\(?=\{)|(?!\k<fence>)[^\\{])*)\k<fence>`

const FIELDS = new RegExp(String.raw`\{\{|(${FIELD})`, 'g')

/** Returns the replacement fields in the body of an f-string. */
export function fieldsIn(body: string): string[] {
  return [...body.matchAll(FIELDS)].flatMap(([, field]) => field ?? [])
}
