/** Why a command about one entry could not show or change it. */
export const ENTRIES = {
  'entry-unknown': {
    happened: 'the hub has no entry of this id that the token may see',
    mend: '`plenum list` shows the ids',
  },
  'entry-missing': {
    happened: 'the entry is known, but Vault has no value for it or has deleted it',
    mend: 'write it with `plenum apply` or `plenum add`, or bring it back with `plenum restore`',
  },
  'entry-exists': {
    happened: 'the new id is taken',
    mend: 'choose another id, or change that entry with `plenum edit`',
  },
  'checkout-outdated': {
    happened: '`teams` in your plenum.yaml is not what was applied to Vault, so the entries are at other paths',
    mend: "pull the latest plenum.yaml; if you changed `teams` yourself, ask the hub's operator to run `plenum apply`",
  },
  'entry-denied': {
    happened: 'the token may not see, read or change the entry, or the token has ended',
    mend: "sign in again, or ask the project's owner for access",
  },
  'entry-field': {
    happened: 'the entry has no such field, or cannot have it',
    mend: '`plenum show` lists the fields; a key of `extra` is written `extra.KEY`',
  },
  'entry-value': {
    happened: 'what was entered cannot be read, or Airflow could not use it',
    mend: 'correct it; nothing was written',
  },
  'value-whitespace': {
    happened: 'the value that you entered ends with whitespace, which is stored with it',
    mend: 'if that is a mistake, enter it again; only one final line break is removed',
  },
  'entry-version': {
    happened: 'Vault does not have this version any more, or never had it',
    mend: '`plenum history` lists the versions',
  },
  'entry-race': {
    happened:
      'somebody else changed the entry or its file at the same time; their change stays, and yours was not saved',
    mend: 'look at it with `plenum show`, and run the command again',
  },
  'entry-ambiguous': {
    happened: 'two teams have an entry with this id, and this login may change both; nothing was changed',
    mend: "use the web UI or the team's own login, or rename one ([teams.md](teams.md#who-owns-an-id))",
  },
  'entry-decided-elsewhere': {
    happened:
      "the process environment, a file of its own, another entry, another hub or Airflow's database decides this",
    mend: 'change it there',
  },
  'entry-no-env-file': {
    happened: 'the value would have to go into a sample, or a secret into a file that git tracks',
    mend: 'name a file that git ignores first in `env_files`',
  },
  'entry-not-editable': {
    happened: 'the file cannot be changed at this place alone, for example because of a YAML anchor',
    mend: 'edit the file, and run `plenum apply`',
  },
  'entry-in-use': {
    happened: 'other entries copy a value from the entry, or Airflow reads an option from it',
    mend: 'change their `vault` references or `airflow.options` first',
  },
  'entry-unfinished': {
    happened: 'the change is saved, but a mark, a copy or the catalog is not up to date',
    mend: 'run `plenum apply`',
  },
  'entry-history-lost': {
    happened:
      'an entry was copied or moved without some of its older versions or settings, usually because the token may not write `max_versions`, `cas_required` or `delete_version_after`',
    mend: 'the value has arrived. Set the settings with `vault kv metadata put`. Older versions are still at the source, where a move has soft-deleted them. Use the `operator` role for such entries',
  },
  'export-incomplete': {
    happened:
      '`plenum export` left out an entry that this login may not read, that Vault lacks, that Airflow cannot read, or that the format cannot represent; the other entries were exported',
    mend: 'follow the advice for each entry, or narrow the export with ids or `--project`',
  },
  'export-partial-view': {
    happened:
      'this login may not see all of a folder that projects share, so `plenum export --project` may have missed entries that plenum.yaml does not declare',
    mend: 'name their ids, or export with a login for the whole hub',
  },
  'export-refused': {
    happened:
      'the export would go to a terminal, an existing file, a symbolic link, or a file that git tracks or would track; nothing was written',
    mend: 'choose another destination, or pass `--reveal`, `--overwrite` or `--allow-tracked`',
  },
  'entry-editor': {
    happened: 'the editor could not be started, or ended with an error',
    mend: 'set `VISUAL` or `EDITOR` to a command that waits until the file is closed',
  },
}
