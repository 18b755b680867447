/** Asks during a switch-over whether Airflow's pages may change Vault. `--yes` is no answer to that. */
import { askYesNo } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { AdoptFlags } from './options.ts'

/** Returns undefined if the user was not asked. */
export async function askAboutWrites(
  { environment, yes, dryRun }: AdoptFlags,
  screen: Screen,
): Promise<boolean | undefined> {
  if (!screen.interactive || yes === true || dryRun === true) return undefined
  screen.say(
    "Airflow's pages will show Vault's entries read-only, unless you let everyone who may edit them there change Vault.",
  )
  return askYesNo(`Allow edits to ${environment} in Airflow's UI?`, false, screen.io)
}

export function howToAllowWrites(environment: string): string {
  return `Vault's entries are read-only in Airflow's UI. To allow edits, set \`airflow_writes: all\` under environments.${environment} (docs/guides/airflow-ui.md).`
}
