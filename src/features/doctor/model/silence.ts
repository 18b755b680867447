/**
 * Suppresses findings that have a `# plenum: ignore CODE, CODE -- reason` comment. The comment must be on the finding's
 * line, or alone on the line directly above.
 */
import { type DoctorFinding, findingOf } from './rule.ts'

const COMMENT = /(?:#|;|--|\/\/) *plenum: *ignore +(.*)/
const ALONE = /^\s*(?:\{?#|;|--|\/\/)/

export function withoutSilenced(
  findings: readonly DoctorFinding[],
  read: (path: string) => string | undefined,
): { findings: DoctorFinding[]; silenced: DoctorFinding[] } {
  const files = new Map<string, string[]>()
  const linesOf = (file: string): string[] => {
    if (!files.has(file)) {
      const text = read(file) ?? ''
      files.set(file, text.includes('plenum:') ? text.split('\n') : [])
    }
    return files.get(file) ?? []
  }
  const silenced: DoctorFinding[] = []
  const left = findings.flatMap((found) => {
    const { at, code } = found
    if (at === undefined) return [found]
    const { [at.line - 2]: above = '', [at.line - 1]: own = '' } = linesOf(at.file)
    const reasons = (ALONE.test(above) ? [above, own] : [own]).flatMap((line) => {
      const [codes = '', reason = ''] = COMMENT.exec(line)?.[1]?.split(' -- ') ?? []
      return codes.split(/[\s,]+/).includes(code) ? [reason] : []
    })
    if (reasons.length === 0) return [found]
    if (!reasons.some((reason) => /[\p{L}\p{N}]/u.test(reason)))
      return [
        found,
        findingOf(
          { code: 'doctor-no-reason', level: 'warning' },
          { at, id: code, text: `the ignore comment for ${code} is missing a reason` },
        ),
      ]
    silenced.push(found)
    return []
  })
  return { findings: left, silenced }
}
