/** Formats counts and lists for messages. */

/** `plural(3, 'row')` is "3 rows", and `plural(1, 'entry', 'entries')` is "1 entry". */
export function plural(count: number, noun: string, pluralNoun: string = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : pluralNoun}`
}

/** Joins names and truncates a long list: `a, b, c and 4 more`. */
export function abridged(names: readonly string[], maxNames: number): string {
  const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : ''
  return names.slice(0, maxNames).join(', ') + more
}
