/** Reads the problems in a health command's `--json` output, and decides whether one of them is a given fault. */
import type { Fault, View } from './health.helper.ts'
import { RENAMED } from './hub.helper.ts'

interface Document {
  readonly checks?: readonly { code: string; state: string; subject: string | null; message: string }[]
  readonly alerts?: readonly { name: string; labels: Record<string, string>; notes: readonly string[] }[]
  readonly errors?: readonly { code: string; message: string }[]
}

/** Returns one `CODE SUBJECT MESSAGE` for each problem. The monitor's checks tell nobody, so only its alerts count. */
export function problemsIn(view: View, json: string): string[] {
  const { checks, alerts = [], errors = [] }: Document = JSON.parse(json)
  if (view === 'monitor')
    return alerts.flatMap(({ name, labels: { entry, role, check }, notes }) =>
      (notes.length > 0 ? notes : ['']).map((note) => `${name} ${entry ?? role ?? check ?? '-'} ${note}`),
    )
  if (checks === undefined) return errors.map(({ code, message }) => `${code} - ${message}`)
  return checks.flatMap(({ code, state, subject, message }) =>
    state === 'problem' ? `${code} ${subject ?? '-'} ${message}` : [],
  )
}

const FAILED_LOOKUP = [
  'verify-lookup ENTRY',
  'PlenumVerifyFailing - \\w+ ENTRY: (?:missing|denied|failed|lost)',
  // A service secret is reported under the role that reads it.
  'verify-role ROLE .*ENTRY',
  'PlenumVerifyFailing - ROLE: .*ENTRY',
]
const UNFINISHED_ALERT = 'PlenumVerifyFailing - .*ENTRY.* (?:unfinished|interrupted)'
const UNFINISHED = ['entry-unfinished ENTRY', UNFINISHED_ALERT]
/** `status` names only the first three entries of a list. */
const LISTED = '(?:.*ENTRY|.* and \\d+ more$)'
/** Why entries are not at their paths while a change of `teams` is not applied. */
const OTHER_LAYOUT = 'PlenumCheckFailed drift plenum.yaml has `teams: '
const MISSING = [...FAILED_LOOKUP, OTHER_LAYOUT, 'entries ENTRY', `entries - \\d+ missing:${LISTED}`]

/**
 * The problems that count as reporting each kind of fault, as patterns for the start of a problem. A pattern has words
 * of the message only where the code and the subject would also fit another problem, such as an overdue rotation.
 */
const REPORTED_AS: Readonly<Record<Fault['kind'], readonly string[]>> = {
  credential: [
    'role-files ROLE',
    'role-secret-id ROLE',
    'PlenumCredentialEnded ROLE',
    'PlenumVerifyFailing - ROLE: cannot log in',
    'PlenumVerifyFailing - role ROLE has no live secret ID',
  ],
  denied: [...FAILED_LOOKUP, 'drift - (?:ENTRY|ROLE) is revoked', 'drift - \\d+ not applied:.*ROLE'],
  // Without a new role's credential, the monitor sees only that the move to the role's paths is unfinished.
  missing: [...MISSING, UNFINISHED_ALERT],
  'missing original': [...MISSING, ...UNFINISHED],
  'missing copy': [...FAILED_LOOKUP, ...UNFINISHED, `drift - \\d+ (?:not applied|blocked):${LISTED}`],
  'outdated copy': [...FAILED_LOOKUP, ...UNFINISHED, `drift - \\d+ (?:not applied|blocked|changed in Vault):${LISTED}`],
  history: UNFINISHED,
  login: [
    'rotations ENTRY .*(?:rejects|not been tested)',
    'rotation-unfinished ENTRY .*stopped halfway',
    'Plenum(?:LoginStale|LoginUntested|RotationStopped) ENTRY',
  ],
  restore: ['restore-unfinished', 'PlenumRestoreUnfinished'],
  'monitor login': ['PlenumCheckFailed verify .*auth/approle/login'],
  'monitor policy': ['PlenumCheckFailed credentials .*not allowed .*ROLE'],
}

export function reports(problems: readonly string[], { kind, entry, role }: Fault): boolean {
  // An unfinished rename is reported under either ID.
  const ofEntry = `(?:\\S*[:/])?\\b${entry?.name}(?:${RENAMED})?\\b`
  const ofRole = `(?<![^ ])(?:\\w+:)?(?:plenum-\\w+-)?${role}(?![\\w-])`
  const pattern = REPORTED_AS[kind].join('|').replaceAll('ENTRY', ofEntry).replaceAll('ROLE', ofRole)
  return problems.some((problem) => new RegExp(`^(?:${pattern})`).test(problem))
}
