/**
 * Accepts flags with one dash, as Go programs do, because `plenum server` replaces `vault server`: `-dev`,
 * `-config=FILE`, `-dev=false`. Pure.
 *
 * Only after `plenum server`: elsewhere `-qe prod` means two short options. An unknown flag stays an error: `-dev-ha`
 * becomes `--dev-ha`, which is refused, and is never read as `-d` with a value.
 */

const TRUE: ReadonlySet<string> = new Set(['1', 't', 'T', 'TRUE', 'true', 'True'])
const FALSE: ReadonlySet<string> = new Set(['0', 'f', 'F', 'FALSE', 'false', 'False'])

/** `switches` has the names of the long options that take no value, without dashes. */
export function withDoubleDashes(argv: readonly string[], switches: ReadonlySet<string>): string[] {
  const [command, ...words] = argv
  if (command !== 'server') return [...argv]
  return [command, ...words.flatMap((word) => doubleDashed(word, switches))]
}

function doubleDashed(word: string, switches: ReadonlySet<string>): string[] {
  const [, name = '', value] = /^--?([a-z][a-z0-9-]+)(?:=(.*))?$/s.exec(word) ?? []
  if (name === '') return [word]
  if (value === undefined) return [`--${name}`]
  if (switches.has(name) && TRUE.has(value)) return [`--${name}`]
  if (switches.has(name) && FALSE.has(value)) return []
  return [`--${name}=${value}`]
}
