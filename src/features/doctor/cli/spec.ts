/** `plenum doctor`: its options and help texts. */
import { Argument, Option } from 'commander'
import { several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

export const DOCTOR_COMMAND: CommandSpec = {
  name: 'doctor',
  summary: 'say what is wrong with the secrets of any Airflow project',
  description:
    'Reads the settings, containers and DAGs in a folder, and lists what to mend first. Needs no plenum.yaml, runs nothing of the project, and shows no value. Asks a Vault or a database only if you name it. Exit 1 when there is an error.',
  arguments: [new Argument('[path]', 'the folder of the project (default: this one)')],
  options: [
    new Option('--all', 'list every place, and the notes'),
    several('--exclude <path>', 'leave out this file or folder; may have * and ?'),
    new Option('--fail-on <level>', 'exit 1 from this level on').choices(['error', 'warning', 'note']).default('error'),
    new Option('--sarif <file>', 'also write what is wrong as SARIF'),
    new Option('--baseline <file>', 'known findings, which are left out (default: plenum-baseline.json in the folder)'),
    new Option('--no-baseline', 'show the known findings too'),
    new Option('--write-baseline', 'replace the baseline with the present findings'),
    new Option('--address <url>', 'also look at this Vault, with VAULT_TOKEN or ~/.vault-token'),
    new Option('--dsn <url>', "also look at Airflow's database; better in PLENUM_DOCTOR_DSN").env('PLENUM_DOCTOR_DSN'),
    new Option('--fix', 'first make the safe edits that need no Vault: shows them, and asks'),
    new Option('-y, --yes', 'with --fix: do not ask'),
    new Option('--allow-dirty', 'with --fix: also where git could not take the edits back'),
    new Option('--no-tools', 'do not call ruff, gitleaks and hadolint'),
  ],
  examples: [
    'plenum doctor',
    'plenum doctor ../pipelines --write-baseline',
    'plenum doctor --fail-on warning --sarif doctor.sarif',
  ],
  run: async (options, screen, path) => (await import('./doctor.ts')).doctor([path].flat()[0], options, screen),
}
