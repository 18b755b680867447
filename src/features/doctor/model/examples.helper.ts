/**
 * Generates tests from a rule's examples, one per line. A line starts with `+` (the rule must fire), `~` (it must
 * report only notes) or `-` (it must report nothing), followed by the file name, ` | ` and the file's content. `\n` is
 * a line break, ` ;; ` starts another file, and `VAULT:{…}` stands for the two variables that configure VaultBackend
 * with these settings. Write the examples with `String.raw`, and `$\{` for `${`.
 */
import { describe, expect, it } from 'vitest'
import { BACKEND } from '../../../airflow/index.ts'
import { gatherFacts } from './gather.ts'
import { checkRules } from './rules/index.ts'

/**
 * Defines one test per example. `pythonHead` contains the imports that the examples omit, and is prepended to each
 * Python file.
 */
export function examples(code: string, lines: string, pythonHead = ''): void {
  describe(`the rule ${code}`, () => {
    for (const line of lines.trim().split(/\n\s*/)) {
      it(`checks ${line}`, async () => {
        const texts = new Map(
          line
            .slice(2)
            .split(' ;; ')
            .map((file) => fileOf(file, pythonHead)),
        )
        const facts = await gatherFacts({
          paths: [...texts.keys()],
          read: (path) => texts.get(path),
          isShared: () => true,
        })
        expect(facts.unread).toEqual([])
        const levels = checkRules(facts).flatMap((found) => (found.code === code ? [found.severity] : []))
        const sign = levels.some((level) => level !== 'note') ? '+' : '~'
        expect(levels.length === 0 ? '-' : sign).toBe(line[0])
      })
    }
  })
}

function fileOf(written: string, pythonHead: string): [string, string] {
  const [path = '', ...rest] = written.split(' | ')
  const text = rest
    .join(' | ')
    .replaceAll('\\n', '\n')
    .replaceAll('$\\{', '${')
    .replace('VAULT:', `AIRFLOW__SECRETS__BACKEND=${BACKEND}\nAIRFLOW__SECRETS__BACKEND_KWARGS=`)
  return [path, `${path.endsWith('.py') ? pythonHead : ''}${text}\n`]
}
