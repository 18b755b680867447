/** The options of `plenum doctor`. */
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

export const DOCTOR_OPTIONS = {
  '--all': 'list every location, and include notes',
  '--exclude <path>': { help: 'skip this file or folder (supports * and ? wildcards)', repeat: true },
  '--fail-on <level>': {
    help: 'exit with status 1 on findings of this level or higher',
    choices: ['error', 'warning', 'note'],
    default: 'error',
  },
  '--sarif <file>': 'also write the findings to a SARIF file',
  '--baseline <file>': 'file of known findings to hide (default: plenum-baseline.json in the project folder)',
  '--no-baseline': 'also show findings that are in the baseline',
  '--write-baseline': 'replace the baseline with the current findings',
  '--address <url>': 'also check this Vault, using VAULT_TOKEN or ~/.vault-token',
  '--dsn <url>': { help: "also check Airflow's database (prefer setting PLENUM_DOCTOR_DSN)", env: 'PLENUM_DOCTOR_DSN' },
  '--fix': 'apply safe fixes before checking (asks first; does not need Vault)',
  '-y, --yes': 'with --fix: skip the confirmation prompt',
  ...DRY_RUN,
  '--allow-dirty': 'with --fix: edit files even if git cannot restore them',
  '--no-tools': 'do not run ruff, gitleaks or hadolint',
} as const
export type DoctorFlags = Flags<typeof DOCTOR_OPTIONS>
