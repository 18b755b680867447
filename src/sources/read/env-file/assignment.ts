/** Splits one line of a `.env` file into its parts, so that `dialects.ts` can parse it as other programs would. */

export interface Assignment {
  readonly name: string
  readonly isNameQuoted: boolean
  /** Whether there are spaces around the equals sign. */
  readonly hasBlanks: boolean
  /** The text from the first character of the value to the end of its last line, including any comment. */
  readonly rest: string
  readonly quote: '"' | "'" | undefined
}

const HEAD =
  /^\s*(?:export[^\S\r\n]+)?(?:'(?<quoted>[^']+)'|(?<bare>[^\s=#]+))(?<before>[^\S\r\n]*)=(?<after>[^\S\r\n]*)/

/** Splits an assignment. Returns undefined if `written` is not an assignment that python-dotenv would accept. */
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
