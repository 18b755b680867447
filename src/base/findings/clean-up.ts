/** Why a source could not be cleaned up after its import, or brought back. */
export const CLEANING = {
  'finish-row-changed': {
    happened:
      "a row in Airflow's database has changed since Plenum read it, or a new row has its id or name; nothing was changed",
    mend: 'import again, then clean up again; to bring back a row, rename or delete the new one first',
  },
  'finish-file-changed': {
    happened: 'somebody edited a file while Plenum was cleaning it up; the file was not changed',
    mend: 'run the command again',
  },
  'finish-other-database': {
    happened: 'the undo record has rows of another database than the one you named',
    mend: 'name the database that the message names; if it is the same one, moved or restored since, add `--restored`',
  },
  'finish-no-database': {
    happened: 'the undo record has rows of a database, but you named no database',
    mend: 'name the database, with a user who may write to it',
  },
  'finish-undo-taken': {
    happened: 'another undo record already has this id',
    mend: 'run the command again: it takes a new id',
  },
  'finish-undo-unknown': {
    happened: 'there is no undo record with this id',
    mend: 'list the existing ones with `--undo --list`',
  },
  'finish-undo-broken': {
    happened: 'the undo record is incomplete, or was written by a later version of Plenum',
    mend: 'restore older versions of its parts, which may still be in Vault; or use the version of Plenum that wrote it',
  },
  'finish-busy': {
    happened: 'another run of Plenum is working on this undo record',
    mend: 'wait until it has ended, then run the command again',
  },
}
