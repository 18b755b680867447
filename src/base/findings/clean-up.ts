/** Error codes for cleaning up a source after an import, and for undoing a clean-up. */
export const CLEANING = {
  'finish-row-changed': {
    happened:
      "a row in Airflow's database has changed since Plenum read it, or a new row has the same id or name. Nothing was changed",
    fix: 'run the import again, then `plenum import finish`. If the error occurred while restoring a row, rename or delete the conflicting row and retry the restore',
  },
  'finish-file-changed': {
    happened:
      'a file was edited while Plenum was preparing to remove imported secrets from it. Plenum did not change the file',
    fix: 'run the command again',
  },
  'finish-other-database': {
    happened: 'the rows in the undo record came from a different database than the one you specified',
    fix: 'specify the database that the message names. If that database was moved or restored to the address that you specified, pass `--restored`',
  },
  'finish-no-database': {
    happened: 'the undo record contains database rows, but you did not specify a database',
    fix: 'specify the database, with a user that has write access',
  },
  'finish-undo-taken': {
    happened: 'an undo record with the same id already exists',
    fix: 'run the command again to generate a new id',
  },
  'finish-undo-unknown': {
    happened: 'no undo record with the specified id was found',
    fix: 'list the undo records with `plenum import undo list`',
  },
  'finish-undo-broken': {
    happened: 'the undo record is incomplete, or was written by a newer version of Plenum',
    fix: 'use the version of Plenum that wrote the undo record. An undo record is stored as secrets in Vault, so if it is incomplete, try rolling those secrets back to earlier versions',
  },
  'finish-busy': {
    happened: 'another Plenum process is using this undo record',
    fix: 'wait for the other process to finish, then run the command again',
  },
}
