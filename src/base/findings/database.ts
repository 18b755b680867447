/** Error codes for reading and changing Airflow's database during an import. */
export const DATABASE = {
  'import-dsn': {
    happened: 'the database URL is invalid, so Airflow would not be able to use it',
    fix: 'use the SQLAlchemy format, `postgresql://user:password@host:5432/airflow`, and percent-encode the password',
  },
  'import-airflow-cfg': {
    happened: 'a value in `airflow.cfg` contains an unescaped `%`, so Airflow would not be able to read it',
    fix: 'write each `%` as `%%`, or specify the database with `--dsn`',
  },
  'import-airflow-secret-setting': {
    happened:
      "Airflow reads its database URL from its secrets backend, and Plenum cannot read Airflow's settings from a secrets backend",
    fix: 'specify the database with `--dsn`, and the Fernet keys with `--fernet-key-file`',
  },
  'import-command': {
    happened: 'a command in an Airflow `…_CMD` setting failed, or you did not approve running it',
    fix: 'run the command manually as the user that runs Plenum, and fix any errors that it reports',
  },
  'import-fernet-key': {
    happened: 'one of the Fernet keys is invalid. The message shows which one',
    fix: 'pass the exact value of `[core] fernet_key`, with all keys separated by commas',
  },
  'import-database-host': {
    happened: "the database's host name cannot be resolved",
    fix: "check the host in the URL. Compose and Kubernetes service names resolve only inside their own network. From outside that network, use the database's external address",
  },
  'import-database-refused': {
    happened: 'the connection was refused, because no server is listening at the database address',
    fix: 'start the database, or fix the port. With Compose, publish the port, or pass `--compose` to `plenum import`',
  },
  'import-database-timeout': {
    happened: 'the database did not respond in time',
    fix: 'check whether a firewall is dropping the traffic, or the tables are locked',
  },
  'import-database-login': {
    happened: 'the database rejected the login',
    fix: 'check that the user and password in the URL are correct and percent-encoded. Also check that the server allows this user to connect from this machine',
  },
  'import-database-unknown': {
    happened: 'the specified database does not exist on the database server',
    fix: 'fix the database name, which follows the last `/` in the URL',
  },
  'import-database-tls': {
    happened:
      'the TLS connection to the database failed. Either the TLS settings in the URL do not match the server, or a certificate cannot be used',
    fix: 'fix `sslmode` and `sslrootcert` in the URL (`ssl_mode` and `ssl_ca` for MySQL)',
  },
  'import-database-permission': {
    happened: "the database user does not have permission to read or change Airflow's tables",
    fix: "ask the owner of the tables to run the `GRANT` statement that Plenum printed. For SQLite, run Plenum as Airflow's user",
  },
  'import-database-read-only': {
    happened: 'the database does not accept writes, because it is a replica or is set to read-only',
    fix: "connect to the primary server. To clean up after an import, pass the primary's URL with `--write-dsn`",
  },
  'import-database-tables': {
    happened: "the database does not contain Airflow's tables",
    fix: "specify Airflow's database, and pass its schema with `--schema`. If the tables do not exist yet, run `airflow db migrate`",
  },
  'import-database-columns': {
    happened: 'the tables are missing a column that exists in every version of Airflow',
    fix: 'if an Airflow migration is running, wait for it to finish. Otherwise, check that you specified the right database',
  },
  'import-database-file': {
    happened: 'the database file is not an SQLite database, cannot be read, or was not closed properly',
    fix: "use the file's path on this machine, not its path inside a container. After a crash, `airflow db check` recovers the file",
  },
  'import-database-busy': {
    happened: 'the database has no free connections, or is locked',
    fix: 'try again in a moment. With SQLite, stop the Airflow scheduler first',
  },
  'import-containers': {
    happened: "Airflow's database could not be reached through the containers of the compose project",
    fix: 'check that `docker compose up` works in that folder. For SQLite inside a container, import an export instead',
  },
  'finish-rows-needed': {
    happened: 'Not every Airflow container was seen to get the values from Vault, so no rows were changed',
    fix: 'fix the cause in the message, check with `plenum verify`, and run the command again',
  },
  'import-database-lost': {
    happened: 'the connection to the database was lost',
    fix: 'check that the database is running, and try again',
  },
  'import-database-failed': {
    happened:
      "the database returned an error that Plenum does not recognise. The message includes the database's error code",
    fix: "search the database's log for the error code, and check that its disk has free space",
  },
  'import-row-encrypted': {
    happened: 'a row was not imported, because it is encrypted and no Fernet key was provided',
    fix: "pass the value of Airflow's `[core] fernet_key` with `--fernet-key-file`",
  },
  'import-row-key-lost': {
    happened: 'none of the Fernet keys can decrypt a row, so Airflow cannot read it either',
    fix: 'add the old key to the list of Fernet keys, or enter the value again in Airflow',
  },
  'import-row-extra': {
    happened: 'the `extra` field of a connection is not a JSON object, or is nested more than 64 levels deep',
    fix: "fix the connection's `extra` field in Airflow",
  },
  'import-row-port': {
    happened: 'the port of a connection is not an integer',
    fix: "fix the connection's port in Airflow",
  },
  'import-row-id': {
    happened: 'a connection has no `conn_id`, or a variable has no key, so Airflow cannot look it up',
    fix: "set the row's `conn_id` or key, or delete the row",
  },
  'import-row-empty': {
    happened: 'a variable has no value, so Airflow treats it as missing',
    fix: 'set a value for the variable in Airflow, or delete it',
  },
  'import-row-bytes': {
    happened: 'a column contains binary data instead of text',
    fix: 'enter the value again in Airflow',
  },
}
