/** Takes the secrets that were replaced in Vault out of the lines that an undo brings back. Pure. */
import { linesOf } from '../../../../sources/clean-up/text-edit.ts'
import { isDistinctive } from '../../model/file-secrets.ts'

/** Leaves an empty value in place of each of `parts`. Only the lines in `returning` are edited. */
export function withoutReplaced(text: string, returning: ReadonlySet<string>, parts: readonly string[]): string {
  const patterns = parts
    .flatMap((part) => [
      JSON.stringify(part).slice(1, -1),
      encodeURIComponent(part.toWellFormed()),
      part.replaceAll('$', '$$$$'),
      ...part.split(/\r?\n/),
    ])
    .filter((form) => form !== '' && !/^-----[\w ]+-----$/.test(form))
    .map((form) => {
      const literal = form.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`)
      // A plain word counts only as a whole value, and no part counts inside a longer word, such as its successor.
      const [start, end] = isDistinctive(form)
        ? [String.raw`(?<!\w)`, String.raw`(?=["'@,;&}\s\\]|$)`]
        : [`(?<=[=:] *["']?)`, String.raw`(?=["'@,\s]|$)`]
      return new RegExp(start + literal + end, 'g')
    })
  return linesOf(text)
    .map((line) =>
      !returning.has(line) ? line : patterns.reduce((rest, pattern) => rest.replaceAll(pattern, ''), line),
    )
    .join('')
}
