/** Why `plenum sync` stopped, or could not do what you asked for. */
export const SYNCING = {
  'sync-rows-gone': {
    happened:
      'many rows that sync follows have disappeared at once: the database was probably reset or restored, or is another one; nothing was written',
    mend: 'name the right database; if the rows are really gone, decide with `--keep-gone` or `--delete-gone`, see [sync.md](sync.md#when-much-is-gone-at-once)',
  },
  'sync-no-team': {
    happened: 'warning: teams are apart and a row belongs to no declared project, so no task reads it from Vault',
    mend: 'declare it in a project with `external: true`, and run `plenum apply`',
  },
  'sync-other-team': {
    happened:
      'teams are apart and a row was not synced, because it may belong to another team than the one that has or declares its id',
    mend: 'assign the row with `--project ID=PROJECT`, and remove the wrong entry or declaration, see [sync.md](sync.md#with-teams-apart)',
  },
  'sync-copy-changed': {
    happened: 'sync has not brought a copy of the object up to date, because somebody else has written it',
    mend: '`plenum plan` shows it; `plenum apply --overwrite` makes it equal to the original',
  },
  'sync-pass-unknown': {
    happened: '`--undelete` names a sync pass that deleted nothing, or whose deleted objects are all back',
    mend: 'list the passes with `plenum sync --undelete --dry-run`',
  },
  'sync-not-running': {
    happened: '`--status` found no running `plenum sync` at the address of `--listen`',
    mend: 'start it, or give its address with `--listen HOST:PORT`',
  },
  'sync-key': {
    happened: 'the key with which sync recognises changes, at `plenum/<hub>/sync` in Vault, is deleted or not valid',
    mend: 'restore its first version with `vault kv undelete` or `vault kv rollback`; or delete it for good, then sync compares everything again',
  },
}
