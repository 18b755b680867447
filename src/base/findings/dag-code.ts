/** What `plenum doctor` finds in DAG code. */
export const DAG_CODE = {
  'secret-stored-in-dag-record': {
    happened:
      'a secret that is read at parse time goes into a templated argument, so it lies in clear in the table `serialized_dag`',
    mend: 'write `{{ var.value.KEY }}` or `{{ conn.ID.password }}` there, or give a pod a Kubernetes `Secret`; then replace the secret',
  },
  'task-returns-secret': {
    happened: 'a task returns or pushes a secret, which then lies in clear in the table `xcom` and on the XCom page',
    mend: 'fetch the secret in the task that uses it, and delete the stored XComs',
  },
  'secret-written-to-log': {
    happened:
      'code prints or logs a secret; Airflow masks neither unknown keys of `extra` nor a password that is encoded in an address',
    mend: 'delete the line, and replace the secret if old logs show it',
  },
  'dag-replaces-connection-in-environment': {
    happened:
      'a DAG file writes a connection, variable or secret into `os.environ`; once Vault has that id, all such DAGs use the one from Vault',
    mend: 'name the connection in `default_args`',
  },
  'dag-reads-variable-at-parse-time': {
    happened:
      'each load of the DAG file, every 30 s by default, asks the backend for the variable; a missing key takes all DAGs of the file out of Airflow',
    mend: 'read it in the task, or write `{{ var.value.KEY }}` in a templated argument; what shapes the DAG belongs in a file or a plain setting',
  },
  'dag-reads-connection-at-parse-time': {
    happened:
      'each load of the DAG file asks the backend for the connection; if it is missing, all DAGs of the file are gone',
    mend: 'read it in the task, or write `{{ conn.ID.host }}` in a templated argument',
  },
  'secret-variable-shown-in-clear': {
    happened:
      'the key of a secret variable has none of the words by which Airflow masks values in logs and on the Variables page',
    mend: 'add `_secret` to the key, or name one of its words in `[core] sensitive_var_conn_names`',
  },
  'connection-used-but-not-defined': {
    happened:
      "DAG code names a connection that no file of the project defines; unless it is in Airflow's database, the task fails",
    mend: 'define the connection, or correct the id; `plenum uses ID` shows all its places',
  },
  'secret-read-from-environment': {
    happened: 'DAG code reads a secret from the environment: it is not masked in logs, and changes only with a restart',
    mend: 'read a variable or connection in the task; `plenum adopt` moves the value and edits the code where that is safe',
  },
  'connection-kept-as-loose-values': {
    happened:
      'host, user and password are single values: a task may read half of a change, each costs a request, and no hook can use them',
    mend: 'if they belong together, make them one connection; `plenum adopt` does so where one call in a task reads them all',
  },
  'own-secret-client': {
    happened:
      'DAG code asks a secret store itself, with a login, cache and errors of its own; at parse time its DAGs vanish while the store is away',
    mend: 'read a connection or variable, and let the secrets backend ask the store',
  },
}
