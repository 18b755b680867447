/** What is wrong with plenum.yaml. */
export const HUB = {
  'hub-address': {
    happened:
      'the address of a Vault is not an http or https URL; or `listen` is not an IPv4 address with a port, or is given for a server that Plenum does not run; or `airflow_credentials_dir` is not an absolute path',
    mend: 'write the address as `https://host:8200`, without `/v1`, query and fragment; write `listen` as `172.17.0.1:8200`, and `airflow_credentials_dir` as `/etc/plenum`',
  },
  'hub-agent': {
    happened: '`agent` has a time that cannot be used, a port twice, or a port for something that is no reading role',
    mend: 'write it as [agent.md](agent.md) shows',
  },
  'hub-airflow-auth': {
    happened:
      '`airflow_auth` or an entry of `team_auth` has neither `kubernetes` nor `jwt`, or has both; or it would admit everybody, nobody, or another team; or the declared provider cannot log in that way',
    mend: 'name the service accounts, subjects or claims that are Airflow, as [plenum-yaml.md](plenum-yaml.md#airflow-without-a-stored-credential) shows',
  },
  'hub-auth': {
    happened: '`auth` has neither `token` nor `approle`, or has both',
    mend: 'give exactly one of them; or remove `auth` to use `VAULT_TOKEN`',
  },
  'hub-case': {
    happened:
      'two ids differ only in upper and lower case, so that Airflow has the same environment variable for both, and at least one of them is not external',
    mend: 'rename one, or declare both as `external: true`',
  },
  'hub-clear-secret': {
    happened:
      'a secret is written in clear, where everybody who reads the file sees it: a password, a value whose name sounds secret, a URL with a password, a private key; as a warning: a value that looks like a secret, such as a GitHub token',
    mend: 'write where the value comes from, for example `{ env: … }`; if it is not a secret, write `{ literal: … }`',
  },
  'hub-conn-type': {
    happened: 'warning: Airflow has another name for this connection type, and Plenum stores that one',
    mend: 'write the name that the hint shows',
  },
  'hub-duplicate-key': {
    happened: 'the same key is written twice in one mapping, and only one of the two could count',
    mend: 'remove one of the two',
  },
  'hub-empty-project': {
    happened: 'warning: a project declares nothing',
    mend: 'give it connections, variables or secrets, or remove it',
  },
  'hub-empty-value': {
    happened:
      'warning: a secret comes from an environment variable or a file that is empty, so that Airflow would get an empty text',
    mend: 'fill in the value in the `.env` file, or in the file',
  },
  'hub-env-file': {
    happened:
      'an env file cannot be read, and a variable is missing that may be in it; as a warning: a line of the file is not an assignment, and is ignored',
    mend: 'correct the path, which is relative to the folder of `plenum.yaml`; write the line as `NAME=value`',
  },
  'hub-external': {
    happened:
      'an external entry has fields, although Plenum never writes it; or `external` has another value than `true`',
    mend: 'remove the fields, or remove `external`',
  },
  'hub-file-unreadable': {
    happened: 'the file that a `file` reference names cannot be read',
    mend: 'correct the path, which is relative to the folder of `plenum.yaml`, or give yourself the right to read the file',
  },
  'hub-id': {
    happened:
      'an id has characters, a length or a form that does not work everywhere in Airflow; a `/` in the key of a variable is only a warning',
    mend: 'use only letters, digits, `_`, `.` and `-`, and at most 200 of them',
  },
  'hub-missing-key': {
    happened: 'a required key is missing',
    mend: 'add the key that the message names; [plenum-yaml.md](plenum-yaml.md#the-whole-file) shows where each key belongs',
  },
  'hub-name': {
    happened: 'the name of the hub, a project, an environment or an owner cannot be used',
    mend: 'use lower-case letters, digits, `_`, `.` and `-`; the name of a hub must not contain `-project`, that of a project must not end with `.` or `-`, and an owner is one line',
  },
  'hub-no-owner': {
    happened: 'warning: a project with a file of its own has no `owner`, so nobody is known to review the file',
    mend: 'write `owner: trading@example.com` into the file',
  },
  'hub-no-projects': {
    happened: 'warning: the hub declares no project',
    mend: 'run `plenum add`, or declare a project below `projects`',
  },
  'hub-not-text': {
    happened:
      '`plenum.yaml`, or a file or variable that it names, is not text: it is neither UTF-8, nor UTF-16 with a byte order mark, nor in the given `encoding`; as a warning: a line of an env file is not UTF-8, and is ignored',
    mend: 'save the file as UTF-8; for a file that is not text, such as a keytab, write `{ file: …, encoding: base64 }`',
  },
  'hub-number': {
    happened:
      'a number has too many digits, or is infinite, so that Airflow would get another one; as a warning: the number would be written differently, for example `007` as `7`',
    mend: 'put the number in quotes',
  },
  'hub-option': {
    happened:
      'an entry below `airflow.options` is not an option of Airflow, or Airflow needs that option before it can reach Vault, or the secret that it names does not exist or has no field `value`; or `airflow.ui_url` is not an address without a path; as a warning: Airflow may not read this option from Vault',
    mend: 'write `core.fernet_key: platform/fernet_key`, and the secret `fernet_key: { value: { env: … } }` in project `platform`',
  },
  'hub-path-below': {
    happened:
      'the path of one entry in Vault would lie below that of another entry, which cannot be an entry and a folder at once',
    mend: 'use `_` instead of `/` in its id',
  },
  'hub-paths-overlap': {
    happened: 'two of the folders `connections`, `variables` and `projects` in Vault overlap',
    mend: 'give each of them a folder of its own',
  },
  'hub-plain-http': {
    happened:
      'warning: the connection to a Vault on another machine has no TLS, so that others on the network can read the secrets',
    mend: 'use an https address',
  },
  'hub-pipeline': {
    happened:
      'a pipeline does not name one repository, branch and JWT method, or is for a team that is unknown or not apart',
    mend: 'write it as [pipelines.md](pipelines.md#who-is-admitted) shows',
  },
  'hub-reference-credential': {
    happened:
      "a project's own file refers to a variable, file or Vault path that holds credentials of Plenum, Vault or the CI runner",
    mend: 'give the project a value of its own, under another name',
  },
  'hub-reference-not-allowed': {
    happened: "a reference names a variable, file or Vault path that is not on its project's `allow` list",
    mend: "use one from the list, or let the hub's owner add it in `plenum.yaml`",
  },
  'hub-rotate': {
    happened:
      "a rule for rotation is incomplete, is on a value that something else decides, or names a command or an admin in a project's own file",
    mend: 'do what its hint says',
  },
  'hub-port': {
    happened: 'a port is not a whole number from 1 to 65535',
    mend: 'write the number of the port, for example `port: 5432`',
  },
  'hub-override': {
    happened:
      'the overrides of an environment name no project of the hub, have another key than `connections`, `variables` and `secrets`, or their file cannot be read; as a warning: `null` takes away what is not declared',
    mend: 'write them as [environments.md](environments.md#overrides) shows',
  },
  'hub-project-file': {
    happened:
      "the file of a project cannot be used: it cannot be read, is a folder, or is another project's too; or it has what belongs into `plenum.yaml`; or something stands beside `file`",
    mend: 'write `trading: { file: projects/trading.yaml }`, and into that file what would stand below `trading:`, as [plenum-yaml.md](plenum-yaml.md#a-file-for-each-project) shows',
  },
  'hub-reference': {
    happened:
      'a reference is of an unknown kind, has several kinds at once, is incomplete, or is not possible at this place; as a warning: a value looks like a file with its encoding but is not read as one, or contains `${NAME}`, which Plenum does not replace',
    mend: 'write one of `env`, `file`, `generate`, `prompt` and `vault`, as [plenum-yaml.md](plenum-yaml.md#where-a-value-comes-from) shows; if it is not a reference, write `{ literal: … }`',
  },
  'hub-same-path': {
    happened: 'two entries have the same path in Vault, and one would overwrite the other',
    mend: 'rename one of them, or declare it only once',
  },
  'hub-share': {
    happened:
      '`shared` or `share_with` is malformed or names no project, or a `vault` reference takes a value that is not shared with its project; as a warning: the hub has no key `teams`, so they have no effect',
    mend: 'write it as [teams.md](teams.md#sharing) shows',
  },
  'hub-teams': {
    happened:
      '`teams` has an unknown value; or a project or the key of a variable would take the folder of another team, or `shared`',
    mend: 'write `together`, `moving` or `apart`; rename the project or variable',
  },
  'hub-too-large': {
    happened:
      '`plenum.yaml` is larger than 16 MB, or a file that it names is larger than 64 MB; as a warning: a value is larger than 1 MB, which is the usual limit of Vault',
    mend: 'correct the name of the file; keep such a large value elsewhere, and only its address in Vault',
  },
  'hub-type': {
    happened: 'a value is of the wrong kind, for example text instead of a mapping',
    mend: 'write the kind of value that the message expects; [plenum-yaml.md](plenum-yaml.md#the-whole-file) shows every key with a value',
  },
  'hub-unknown-key': {
    happened: 'Plenum does not know this key at this place; it may be misspelled, or indented too little or too much',
    mend: 'write the key that the hint names, move it to where it belongs, or remove it',
  },
  'hub-unresolved': {
    happened:
      'an environment variable that `plenum.yaml` refers to is not set, or a reference to the credentials of an environment has no value',
    mend: 'set the variable, or write it into one of the `env_files`',
  },
  'hub-uri': {
    happened:
      'Airflow cannot read the `uri` of a connection, or the value that it refers to; or the connection also has other fields',
    mend: 'write `type://login:password@host:port/schema?key=value` with each part percent-encoded, and no other field except `description`',
  },
  'hub-vault-path': {
    happened:
      'Vault does not accept a mount or path in this form; as a warning: a path begins with the mount or with `data/`, which do not belong there',
    mend: 'write names of letters, digits, `_`, `.` and `-`, with one slash between them',
  },
  'hub-version': {
    happened:
      'a version is malformed or too old; as a warning: Plenum does not know how this version of Airflow or its provider reads secrets, and treats it like the nearest one that it knows',
    mend: 'write `version: 1` for the file; for Airflow and its provider write 2.0 or later, in quotes: `"3.3"`',
  },
  'hub-yaml': {
    happened: '`plenum.yaml` is not valid YAML',
    mend: 'correct the line and column that the message names; inside `{ }` a text with a comma needs quotes',
  },
}

export type HubMessageCode = keyof typeof HUB
