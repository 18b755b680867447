/** Error codes for validating plenum.yaml. */
export const HUB = {
  'hub-address': {
    happened:
      'an address or path is invalid. A Vault address must be an http or https URL. `airflow_credentials_dir` must be an absolute path',
    fix: 'write the address like `https://host:8200` (without `/v1`, a query or a fragment), and `airflow_credentials_dir` like `/etc/plenum`',
  },
  'hub-maintenance': {
    happened: "the environment's `maintenance` settings are missing or invalid",
    fix: 'see [maintenance.md](maintenance.md#settings) for the format',
  },
  'hub-agent': {
    happened:
      'the `agent` setting is invalid. Durations must be valid, each port can be used only once, and only read-only roles can have a port',
    fix: 'see [credentials.md](credentials.md#the-agent) for the format of `agent`',
  },
  'hub-airflow-auth': {
    happened:
      "`airflow_auth` or an item in `team_auth` is invalid. Each must set exactly one auth method: `kubernetes` or `jwt`. The declared provider version must support that method. Plenum also rejects settings that would admit everyone, another team or another environment, or that would block all logins. `airflow_auth: external` cannot be combined with features that need a role of Plenum's",
    fix: 'list the service accounts, subjects or claims that identify Airflow (see [plenum-yaml.md](plenum-yaml.md#kubernetes-and-jwt-login-for-airflow))',
  },
  'hub-airflow-writes': {
    happened:
      "an environment has `airflow_writes`, but the hub isolates teams, lacks Plenum's backend, or cannot give the API server a login of its own",
    fix: 'remove the setting, and edit entries with `plenum edit` or in the web UI',
  },
  'hub-airflow-location': {
    happened: '`airflow_location` does not describe exactly one place',
    fix: 'set one of `python`, `compose`, `kubernetes` and `command`',
  },
  'hub-auth': {
    happened: '`auth` sets both `token` and `approle`, or neither',
    fix: 'set exactly one of `token` and `approle`, or remove `auth` to use `VAULT_TOKEN`',
  },
  'hub-case': {
    happened:
      'two ids differ only in letter case, so Airflow maps both to the same environment variable. This is allowed only if both entries have `external: true`',
    fix: 'rename one of the entries, or declare both with `external: true`',
  },
  'hub-clear-secret': {
    happened:
      'the file contains a secret in plaintext. Plenum reports an error for a password, a private key, a URL with a password, or a value whose name suggests a secret. It only warns if a value merely resembles a secret, such as a GitHub token',
    fix: 'replace the value with a reference, such as `{ env: … }`. If the value is not a secret, use `{ literal: … }`',
  },
  'hub-conn-type': {
    happened:
      "warning: Airflow uses a different name for this connection type, so Plenum stores Airflow's name instead",
    fix: 'use the connection type shown in the hint',
  },
  'hub-duplicate-key': {
    happened: 'a key appears twice in the same mapping',
    fix: 'remove one of the duplicate keys',
  },
  'hub-empty-project': {
    happened: 'warning: a project declares no entries',
    fix: 'add connections, variables or secrets to the project, or remove it',
  },
  'hub-empty-value': {
    happened:
      'warning: the environment variable or file that provides a secret is empty. Without `--overwrite`, it replaces no secret, and creates one only in development',
    fix: 'set the value in the `.env` file or in the referenced file',
  },
  'hub-env-file': {
    happened:
      'an env file cannot be read, and a required environment variable is not set anywhere else. As a warning, this code means that a line was skipped because it is not in the form `NAME=value`',
    fix: 'fix the path, which is relative to the folder that contains `plenum.yaml`. Write each line as `NAME=value`',
  },
  'hub-external': {
    happened:
      'an entry with `external: true` also declares fields, or `external` has a value other than `true`. Plenum never writes external entries, so they cannot have fields. As a warning: the `# plenum:` comment that lists the fields is invalid',
    fix: 'remove the fields, or remove `external`. For the warning, correct or delete the comment',
  },
  'hub-file-unreadable': {
    happened: 'the file in a `file` reference cannot be read',
    fix: 'fix the path, which is relative to the folder that contains `plenum.yaml`, or make sure that you have permission to read the file',
  },
  'hub-id': {
    happened:
      "an id has characters, a length or a format that some parts of Airflow cannot handle. Only a variable's key may contain `/`",
    fix: 'use at most 200 characters, and only letters, digits, `_`, `.` and `-`',
  },
  'hub-missing-key': {
    happened: 'a required key is missing',
    fix: 'add the key shown in the message. See [plenum-yaml.md](plenum-yaml.md#top-level-keys) for where each key belongs',
  },
  'hub-name': {
    happened: 'a hub, project, environment or owner name, or a prefix, is invalid',
    fix: 'use lower-case letters, digits, `_`, `.` and `-`. A hub name must not contain `-project`, a project name must not end with `.` or `-`, a prefix must contain neither, and an owner must be a single line',
  },
  'hub-no-owner': {
    happened:
      'warning: a project with its own file has no `owner`, so it is unclear who should review changes to the file',
    fix: "add an owner to the project's file, such as `owner: trading@example.com`",
  },
  'hub-no-projects': {
    happened: 'warning: the hub declares no projects',
    fix: 'run `plenum add`, or declare a project under `projects`',
  },
  'hub-not-text': {
    happened:
      '`plenum.yaml`, or a file or environment variable that it refers to, is not valid text. Plenum accepts UTF-8, UTF-16 with a byte order mark, or the specified `encoding`',
    fix: 'save the file as UTF-8. For a binary file such as a keytab, use `{ file: …, encoding: base64 }`',
  },
  'hub-number': {
    happened:
      'Airflow would get a number in another form than it is written, such as `7` for `007`, or the number is too long or infinite',
    fix: 'put the number in quotes, or write it in its shortest form',
  },
  'hub-env-var': {
    happened:
      "an item of [`env_vars`](plenum-yaml.md#env_vars) is invalid: the name is reserved or listed twice, it has no source, or it does not point to one of the project's entries",
    fix: 'for example, write `API_TOKEN: { external: true }` or `DBT_PASSWORD: { connection: warehouse, field: password }`',
  },
  'hub-option': {
    happened:
      '`airflow.options` or `airflow.ui_url` is invalid. `ui_url` must be a URL without a path. Each item in `options` must map an Airflow option to an existing secret with a `value` field. An option is rejected if Airflow needs it before connecting to Vault, and gets a warning if Airflow might not read it from Vault',
    fix: 'map the option to a secret that has a `value` field. For example, set `core.fernet_key: platform/fernet_key` and declare the secret `fernet_key: { value: { env: … } }` in project `platform`',
  },
  'hub-path-below': {
    happened:
      "one entry's Vault path would be nested under another entry's path, but a path cannot be both an entry and a folder",
    fix: "use `_` instead of `/` in the nested entry's id",
  },
  'hub-paths-overlap': {
    happened:
      'two of the Vault folders for `connections`, `variables` and `projects` overlap, or one of them starts with the prefix of an environment',
    fix: 'use separate folders for `connections`, `variables` and `projects`, or choose another prefix',
  },
  'hub-plain-http': {
    happened:
      'warning: the connection to a remote Vault does not use TLS, so others on the network can read the secrets',
    fix: 'use an https address',
  },
  'hub-pipeline': {
    happened:
      'a `pipeline` setting is invalid. It must specify exactly one repository, one branch and one JWT auth method. If the pipeline belongs to a team, that team must exist and be isolated',
    fix: 'see [pipelines.md](pipelines.md#pipeline-roles) for the format of `pipeline`',
  },
  'hub-reference-credential': {
    happened:
      'an `env`, `file` or `vault` reference in a project file points to the credentials of Plenum, Vault or the CI runner',
    fix: 'create a separate credential for the project, store it under a different name, and point the reference at that name',
  },
  'hub-reference-not-allowed': {
    happened:
      "a reference points to an environment variable, file or Vault path that is not on its project's `allow` list, or to another environment's entry",
    fix: "use a name from the `allow` list, or ask the hub's owner to add this name to the list in `plenum.yaml`. Write an entry's path without any prefix",
  },
  'hub-rotate': {
    happened:
      'a `rotate` rule is incomplete, or applies to a value that is managed elsewhere. Also reported if a project file uses `command` or `admin` in a rule. Those two keys are allowed only in `plenum.yaml`',
    fix: 'fix the `rotate` rule as described in the hint',
  },
  'hub-port': {
    happened: 'a port is not an integer from 1 to 65535',
    fix: 'use a port number, for example `port: 5432`',
  },
  'hub-override': {
    happened:
      "an environment's overrides are invalid, or their file cannot be read. Overrides must refer to declared projects, and can contain only `connections`, `variables` and `secrets`. An override of `null` removes an item. If there is no such item, Plenum only warns",
    fix: 'see [pipelines.md](pipelines.md#overrides) for the format of overrides',
  },
  'hub-project-file': {
    happened:
      "a project's file cannot be read, is a folder, is also used by another project, or contains keys that belong in `plenum.yaml`. Also reported if a project in `plenum.yaml` has a key that cannot be combined with `file`",
    fix: 'declare the project like `trading: { file: projects/trading.yaml }`, and move everything that would go under `trading:` into that file (see [plenum-yaml.md](plenum-yaml.md#project-files))',
  },
  'hub-reference': {
    happened:
      'a reference has an unknown type, combines several types, is incomplete, or is not allowed in this position. Or a value only resembles a reference, such as `${NAME}`, which Plenum does not expand',
    fix: 'use exactly one of `env`, `file`, `generate`, `prompt` and `vault` (see [plenum-yaml.md](plenum-yaml.md#value-sources)). If the value is not a reference, use `{ literal: … }`',
  },
  'hub-renamed': {
    happened: 'an ID under `renamed` is declared again, or has two new IDs, so Plenum cannot tell whose value it has',
    fix: 'use another ID, or apply the rename to every environment and then delete its line under `renamed`',
  },
  'hub-same-path': {
    happened: 'two entries have the same path in Vault, so one would overwrite the other',
    fix: 'rename one of the entries, or remove the duplicate declaration',
  },
  'hub-share': {
    happened:
      '`shared` or `share_with` is malformed or refers to an unknown project. Also reported if a project has a `vault` reference to a value that has not been shared with that project. If `plenum.yaml` does not set `teams`, sharing has no effect and causes a warning',
    fix: 'see [access.md](access.md#shared-entries) for how to share entries',
  },
  'hub-teams': {
    happened:
      "`teams` has an invalid value, or a project name or variable key conflicts with another team's Vault folder or the `shared` folder",
    fix: 'set `teams` to `together`, `moving` or `apart`, or rename the conflicting project or variable',
  },
  'hub-too-large': {
    happened:
      "`plenum.yaml` is larger than 16 MB, a file that it refers to is larger than 64 MB, or the `${…}` references in an env file expand to more than 16 MiB. A value larger than 1 MB, which is Vault's usual limit, gets a warning",
    fix: 'check that the path points to the right file. Store very large values elsewhere, and put only their location in Vault',
  },
  'hub-type': {
    happened: 'a value has the wrong type, such as a string instead of a mapping',
    fix: 'use the type shown in the message. See [plenum-yaml.md](plenum-yaml.md#top-level-keys) for every key',
  },
  'hub-unknown-key': {
    happened: 'a key is not valid in this position. It may be misspelled or incorrectly indented',
    fix: 'use the key suggested in the hint, move the key to the right level, or remove it',
  },
  'hub-unresolved': {
    happened:
      'a reference in `plenum.yaml` has no value, for example because an environment variable is not set, or has a placeholder such as `your_key_here`. The reference can be in an entry, or in the Vault credentials under `environments`',
    fix: 'set the environment variable, or add it to one of the files in `env_files`',
  },
  'hub-uri': {
    happened:
      "a connection's `uri`, or the value that `uri` refers to, is not a valid Airflow connection URI. Also reported if the connection sets other fields in addition to `uri`",
    fix: 'use the format `type://login:password@host:port/schema?key=value` with each part percent-encoded, and remove all other fields except `description`',
  },
  'hub-vault-path': {
    happened:
      'a Vault mount or path is invalid. Plenum also warns if a path starts with the mount name or `data/`. Omit those prefixes',
    fix: 'use names that consist of letters, digits, `_`, `.` and `-`, separated by single slashes',
  },
  'hub-version': {
    happened:
      'a version is malformed or too old. An Airflow version that does not exist, such as 2.12, causes only a warning',
    fix: 'set `version: 1` for the file format. For Airflow and its provider, specify 2.0 or later in quotes, such as `"3.4"`',
  },
  'hub-yaml': {
    happened: '`plenum.yaml` is not valid YAML',
    fix: 'fix the syntax at the line and column in the message. Inside `{ }`, a string that contains a comma must be quoted',
  },
}

export type HubMessageCode = keyof typeof HUB
