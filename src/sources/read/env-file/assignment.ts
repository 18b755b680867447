/** Splits one line of an `.env` file into its parts, so that `dialects.ts` can read it as other programs do. */

export interface Assignment {
  readonly name: string
  readonly isNameQuoted: boolean
  /** Whether there are blanks around the equals sign. */
  readonly hasBlanks: boolean
  /** From the first character of the value to the end of its last line, comment and all. */
  readonly rest: string
  readonly quote: '"' | "'" | undefined
}

const HEAD =
  /^\s*(?:export[^\S\r\n]+)?(?:'(?<quoted>[^']+)'|(?<bare>[^\s=#]+))(?<before>[^\S\r\n]*)=(?<after>[^\S\r\n]*)/

/** Undefined for a text that is no assignment, which python-dotenv would not have read. */
export function assignmentOf(written: string): Assignment | undefined {
  const head = HEAD.exec(written)
  const quoted = head?.groups?.['quoted']
  const name = quoted ?? head?.groups?.['bare']
  if (head === null || name === undefined) return undefined
  const rest = written.slice(head[0].length)
  const first = rest.charAt(0)
  return {
    name,
    isNameQuoted: quoted !== undefined,
    hasBlanks: `${head.groups?.['before']}${head.groups?.['after']}` !== '' && rest !== '' && first !== '#',
    rest,
    quote: first === '"' || first === "'" ? first : undefined,
  }
}
