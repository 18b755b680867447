/** Error codes for `plenum sync`. */
export const SYNCING = {
  'sync-rows-gone': {
    happened:
      "many synced rows disappeared from Airflow's database at once. The database was probably reset or restored, or is the wrong database. Nothing was written",
    fix: 'check that you specified the right database. If the rows were deleted on purpose, pass `--keep-gone` or `--delete-gone` (see [sync.md](../guides/airflow-ui.md#handle-a-bulk-deletion))',
  },
  'sync-no-team': {
    happened:
      'warning: teams are isolated and a row does not belong to any declared project, so no task reads it from Vault',
    fix: 'declare the entry in a project with `external: true`, then run `plenum apply`',
  },
  'sync-other-team': {
    happened:
      'a row was not synced, because teams are isolated and the row may belong to a different team than the one that owns or declares its id',
    fix: 'assign the row with `--project ID=PROJECT`, and remove the incorrect entry or declaration (see [sync.md](sync.md#team-isolation))',
  },
  'sync-copy-changed': {
    happened: 'sync did not update a copy of an entry, because the copy was changed by someone else',
    fix: 'run `plenum plan` to see the difference, or `plenum apply --overwrite` to reset the copy to the original',
  },
  'sync-pass-unknown': {
    happened:
      'the sync pass passed to `plenum sync undelete` did not delete anything, or all entries that it deleted have been restored',
    fix: 'list the passes with `plenum sync undelete --dry-run`',
  },
  'sync-not-running': {
    happened: '`plenum sync status` did not find a running `plenum sync` at the `--listen` address',
    fix: 'start `plenum sync`, or pass its address with `--listen HOST:PORT`',
  },
  'sync-key': {
    happened: 'the key that sync uses to detect changes (`plenum/<hub>/sync` in Vault) is deleted or invalid',
    fix: "restore the key's first version with `vault kv undelete` or `vault kv rollback`. Alternatively, delete the key permanently, which makes sync compare everything again",
  },
}
