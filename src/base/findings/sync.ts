/** Error codes for `plenum sync`. */
export const SYNCING = {
  'sync-rows-gone': {
    happened:
      "many synced rows disappeared from Airflow's database at once. The database was probably reset or restored, or is the wrong database. Nothing was written",
    fix: 'check that you specified the right database. If the rows were deleted on purpose, pass `--keep-gone` or `--delete-gone` (see [airflow-ui.md](../guides/airflow-ui.md#handle-a-bulk-deletion))',
  },
  'sync-no-team': {
    happened:
      'warning: teams are isolated and a row does not belong to any declared project, so no task reads it from Vault',
    fix: 'declare the entry in a project with `external: true`, then run `plenum apply`',
  },
  'sync-other-team': {
    happened:
      'a database row was not synced, because teams are isolated. One team owns or declares its id, but the row may belong to another team',
    fix: 'assign the row with `--project ID=PROJECT`, and remove the incorrect entry or declaration (see [sync.md](sync.md#team-isolation))',
  },
  'sync-copy-changed': {
    happened: 'sync did not update a copy of an entry, because the copy was changed by someone else',
    fix: 'run `plenum plan` to see the difference, or `plenum apply --overwrite` to overwrite the copy with the value of its source entry',
  },
  'sync-pass-unknown': {
    happened:
      '`plenum sync undelete` has nothing to restore: the specified sync run deleted no entries, or all of them have already been restored',
    fix: 'list the sync runs that deleted entries with `plenum sync undelete --dry-run`',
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
