/**
 * Splits a Dockerfile into instructions with their line numbers. Continuation lines are joined, and comments and
 * heredocs are skipped. Pure.
 */

export interface Instruction {
  /** The instruction's keyword in upper case. For `ONBUILD ENV` it is `ENV`. */
  readonly keyword: string
  /** The text after the keyword, with continuation lines joined. */
  readonly rest: string
  readonly line: number
  readonly column: number
  readonly lastLine: number
}

export interface DockerLines {
  /** The escape character: a backslash, unless an `# escape=` directive changes it. */
  readonly escape: string
  readonly instructions: readonly Instruction[]
}

const HEREDOC = /(?<!<)<<(?<dash>-?)(?<quote>['"]?)(?<end>[A-Za-z_]\w*)\k<quote>/g
const WITH_HEREDOCS: ReadonlySet<string> = new Set(['RUN', 'COPY', 'ADD'])

export function instructionsOf(text: string): DockerLines {
  const lines = text.replace(/\r?\n$/, '').split(/\r\n|\n/)
  const escape = escapeOf(lines)
  const stripped = lines.map((line) => line.replace(/^\t+/, ''))
  const heredocs: Heredocs = {
    exact: { lines, ends: endsIn(lines) },
    untabbed: { lines: stripped, ends: endsIn(stripped) },
  }
  const instructions: Instruction[] = []
  for (let at = 0; at < lines.length;) {
    const start = at
    const { joined, next } = joinedFrom(lines, start, escape)
    at = next
    const [, keyword, rest = ''] = /^\s*(?:ONBUILD\s+)?([A-Za-z]+)\s*([^]*)$/i.exec(joined) ?? []
    if (keyword === undefined || isComment(joined)) continue
    const instruction = {
      keyword: keyword.toUpperCase(),
      rest: rest.trim(),
      line: start + 1,
      column: joined.search(/\S/) + 1,
    }
    instructions.push({ ...instruction, lastLine: next })
    if (WITH_HEREDOCS.has(instruction.keyword)) at = lineAfterHeredocs(heredocs, at, rest)
  }
  return { escape, instructions }
}

/** Returns the escape character. An `# escape=` directive counts only at the very top of the file. */
function escapeOf(lines: readonly string[]): string {
  for (const line of lines) {
    const [, name, value] = /^\s*#\s*([A-Za-z]+)\s*=\s*(.*?)\s*$/.exec(line) ?? []
    if (name === undefined) return '\\'
    if (name.toLowerCase() === 'escape') return value === '`' ? '`' : '\\'
  }
  return '\\'
}

function joinedFrom(
  lines: readonly string[],
  start: number,
  escape: string,
): { readonly joined: string; readonly next: number } {
  const [first = ''] = lines.slice(start, start + 1)
  if (isComment(first)) return { joined: first, next: start + 1 }
  const parts: string[] = []
  for (let at = start; ; at += 1) {
    const line = lines[at]
    if (line === undefined) return { joined: parts.join(''), next: at }
    // Skip comments and blank lines between continuation lines.
    if (at > start && (line.trim() === '' || isComment(line))) continue
    const bare = line.replace(/[ \t]+$/, '')
    // A doubled escape character is a literal one and does not continue the line.
    const isContinued = bare.endsWith(escape) && !bare.endsWith(`${escape}${escape}`)
    if (!isContinued) return { joined: [...parts, line].join(''), next: at + 1 }
    parts.push(bare.slice(0, -1))
  }
}

function isComment(line: string): boolean {
  return line.trimStart().startsWith('#')
}

interface Heredocs {
  readonly exact: { readonly lines: readonly string[]; readonly ends: Ends }
  /** The lines without leading tabs, for `<<-` heredocs. */
  readonly untabbed: { readonly lines: readonly string[]; readonly ends: Ends }
}

type Ends = ReadonlyMap<string, number>

/** Maps the text of each line to the index of its last occurrence. */
function endsIn(lines: readonly string[]): Ends {
  return new Map(lines.map((line, index) => [line, index]))
}

/**
 * Returns the index of the first line after the instruction's heredocs. A `<<` starts a heredoc only if a matching
 * terminator follows. Otherwise it may be an arithmetic shift. Terminators are looked up in a precomputed map, which
 * keeps the running time linear.
 */
function lineAfterHeredocs({ exact, untabbed }: Heredocs, start: number, rest: string): number {
  let at = start
  for (const { groups } of rest.matchAll(HEREDOC)) {
    const end = groups?.['end'] ?? ''
    const { lines, ends } = groups?.['dash'] === '-' ? untabbed : exact
    if ((ends.get(end) ?? -1) >= at) at = lines.indexOf(end, at) + 1
  }
  return at
}
