/**
 * Reduces a file that cannot be parsed, because it is too large or binary, to the words that it shares with the rest of
 * the project. Checks that search code for a name then work on the excerpt as they would on the file. The memory needed
 * depends on the rest of the project, not on the size of the file. Pure.
 */
import type { CodeFile } from './facts.ts'

const MAX_WORD_LENGTH = 256
/** A word may be a file name or a host, such as `variables.json`. Its parts count as words too. */
const WORD = /\w+(?:[.-]\w+){0,16}/g
const ENTRY_VARIABLE = /^AIRFLOW_(?:CONN|VAR)_/
/** Matches the text in front of an id that is looked up, unless the lookup is in the environment. */
const BEFORE_ID = /(?:(?<!(?:environ(?:\.\w+\(|\[)|getenv\()\s*)["']|\b(?:var\.(?:value|json)|conn)\.)$/
const CONTEXT_LENGTH = 32

/** Returns the words in `texts` in upper case, because an id may be looked up in any spelling. */
export function vocabularyOf(texts: Iterable<string>): Set<string> {
  const words = new Set<string>()
  for (const text of texts)
    for (const [word] of wordsIn(text.toUpperCase())) {
      words.add(word)
      // Code may look up the entry by its id, or compute the variable's name from a prefix.
      if (!ENTRY_VARIABLE.test(word)) continue
      words.add(word.replace(ENTRY_VARIABLE, ''))
      for (const { index } of word.matchAll(/(?<=^AIRFLOW_\w+)_/g)) words.add(word.slice(0, index + 1))
    }
  return words
}

/** `chunks` are the consecutive parts of the file. The excerpt has one word per line, in quotes if it may be an id. */
export function excerptOf(path: string, chunks: Iterable<string>, vocabulary: ReadonlySet<string>): CodeFile {
  const lines = new Set<string>()
  const search = (text: string, from: number, to: number): void => {
    for (const [word, at] of wordsIn(text)) {
      if (at < from || at >= to || !vocabulary.has(word.toUpperCase())) continue
      lines.add(BEFORE_ID.test(text.slice(Math.max(0, at - CONTEXT_LENGTH), at)) ? `"${word}"` : word)
    }
  }
  // The end of each chunk is searched with the next one, because a word may continue there.
  let [text, from] = ['', 0]
  for (const chunk of chunks) {
    text += chunk
    const to = Math.max(from, text.length - MAX_WORD_LENGTH)
    search(text, from, to)
    from = Math.min(to, CONTEXT_LENGTH)
    text = text.slice(to - from)
  }
  search(text, from, text.length)
  return { path, text: [...lines].join('\n'), isExcerpt: true }
}

function* wordsIn(text: string): Generator<readonly [word: string, at: number]> {
  for (const { 0: whole, index } of text.matchAll(WORD)) {
    if (whole.length <= MAX_WORD_LENGTH) yield [whole, index]
    if (!/[.-]/.test(whole)) continue
    for (const part of whole.matchAll(/\w+/g))
      if (part[0].length <= MAX_WORD_LENGTH) yield [part[0], index + part.index]
  }
}
