/** Error codes for `plenum adopt` and `plenum doctor --fix`. */
import { plenum } from './command-line.ts'

export const ADOPTING = {
  'adopt-tree-dirty': {
    happened: "the project has uncommitted changes that would get mixed with Plenum's edits, so nothing was changed",
    hint: 'commit your changes first, or pass --allow-dirty',
  },
  'clone-old-value': {
    happened: '`plenum up` took a value from the last git commit before the adoption, so it may be outdated',
    hint: (): string => `ask a teammate for the current value, and enter it with ${plenum('set')}`,
  },
  'clone-stale-env': {
    happened: 'an env file still defines an entry that is in Vault. Airflow uses that value if Vault does not answer',
    hint: 'delete the line, then recreate the containers',
  },
  'move-unfinished': {
    happened:
      'the values of an embedded store or of the old `compose` environment could not be moved to the Vault service. The old store is unchanged',
    hint: 'fix the cause, then run the command again to resume',
  },
  'adopt-not-in-vault': {
    happened:
      "`plenum adopt` could not move an entry to Vault, so no file was changed. Either Vault already has a different value, or writing or verifying the entry failed. For a chart, also if the pods' values could not be compared with Vault",
    hint: (): string =>
      `pass --except ID to skip the entry, or --overwrite to write the project's value to Vault; run ${plenum('import folder .')} for details`,
  },
  'adopt-reads-vault': {
    happened: 'Airflow already reads a Vault, and `plenum adopt` was not given its address, so nothing was changed',
    fix: "run `plenum adopt -e prod --vault-address URL` with an administrator's VAULT_TOKEN",
  },
  'adopt-not-in-place': {
    happened: "the hub cannot take over the folders that Airflow's Vault backend reads, so nothing was changed",
    hint: "change Airflow's settings, or copy the entries to a hub's own folders (docs/reference/import-sources.md#vault)",
  },
  'adopt-release-unread': {
    happened: '`plenum adopt` could not run Python in the pods of the Helm release, so nothing was changed',
    fix: 'wait until the scheduler and the DAG processor run, and check your permission for pods/exec',
  },
  'adopt-old-needed': {
    happened:
      'not every pod of the release was seen to read from Vault, so `plenum adopt --remove-old` removed nothing',
    hint: (): string =>
      `upgrade the release with the values that ${plenum('adopt')} wrote, wait until the old pods have stopped, and try again`,
  },
  'adopt-not-editable': {
    happened: 'Plenum cannot edit plenum.yaml or `.env`, so nothing was changed',
    hint: 'make sure that plenum.yaml and .env are UTF-8 files inside the project, and that `environments` is not a YAML alias',
  },
  'adopt-no-access': {
    happened: 'you lack permission for a file or folder that Plenum must read or change, so nothing was changed',
    fix: 'run the commands in the hint, then run Plenum again',
  },
  'adopt-unfinished': {
    happened: 'a file could not be written, and the files that were already changed could not be restored',
    hint: (): string => `fix the cause, run ${plenum('adopt --undo')}, then run ${plenum('adopt')} again`,
  },
}
