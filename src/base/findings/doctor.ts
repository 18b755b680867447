/** Error codes for `plenum doctor` itself, and for its rules about settings and containers. */
import { plenum } from './command-line.ts'

export const DOCTOR = {
  'service-cannot-start': {
    happened: '`docker compose up` fails, because a build context, Dockerfile or `env_file` is missing',
    hint: 'create the missing file, or fix its path in the compose file',
  },
  'airflow-does-not-read-vault': {
    happened: 'the project has a plenum.yaml, but no file in the project configures Airflow to read from Vault',
    hint: (): string =>
      `run ${plenum('adopt')} to connect Airflow to Vault. Until then, do not remove any secrets from the project's files. If Airflow is configured outside this project (for example, you ran ${plenum('adopt --wired')}), add \`# plenum: ignore airflow-does-not-read-vault -- REASON\` at the top of plenum.yaml`,
  },
  'settings-lost-to-quoting': {
    happened:
      'the secrets backend settings reach Airflow as invalid JSON, for example because of wrong quoting. Airflow then fails to start, or ignores all of these settings',
    hint: 'write the settings as JSON on one line, wrapped in single quotes (no quotes in airflow.cfg)',
  },
  'backend-class-not-loadable': {
    happened: 'Airflow cannot import the secrets backend class, so every Airflow command fails',
    hint: 'fix the class name, or add its provider package to the requirements',
  },
  'vault-login-settings-refused': {
    happened: 'VaultBackend rejects its settings, so Airflow fails at startup or on the first lookup',
    hint: (): string => `add or fix the setting; run ${plenum('airflow config')} to print working settings`,
  },
  'backend-setting-without-effect': {
    happened: 'a secrets backend setting has no effect, and Airflow ignores it without a warning',
    hint: 'set `[secrets] backend` and `backend_kwargs` in the same place, for all Airflow processes',
  },
  'settings-ignored-by-service': {
    happened: 'Astro, Amazon MWAA or Cloud Composer rejects a setting, or overrides it with its own value',
    hint: (): string =>
      `remove the setting; run ${plenum('airflow config astro')}, \`mwaa\` or \`composer\` to generate the secrets backend settings`,
  },
  'service-loses-common-environment': {
    happened:
      'one Airflow service is missing settings that the other services have, so it reads different secrets or none at all',
    hint: "merge the common environment into the service's environment (`<<: *anchor`); in a Helm chart, use the top-level `env`",
  },
  'vault-secret-not-where-airflow-reads': {
    happened:
      'a secret exists in Vault, but has the wrong path or the wrong fields for Airflow. Airflow therefore reports that the id is not defined',
    hint: (): string => `write the secret as the message describes, or run ${plenum('adopt')} to write it`,
  },
  'vault-health-check-cannot-pass': {
    happened: 'the health check uses TLS but Vault does not, so services that wait for Vault never start',
    hint: "set `VAULT_ADDR=http://127.0.0.1:8200` in the Vault service's environment",
  },
  'cryptography-too-new-for-airflow-2': {
    happened:
      'Airflow 2 is installed with cryptography 51 or newer. With that version, Airflow cannot find any connections once a Fernet key is set',
    hint: 'before you set a Fernet key, pin `cryptography<51` or install Airflow with its official constraints file',
  },
  'fernet-key-empty': {
    happened: "no Fernet key is set, so passwords and variables are stored in plaintext in Airflow's database",
    hint: 'store a Fernet key in the untracked `.env` file and refer to it with `${AIRFLOW_FERNET_KEY:?}`; existing rows stay in plaintext until they are saved again',
  },
  'option-hidden-by-chart': {
    happened:
      'plenum.yaml stores an Airflow option in Vault, but Airflow ignores that value. The official Helm chart sets the same option in an environment variable, which takes precedence',
    hint: "make sure that Vault has the value that Airflow currently uses. Then disable the chart's environment variable by setting it to false under `enableBuiltInSecretEnvVars`",
  },
  'encryption-key-in-repository': {
    happened:
      "an encryption or signing key is in the repository. Anyone who can read the repository can use the key to decrypt a copy of Airflow's database, or to sign in as any user",
    hint: 'move the key to an untracked file and rotate it. To rotate a Fernet key, set `fernet_key` to `NEW_KEY,OLD_KEY`, run `airflow rotate-fernet-key`, then remove the old key',
  },
  'vault-credential-in-settings': {
    happened: "Airflow's Vault credential is exposed in the repository and in the output of `docker inspect`",
    hint: (): string =>
      `revoke the credential. Then switch to Kubernetes or JWT auth, or generate a settings file with ${plenum('airflow config')} (also available for Astro, MWAA and Composer)`,
  },
  'connection-password-in-repository': {
    happened: 'a password is in the repository, so anyone with access to the repository or its history can read it',
    hint: (): string =>
      `move the password to Vault with ${plenum('adopt')}, then rotate it in the database or service that it belongs to`,
  },
  'vault-dev-server': {
    happened: 'Vault runs in dev mode, so it loses all secrets on restart and its root token is known',
    hint: (): string =>
      `use a server with persistent storage: run ${plenum('adopt')} to replace the dev-mode Vault, then run ${plenum('up')}`,
  },
  'database-open-with-default-password': {
    happened:
      'the database is exposed on all network interfaces, and its password is in the compose file. Anyone who can reach the machine can use that password to read the tables',
    hint: 'do not publish the port, or prefix it with `127.0.0.1:`',
  },
  'settings-page-shows-secrets': {
    happened:
      "Airflow's web UI shows unmasked passwords, for example to every user who can open the configuration page",
    hint: 'set `expose_config` to `non-sensitive-only`, and keep `hide_sensitive_var_conn_fields` enabled',
  },
  'vault-open-without-tls': {
    happened: 'Vault is exposed or accessed without TLS, so tokens and secrets cross the network in plaintext',
    hint: 'enable TLS, or prefix the port with `127.0.0.1:`',
  },
  'snowflake-password-login': {
    happened:
      "a connection logs in to Snowflake with only a password. Snowflake's schedule ends such logins for new users in May to July 2026, and for all users in August to October 2026. This finding never changes the exit status, because the password may be an access token",
    hint: (): string =>
      `add \`rotate: { by: snowflake }\` to the connection in plenum.yaml, and run ${plenum('rotate ID')} to move it to a key pair`,
  },
  'connection-defined-twice': {
    happened:
      'the same id is defined in several places. Airflow uses the first definition that it finds, so edits to the others have no effect. If the Vault lookup fails, Airflow may fall back to an outdated value',
    hint: (): string =>
      `keep only the definition in Vault; ${plenum('adopt')} compares the values and removes the other definitions`,
  },
  'empty-entry-hides-variable': {
    happened: 'an empty environment variable overrides the Airflow variable in the database',
    hint: "remove the environment variable. In a compose file, you can instead list the variable's name without a value. Compose then passes the variable only if it is set",
  },
  'password-changed-by-dollar': {
    happened: 'a `$` in a password is expanded as a variable, so the service receives a different password',
    hint: 'in a compose file, write `$` as `$$`; in an env file, wrap the value in single quotes',
  },
  'container-has-docker-socket': {
    happened:
      'the container mounts the Docker socket. This gives all code in the container, including DAGs, root access to the host',
    hint: 'remove the mount. If tasks must start containers, use a Docker socket proxy that restricts requests, or a separate Docker host',
  },
  'container-has-privileges': {
    happened: 'a container has more privileges on the host than Docker grants by default',
    hint: 'remove `privileged` and `cap_add`, or suppress this finding with a comment that gives the reason',
  },
  'container-mounts-credentials': {
    happened: 'a container mounts a folder of credentials from the host, and can read all of them',
    hint: 'store the required credential in an Airflow connection, or mount just that file instead of the folder',
  },
  'container-secret-in-build-argument': {
    happened: 'a secret is passed as a build argument, so anyone with the image can read it in `docker history`',
    hint: 'use a build secret instead: `RUN --mount=type=secret`',
  },
  'container-runs-as-root': {
    happened: 'a container runs as root, so all code in it has root privileges',
    hint: 'end the Dockerfile with `USER airflow`, or set a non-root `user` for the service',
  },
  'container-image-without-version': {
    happened: 'an image is not pinned to a version, so the next pull may fetch a different release',
    hint: 'pin the image to a version or digest',
  },
  'doctor-not-read': {
    happened: 'a file or folder was skipped or only partly checked. All other files were checked',
    hint: 'fix the reported problem, or skip the path with `--exclude`',
  },
  'doctor-not-asked': {
    happened:
      'some checks are missing from the report, because Vault, the database or an external tool did not respond',
    hint: 'fix the reported problem, or pass `--no-tools` to skip external tools',
  },
  'doctor-no-reason': {
    happened: 'a `plenum: ignore` comment has no effect, because it does not give a reason',
    hint: 'add a reason to the comment: `# plenum: ignore CODE -- the reason`',
  },
  'doctor-no-airflow': {
    happened: 'the path is not a folder, or contains no Airflow project',
    hint: 'specify the project folder that contains the DAGs and the compose file or Helm values',
  },
  'doctor-baseline': {
    happened: 'the baseline file is missing, damaged, or was written by a newer version of Plenum',
    hint: 'restore the file, or delete it and run `plenum doctor --write-baseline`',
  },
}
