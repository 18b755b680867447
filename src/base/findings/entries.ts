/** Error codes for commands that show or change entries. */
export const ENTRIES = {
  'entry-unknown': {
    happened: 'no entry with this id exists in the hub, or the token is not allowed to see it',
    fix: 'run `plenum list` to see the available ids',
  },
  'entry-missing': {
    happened: 'the entry is known to the hub, but its value is missing from Vault or was deleted',
    fix: 'write the value with `plenum apply` or `plenum add`, or restore it with `plenum restore`',
  },
  'entry-no-row': {
    happened:
      "`plenum remove --to-database` could not give tasks the variable from Airflow's database, so it stays in Vault",
    fix: 'follow the hint. Airflow must be running, and `airflow_location` must say where',
  },
  'entry-exists': {
    happened: 'an entry with the new id already exists',
    fix: 'choose another id, or change the existing entry with `plenum edit`',
  },
  'checkout-outdated': {
    happened:
      'your plenum.yaml expects the entries at the wrong Vault paths, because its `teams` setting differs from the setting that was last applied',
    fix: 'pull the latest plenum.yaml. If you changed `teams` yourself, ask someone with the `operator` role to run `plenum apply`',
  },
  'entry-denied': {
    happened: 'the token is not allowed to see, read or change the entry, or is no longer valid',
    fix: "log in again, or ask the project's owner for access",
  },
  'entry-field': {
    happened: 'the field does not exist in the entry, or is not valid for this kind of entry',
    fix: 'run `plenum show` to list the fields. To refer to a key in `extra`, use `extra.KEY`',
  },
  'entry-value': {
    happened: 'the value that you entered cannot be parsed, or Airflow would not be able to use it',
    fix: 'fix the value and try again. Nothing was written',
  },
  'value-whitespace': {
    happened: 'the value that you entered has trailing whitespace, which is stored as part of the value',
    fix: 'if the whitespace is unintended, enter the value again. Plenum removes only a single trailing newline',
  },
  'entry-version': {
    happened: 'the requested version does not exist in Vault, or no longer exists',
    fix: 'run `plenum history` to list the versions',
  },
  'entry-race': {
    happened:
      'while you were editing the entry, someone else changed it in Vault or in the file that defines it. Their change was kept, and yours was not saved',
    fix: 'review the entry with `plenum show`, then run the command again',
  },
  'entry-ambiguous': {
    happened:
      'the id is ambiguous: two teams each have an entry with this id, and you have permission to change both. Nothing was changed',
    fix: 'use the web UI, log in with access to only one of the teams, or rename one of the entries (see [access.md](access.md#id-conflicts-between-teams))',
  },
  'entry-decided-elsewhere': {
    happened:
      "this command cannot change the value, because the value comes from another source: an environment variable, a separate file, another entry, another hub or Airflow's database",
    fix: 'make the change at the source of the value',
  },
  'entry-no-env-file': {
    happened:
      'none of the env files can store the value. Plenum never writes to a sample file such as `.env.example`, and never writes a secret to a file that git tracks',
    fix: 'add a git-ignored file as the first item in `env_files`',
  },
  'entry-not-editable': {
    happened:
      'Plenum cannot edit this part of the file without affecting other parts, for example because of a YAML anchor',
    fix: 'edit the file manually, then run `plenum apply`',
  },
  'entry-in-use': {
    happened: 'the entry is in use: other entries copy a value from it, or Airflow reads an option from it',
    fix: 'first update the `vault` references or `airflow.options` that point to the entry',
  },
  'entry-unfinished': {
    happened:
      "the change was saved, but Plenum then failed to update related data: the entry's metadata, a copy of the entry, or the catalog that lists all entries",
    fix: 'run `plenum apply`',
  },
  'entry-history-lost': {
    happened:
      'an entry was copied or moved, but some of its older versions or KV settings were not transferred. Usually, the token is not allowed to set `max_versions`, `cas_required` or `delete_version_after`',
    fix: "set the missing KV settings with `vault kv metadata put`. The entry's current value needs no action. If you need an older version, look at the old path (a move leaves the versions there soft-deleted). Next time, copy or move the entry with the `operator` role",
  },
  'export-incomplete': {
    happened:
      '`plenum export` skipped an entry and exported the rest. An entry is skipped if you are not allowed to read it, it is missing from Vault, Airflow cannot parse it, or the format cannot represent it',
    fix: 'follow the hint for each skipped entry, or limit the export to specific ids or a `--project`',
  },
  'export-partial-view': {
    happened:
      '`plenum export --project` may have missed entries that are not declared in plenum.yaml. Several projects share the Vault folder, and you are not allowed to see everything in it',
    fix: 'pass the ids of the missing entries, or export with a token that has access to the whole hub',
  },
  'export-refused': {
    happened:
      'nothing was exported, because the destination is unsafe. By default, Plenum refuses to write to a terminal, an existing file or a symbolic link. Inside a git repository, the file must be untracked and ignored',
    fix: 'choose another destination, or pass `--reveal`, `--overwrite` or `--allow-tracked`',
  },
  'entry-editor': {
    happened: 'the editor could not be started, or exited with an error',
    fix: 'set `VISUAL` or `EDITOR` to a command that waits until the file is closed',
  },
}
