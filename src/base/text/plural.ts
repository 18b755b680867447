/** Counts with their nouns, for messages. */

/** `plural(3, 'row')` is "3 rows", and `plural(1, 'entry', 'entries')` is "1 entry". */
export function plural(count: number, noun: string, pluralNoun: string = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : pluralNoun}`
}

/** `a, b, c and 4 more` */
export function abridged(names: readonly string[], most: number): string {
  const more = names.length > most ? ` and ${names.length - most} more` : ''
  return names.slice(0, most).join(', ') + more
}
