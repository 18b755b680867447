/** Error codes that apply to imports from any source. */
export const IMPORTING = {
  'import-nothing-found': {
    happened: 'the folder contains no files that Plenum can import',
    fix: 'specify another folder, or specify a source type and its files',
  },
  'import-unreadable': {
    happened: 'Plenum cannot read a file or folder that you specified',
    fix: 'fix the path, or make sure that you have permission to read it',
  },
  'import-other-team': {
    happened:
      "an import rule assigns an entry to one project, but another project's file already declares the same id. This is not allowed while teams are isolated",
    fix: "remove the other project's declaration, or change the rule",
  },
  'import-team-opened': {
    happened:
      "warning: some entries are restricted to one team in Airflow (`[core] multi_team`), but every team's tasks can read them in Vault",
    fix: 'pass `--open-teams` to confirm that this is intended, or skip the entries with `--except`',
  },
  'import-too-large': {
    happened:
      'a value is larger than 1,000,000 bytes, which Vault would reject, a file is larger than 64 MB, or `${…}` references exceed their limits',
    fix: 'store the value elsewhere, and skip it with `--except`. For references, simplify the line that the message names',
  },
  'import-not-text': {
    happened:
      'a file is UTF-16 without a byte order mark, has CR-only line endings, or starts with a Markdown code fence',
    fix: 'save the file as plain UTF-8 text, with LF or CRLF line endings',
  },
  'import-json': {
    happened: 'a file is not valid JSON',
    fix: 'export the file again, or fix it at the position shown in the message',
  },
  'import-yaml': {
    happened: 'a file is not valid YAML',
    fix: 'fix the file at the position shown in the message',
  },
  'import-yaml-size': {
    happened:
      'a YAML file is nested too deeply, has too many lines or items, or becomes too large when its aliases are expanded',
    fix: 'check that you specified the right file. Ordinary configuration files do not reach these limits',
  },
  'import-duplicate-key': {
    happened: 'a key appears twice in the same mapping, and Plenum used the last value',
    fix: 'remove one of the duplicate keys',
  },
  'import-setting-backend': {
    happened:
      'warning: a `…_SECRET` setting makes Airflow read one of its options from the secrets backend, but the import does not write that option to Vault',
    fix: 'declare a secret that contains the value of the option. Then map the option to that secret under [`airflow.options`](plenum-yaml.md#airflow-options)',
  },
  'import-setting-secret': {
    happened:
      "an Airflow setting contains a secret, or an environment variable such as `FERNET_KEY` contains Airflow's Fernet key. The import does not write this value to Vault",
    fix: 'store the value where only your Airflow deployment can read it, such as in a Kubernetes Secret. Alternatively, use the `…_CMD` variant of the setting, with a command that prints the value',
  },
  'import-hub-changed': {
    happened:
      "`plenum.yaml` or a project's own file was edited during the import. The values were written to Vault, but their declarations were not added to the file",
    fix: 'run the import again to add the declarations. Values that are already in Vault are not written again',
  },
  'import-id': {
    happened: 'an entry was not imported, because its id is not valid in Vault or Airflow',
    fix: 'rename the entry in the source, or skip it with `--except`',
  },
  'import-collision': {
    happened: 'the sources have different values for the same id',
    fix: 'choose which source to use with `--prefer SOURCE`',
  },
  'import-case-twins': {
    happened:
      'some ids differ only in letter case and have different values, but Airflow maps all of them to the same environment variable',
    fix: 'rename all but one of the ids, or skip them with `--except`',
  },
  'import-path-below': {
    happened: "one entry's Vault path would be nested under another entry's path",
    fix: 'use `_` instead of `/` in the id',
  },
  'import-project-name': {
    happened: 'a project name is invalid',
    fix: 'use lower-case letters, digits, `_`, `.` and `-`, and do not end the name with `.` or `-`',
  },
  'import-project-map': {
    happened: 'Plenum cannot read the map file that assigns ids to projects',
    fix: 'use YAML, JSON or CSV, with one id or pattern and its project on each line',
  },
  'import-conn-type': {
    happened:
      "warning: a connection's type contains whitespace, so Airflow finds no hook for it. Plenum imports the type unchanged",
    fix: 'remove the whitespace in the source, or after the import with `plenum set`',
  },
  'import-bad-connection': {
    happened: 'a connection was not imported, because Airflow would not be able to parse it',
    fix: 'percent-encode each part of the URI, or write the connection as JSON',
  },
  'import-sops': {
    happened:
      'a file is encrypted with SOPS, but `sops` is not on PATH or failed to decrypt the file. Nothing was imported. As a warning, this code means that `sops exec-env` and a .env parser read the same line differently, for example because of quotes',
    fix: 'install sops and give it access to a key that can decrypt the file. Run `sops decrypt FILE` to see the error',
  },
  'import-not-a-value': {
    happened:
      'a value was not imported, because it is encrypted or is a placeholder. Plenum recognises encryption by SOPS, dotenvx and Ansible Vault, and placeholders for Argo CD, vals, Bank-Vaults, 1Password, envsubst and templates',
    fix: 'import a decrypted or resolved copy of the file, or store the real value with `plenum add`',
  },
  'import-bad-variable': {
    happened: 'a variable has no name or no value, or its value is not a string',
    fix: 'fix or remove the variable in the source',
  },
  'hub-not-editable': {
    happened:
      'Plenum cannot add declarations to `plenum.yaml` because of the way the file is formatted. The file was not changed',
    fix: 'write the declarations to another file with `--out FILE`, then copy them into `plenum.yaml` manually',
  },
}
