/** The options of `plenum doctor`. */
import type { Flags } from '../../../terminal/globals.ts'

export const DOCTOR_OPTIONS = {
  '--all': 'list every place, and the notes',
  '--exclude <path>': { help: 'leave out this file or folder; may have * and ?', repeat: true },
  '--fail-on <level>': { help: 'exit 1 from this level on', choices: ['error', 'warning', 'note'], default: 'error' },
  '--sarif <file>': 'also write what is wrong as SARIF',
  '--baseline <file>': 'known findings, which are left out (default: plenum-baseline.json in the folder)',
  '--no-baseline': 'show the known findings too',
  '--write-baseline': 'replace the baseline with the present findings',
  '--address <url>': 'also look at this Vault, with VAULT_TOKEN or ~/.vault-token',
  '--dsn <url>': { help: "also look at Airflow's database; better in PLENUM_DOCTOR_DSN", env: 'PLENUM_DOCTOR_DSN' },
  '--fix': 'first make the safe edits that need no Vault: shows them, and asks',
  '-y, --yes': 'with --fix: do not ask',
  '--allow-dirty': 'with --fix: also where git could not take the edits back',
  '--no-tools': 'do not call ruff, gitleaks and hadolint',
} as const
export type DoctorFlags = Flags<typeof DOCTOR_OPTIONS>
