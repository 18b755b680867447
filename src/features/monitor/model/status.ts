/**
 * Builds the findings of `plenum status`, and turns the monitor's alerts into status messages. Pure.
 *
 * Invariant: a section is `ok` only if all of its checks ran.
 */
import { plural } from '../../../base/text/plural.ts'
import { createHubFlagInserter } from '../../../base/text/hub-flags.ts'
import type { StatusFinding, StatusSection } from '../../../hub/status-format.ts'
import type { Firing } from './alerts.ts'

export {
  section,
  type SectionName,
  SECTIONS,
  type StatusFinding,
  type StatusSection,
} from '../../../hub/status-format.ts'

export const problem = (message: string, hint?: string): StatusFinding => ({
  state: 'problem',
  message,
  hint: hint ?? null,
})
export const note = (message: string, hint?: string): StatusFinding => ({ state: 'note', message, hint: hint ?? null })
export const notChecked = (message: string): StatusFinding => ({ state: 'not-checked', message, hint: null })

/** Adds `-e ENVIRONMENT` to the commands that the findings suggest, to match the terminal output of `plenum status`. */
export function withEnvironment(sections: readonly StatusSection[], environment: string): StatusSection[] {
  const calls = createHubFlagInserter({ environment })
  return sections.map((one) => ({
    ...one,
    findings: one.findings.map(({ state, message, hint }) => ({
      state,
      message: calls(message),
      hint: hint && calls(hint),
    })),
  }))
}

/**
 * Builds the message and hint for an alert. `subject` names the affected entry, role or certificate, in a form that can
 * be passed to a command.
 */
type Wording = (subject: string, detail: string) => readonly [message: string, hint: string]

const RENEW = 'run `plenum credentials renew`'
export const BACK_UP = '`plenum backup --to DIR --recipient KEY --prove`'

const WORDING: Readonly<Record<string, Wording>> = {
  PlenumCredentialEnded: (role) => [`the secret ID of role ${role} no longer works`, RENEW],
  PlenumCredentialEnding: (role, left) => [
    `the secret ID of role ${role} expires soon (${left})`,
    `${RENEW}; once all clients have the new ID, run \`plenum credentials retire ${role}\``,
  ],
  PlenumCertificateEnding: (name, left) => [
    `the certificate ${name} must be replaced (${left})`,
    'run `plenum cluster renew` for certificates that Plenum issued; `plenum credentials` lists all certificates',
  ],
  PlenumRotationOverdue: (entry, over) => [`${entry} is due for rotation (${over})`, `run \`plenum rotate ${entry}\``],
  PlenumRotationStopped: (entry, fix) => [`the rotation of ${entry} stopped halfway`, fix],
  PlenumRotationUnfinished: (entry, fix) => [`the old value of ${entry} may still work`, fix],
  PlenumLoginStale: (entry, fix) => [`the database or service rejects the current value of ${entry}`, fix],
  PlenumLoginExpiring: (entry, fix) => [`the password of ${entry} expires before its next rotation`, fix],
  PlenumLoginUntested: (entry, fix) => [`${entry} has not been tested since it was changed`, fix],
  PlenumBackupOld: (_, detail) => [`no recent backup: ${detail}`, BACK_UP],
  PlenumBackupUnproven: (_, detail) => [`no recent restore test: ${detail}`, BACK_UP],
  PlenumBackupProofFailed: (_, detail) => [`the restore test failed: ${detail}`, BACK_UP],
  PlenumRestoreUnfinished: () => [
    'a backup restore is unfinished, and may have reinstated revoked access',
    'rerun the same `plenum backup restore` command on the machine that started the restore',
  ],
}

/** Converts firing alerts to findings. Omits the "expires soon" alert for a secret ID that has already expired. */
export function alertFindings(alerts: readonly Firing[], nameOfEntry: (address: string) => string): StatusFinding[] {
  const ended = new Set(
    alerts.flatMap(({ name, labels }) => (name === 'PlenumCredentialEnded' ? [labels['role']] : [])),
  )
  return alerts
    .filter(({ name, labels }) => name !== 'PlenumCredentialEnding' || !ended.has(labels['role']))
    .map(({ name, summary, labels: { entry, role, certificate }, notes }) => {
      const subject = entry === undefined ? (role ?? certificate ?? '') : nameOfEntry(entry)
      const [message, hint] = WORDING[name]?.(subject, notes.join('; ')) ?? [summary, 'run `plenum monitor --once`']
      return problem(message, hint)
    })
}

const UNITS = [
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
] as const

/** Formats a duration in its largest unit, rounded down, such as `3 days`. */
export function spanText(seconds: number): string {
  const [unit, size] = UNITS.find(([, one]) => seconds >= one) ?? []
  return unit === undefined ? 'less than a minute' : plural(Math.floor(seconds / size), unit)
}
