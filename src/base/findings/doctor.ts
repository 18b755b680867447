/** Doctor itself, and its rules on settings and containers. */
export const DOCTOR = {
  'service-cannot-start': {
    happened: '`docker compose up` fails, because a build context, Dockerfile or `env_file` is missing',
    hint: 'create the file, or correct its path in the compose file',
  },
  'airflow-does-not-read-vault': {
    happened: 'the project has a plenum.yaml, but none of its files connects Airflow to Vault',
    hint: 'if Airflow gets its settings elsewhere, as after `--wired`, begin plenum.yaml with `# plenum: ignore airflow-does-not-read-vault -- REASON`. Otherwise `plenum adopt` connects it; until then, keep the values where they are',
  },
  'settings-lost-to-quoting': {
    happened:
      'the settings of the secrets backend are no JSON when they reach Airflow, which then does not start or ignores all of them',
    hint: 'write them as JSON on one line: in single quotes, except in airflow.cfg',
  },
  'backend-class-not-loadable': {
    happened: 'Airflow cannot import the class of its secrets backend, so none of its commands starts',
    hint: 'correct the name of the class, or add its provider to the requirements',
  },
  'vault-login-settings-refused': {
    happened: 'VaultBackend refuses its settings: Airflow fails at its start, or at the first look-up',
    hint: 'add or correct the setting; `plenum airflow config` prints settings that work',
  },
  'backend-setting-without-effect': {
    happened: 'a setting of the secrets backend does nothing, and Airflow does not say so',
    hint: 'set `backend` and `backend_kwargs` of `[secrets]` in one place, for all processes of Airflow',
  },
  'settings-ignored-by-service': {
    happened: 'Astro, Amazon MWAA or Cloud Composer refuses a setting, or uses its own value',
    hint: 'remove it; `plenum airflow config astro`, `mwaa` or `composer` writes the settings of the secrets backend',
  },
  'service-loses-common-environment': {
    happened: 'one service of Airflow lacks settings that the others have, so it finds other secrets or none',
    hint: 'merge the common environment into that of the service (`<<: *anchor`); in a chart use the top-level `env`',
  },
  'vault-secret-not-where-airflow-reads': {
    happened:
      'a secret is in Vault, but at a path or with fields that Airflow does not read: it says that the id is not defined',
    hint: 'write it as the message says, or let `plenum adopt` write it',
  },
  'vault-health-check-cannot-pass': {
    happened: 'the health check speaks TLS to a Vault without it, so the services that wait for Vault never start',
    hint: 'set `VAULT_ADDR=http://127.0.0.1:8200` in the environment of the service',
  },
  'cryptography-too-new-for-airflow-2': {
    happened: 'Airflow 2 gets cryptography 51 or newer; with that and a Fernet key it finds no connection',
    hint: 'install with the constraint file of the release, or require `cryptography<51`; do so before you set a Fernet key',
  },
  'fernet-key-empty': {
    happened: 'without a Fernet key, passwords and variables lie in clear in the database of Airflow',
    hint: 'keep one key in the untracked `.env`, and refer to it with `${AIRFLOW_FERNET_KEY:?}`; older rows stay in clear until they are saved again',
  },
  'option-hidden-by-chart': {
    happened:
      'plenum.yaml keeps an option of Airflow in Vault, but the official chart sets its variable, which Airflow prefers',
    hint: 'make sure that Vault has the value that the cluster uses, then set the variable to false below `enableBuiltInSecretEnvVars`',
  },
  'encryption-key-in-repository': {
    happened: 'whoever has the repository can decrypt a copy of the database, or sign in as anybody',
    hint: 'move the key to an untracked file and replace it; for a Fernet key set `new,old`, run `airflow rotate-fernet-key`, then set `new` alone',
  },
  'vault-credential-in-settings': {
    happened: 'the credential with which Airflow logs in to Vault is in the repository and in `docker inspect`',
    hint: 'revoke it, and give Airflow its settings from a file (`plenum airflow config`, which has formats for managed services too), or a Kubernetes or JWT login',
  },
  'connection-password-in-repository': {
    happened: 'everybody with the repository or its history has this password',
    hint: 'move it to Vault (`plenum adopt`), and change it in the system that it opens',
  },
  'vault-dev-server': {
    happened: 'a dev server of Vault loses all secrets at a restart, and its root token is known',
    hint: 'run a server with storage: `plenum adopt` replaces the service, and `plenum up` starts one',
  },
  'database-open-with-default-password': {
    happened: 'whoever reaches the machine can read the tables of this database',
    hint: 'publish no port, or put `127.0.0.1:` before it',
  },
  'settings-page-shows-secrets': {
    happened: 'the web pages of Airflow show passwords to everybody who may open them',
    hint: 'set `expose_config` to `non-sensitive-only`, and leave `hide_sensitive_var_conn_fields` on',
  },
  'vault-open-without-tls': {
    happened: 'tokens and secrets cross the network in clear',
    hint: 'switch TLS on, or put `127.0.0.1:` before the port',
  },
  'connection-defined-twice': {
    happened:
      'one id is defined in several places: a change in the lower one does nothing, and its old value comes back when Vault fails',
    hint: 'keep the one in Vault; `plenum adopt` compares the values and removes the others',
  },
  'empty-entry-hides-variable': {
    happened: 'an empty entry of the environment hides the variable in the database',
    hint: 'remove the entry; in a compose file write the name alone, which is left out when it is not set',
  },
  'password-changed-by-dollar': {
    happened: 'a `$` in a password is taken for a variable, so another password arrives',
    hint: 'write `$$` in a compose file, and single quotes around the value in an environment file',
  },
  'container-has-docker-socket': {
    happened: 'whoever runs code in this container, such as any DAG, is root on the host',
    hint: 'remove the mount; start containers through a proxy that limits the requests, or on another host',
  },
  'container-has-privileges': {
    happened: 'a container has more rights over the host than Docker gives by default',
    hint: 'remove `privileged` and `cap_add`, or silence this with the reason',
  },
  'container-mounts-credentials': {
    happened: 'a container can read all credentials in a folder of the host',
    hint: 'keep the one credential that is needed as a connection, or mount its file alone',
  },
  'container-secret-in-build-argument': {
    happened: 'everybody with the image reads this secret in `docker history`',
    hint: 'pass it as a build secret: `RUN --mount=type=secret`',
  },
  'container-runs-as-root': {
    happened: 'a container runs as root, and so does all code in it',
    hint: 'end the Dockerfile with `USER airflow`, or give the service another `user`',
  },
  'container-image-without-version': {
    happened: 'the next pull may bring another release of this image',
    hint: 'name a version or a digest',
  },
  'doctor-not-read': {
    happened: 'a file or folder was not examined, or only in part; everything else was',
    hint: 'mend what the message names, or leave it out with `--exclude`',
  },
  'doctor-not-asked': {
    happened: 'Vault, the database or another tool gave no answer, so the report lacks its findings',
    hint: 'remove the cause that the message names; `--no-tools` leaves the other tools out',
  },
  'doctor-no-reason': {
    happened: 'a comment that is to silence a finding gives no reason, so it does not count',
    hint: 'write `# plenum: ignore CODE -- the reason`',
  },
  'doctor-no-airflow': {
    happened: 'the path is no folder, or no file in it belongs to an Airflow',
    hint: 'name the folder of the project, with its DAGs and its compose file or Helm values',
  },
  'doctor-baseline': {
    happened: 'the baseline is missing or damaged, or a newer Plenum wrote it',
    hint: 'restore the file, or delete it and run `plenum doctor --write-baseline`',
  },
}
