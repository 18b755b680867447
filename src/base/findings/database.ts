/** What an import or a sync says about Airflow's database and its rows. */
export const DATABASE = {
  'import-dsn': {
    happened: 'Airflow could not use this database URL',
    mend: 'write it as SQLAlchemy does: `postgresql://user:password@host:5432/airflow`, with the password percent-encoded',
  },
  'import-airflow-cfg': {
    happened: 'Airflow could not read a value in `airflow.cfg`, because of a `%` in it',
    mend: 'write `%%` for every `%`, or name the database with `--dsn`',
  },
  'import-airflow-secret-setting': {
    happened: 'Airflow reads its database URL from its secrets backend, where Plenum does not look',
    mend: 'name the database with `--dsn`, and the Fernet keys with `--fernet-key-file`',
  },
  'import-command': {
    happened: "a command that Airflow's settings name (`…_CMD`) failed, or `plenum adopt` was not allowed to run it",
    mend: 'run the command yourself, as the user who runs Plenum, and correct what it complains about',
  },
  'import-fernet-key': {
    happened: 'one of the Fernet keys is not valid; the message says which',
    mend: 'give the value of `[core] fernet_key` as it is: all keys, separated by commas',
  },
  'import-database-host': {
    happened: 'the host name of the database is unknown',
    mend: 'check the URL; names of Compose services and of Kubernetes only work inside, and from outside the database has another address',
  },
  'import-database-refused': {
    happened: 'no server listens at the address of the database',
    mend: 'start the database, or correct the port; with Compose the port has to be published',
  },
  'import-database-timeout': {
    happened: 'the database did not answer in time',
    mend: 'check whether a firewall drops the requests, or a lock blocks the tables',
  },
  'import-database-login': {
    happened: 'the database refuses this user',
    mend: 'correct user and password in the URL, both percent-encoded; check that the server accepts this user from this machine',
  },
  'import-database-unknown': {
    happened: 'the database server has no database of this name',
    mend: 'correct the name after the last `/` of the URL',
  },
  'import-database-tls': {
    happened:
      'the TLS connection to the database failed: the URL and the server do not agree about TLS, or a certificate cannot be used',
    mend: 'correct `sslmode` and `sslrootcert` in the URL, for MySQL `ssl_mode` and `ssl_ca`',
  },
  'import-database-permission': {
    happened: "this user may not read Airflow's tables, or may not change them",
    mend: 'run the `GRANT` that the hint shows, as the owner of the tables; for SQLite run Plenum as the user that Airflow runs as',
  },
  'import-database-read-only': {
    happened: 'the database accepts no changes: it is a replica, or is set to read-only',
    mend: 'name the primary server; for a clean-up, with `--write-dsn`',
  },
  'import-database-tables': {
    happened: "this database does not have Airflow's tables",
    mend: "name Airflow's database, and its schema with `--schema`; `airflow db migrate` creates the tables",
  },
  'import-database-columns': {
    happened: 'the tables lack a column that every version of Airflow has',
    mend: 'wait until a running migration of Airflow has ended; otherwise name the right database',
  },
  'import-database-file': {
    happened: 'this file is not an SQLite database, or cannot be read',
    mend: 'correct the path, which has to be the one on this machine, not the one in a container',
  },
  'import-database-busy': {
    happened: 'the database is busy: it has no free connection, or something has locked it',
    mend: 'try again in a moment; with SQLite, stop the scheduler first',
  },
  'import-database-python': {
    happened:
      'to change this SQLite file, Plenum needs a `python3` with the module `sqlite3`, which respects the locks of Airflow; nothing was changed',
    mend: 'install python3, or run the command where Airflow runs',
  },
  'import-database-lost': {
    happened: 'the connection to the database was lost',
    mend: 'check that the database is running, and try again',
  },
  'import-database-failed': {
    happened:
      'the database refused for a reason that Plenum does not know; the message has the error code of the database',
    mend: 'look for that code in the log of the database; check that its disk has free space',
  },
  'import-row-encrypted': {
    happened: 'a row is encrypted, and you gave no Fernet key; the row was not imported',
    mend: "give the value of Airflow's `[core] fernet_key` with `--fernet-key-file`",
  },
  'import-row-key-lost': {
    happened: 'none of the Fernet keys decrypts this row, so that Airflow cannot read it either',
    mend: 'add the old key to the list, or enter the value again in Airflow',
  },
  'import-row-extra': {
    happened: 'the `extra` of a connection is not a JSON object, or is nested deeper than 64 levels',
    mend: 'correct it in Airflow',
  },
  'import-row-port': {
    happened: 'the port of a connection is not a whole number',
    mend: 'correct it in Airflow',
  },
  'import-row-id': {
    happened: 'a row has no id, so that nobody can use it',
    mend: 'give it an id, or delete the row',
  },
  'import-row-empty': {
    happened: 'a variable has no value, so that for Airflow it does not exist',
    mend: 'give it one in Airflow, or delete it',
  },
  'import-row-bytes': {
    happened: 'a column has bytes that are not text',
    mend: 'enter the value again in Airflow',
  },
}
