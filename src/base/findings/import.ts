/** What an import says about any source, and about the objects it found. */
export const IMPORTING = {
  'import-nothing-found': {
    happened: 'the folder has no file from which Plenum can import',
    mend: 'name another folder, or name a source with its files',
  },
  'import-unreadable': {
    happened: 'Plenum cannot read a file or folder that you named',
    mend: 'correct the path, or give yourself the right to read it',
  },
  'import-other-team': {
    happened:
      "teams are apart, and a rule assigns an entry to one project while another project's own file declares its id",
    mend: 'remove that declaration, or change the rule',
  },
  'import-team-opened': {
    happened:
      'warning, also of `sync`: some objects belong to one team in Airflow (`[core] multi_team`), but in Vault the tasks of every team can read them',
    mend: 'confirm with `--open-teams` that this is intended, or leave them out with `--except`',
  },
  'import-too-large': {
    happened: 'a value is larger than 1,000,000 bytes, which Vault would refuse, or a file is larger than 64 MB',
    mend: 'keep it elsewhere, and leave it out with `--except`',
  },
  'import-not-text': {
    happened: 'a file, or a line of it, is not UTF-8 text',
    mend: 'save the file as UTF-8',
  },
  'import-json': {
    happened: 'a file is not valid JSON',
    mend: 'export it again, or correct it at the place that the message names',
  },
  'import-yaml': {
    happened: 'a file is not valid YAML',
    mend: 'correct it at the place that the message names',
  },
  'import-yaml-size': {
    happened: 'a YAML file is nested too deeply, or becomes too large when its aliases are expanded',
    mend: 'check that it is the right file: no file written by people is like this',
  },
  'import-duplicate-key': {
    happened: 'the same key is written twice in one mapping; Plenum took the last one',
    mend: 'remove one of the two',
  },
  'import-setting-backend': {
    happened:
      'warning: a setting (`…_SECRET`) tells Airflow to read one of its own options from the secrets backend, but the import does not write that option to Vault',
    mend: 'name the secret with its value below [`airflow.options`](plenum-yaml.md#airflows-own-options)',
  },
  'import-setting-secret': {
    happened:
      "one of Airflow's own settings holds a secret, or a variable such as `FERNET_KEY` holds Airflow's Fernet key; it is not written to Vault",
    mend: 'keep it where only the deployment can read it; or let the setting `…_CMD` name a command that prints it',
  },
  'import-hub-changed': {
    happened:
      "somebody edited `plenum.yaml`, or a project's own file, while an import ran; the values are in Vault, and their declarations were not written",
    mend: 'run the import again: it adds the declarations, and writes no value twice',
  },
  'import-id': {
    happened: 'this id is not possible in Vault or Airflow; the object was not imported',
    mend: 'rename it in the source, or leave it out with `--except`',
  },
  'import-collision': {
    happened: 'the sources have different values for the same id',
    mend: 'choose the right one with `--prefer SOURCE`',
  },
  'import-case-twins': {
    happened:
      'some ids differ only in upper and lower case and have different values, but Airflow has one environment variable for all of them',
    mend: 'rename all but one, or leave them out with `--except`',
  },
  'import-path-below': {
    happened: 'the path of one id in Vault would lie below that of another id',
    mend: 'use `_` instead of `/` in the id',
  },
  'import-project-name': {
    happened: 'a project has a name that is not possible in a hub',
    mend: 'use lower-case letters, digits, `_`, `.` and `-`, without `.` or `-` at the end',
  },
  'import-project-map': {
    happened: 'Plenum cannot read the map file, which assigns ids to projects',
    mend: 'write an id or a pattern with its project on each line, as YAML, JSON or CSV',
  },
  'import-bad-connection': {
    happened: 'Airflow could not read this connection; it was not imported',
    mend: 'percent-encode its parts, or write it as JSON',
  },
  'import-sops': {
    happened:
      'a file is encrypted with SOPS, and `sops` is not on PATH or could not decrypt it; nothing was imported. As a warning: `sops exec-env` and a decrypted .env file give different values for a line',
    mend: 'install sops, and give it a key of the file; `sops decrypt FILE` shows the reason',
  },
  'import-not-a-value': {
    happened:
      'a value contains ciphertext (SOPS, dotenvx, Ansible Vault) or a reference that another tool resolves (Argo CD, vals, Bank-Vaults, 1Password, envsubst, a template); it was not imported',
    mend: 'import a decrypted or resolved copy of the file, or store the real value with `plenum add`',
  },
  'import-bad-variable': {
    happened: 'a variable has no name or no value, or its value is not text',
    mend: 'correct it, or remove the entry',
  },
  'hub-not-editable': {
    happened: 'Plenum cannot add declarations to `plenum.yaml` because of its layout; the file was not changed',
    mend: 'write the declarations to another file with `--out FILE`, and copy them into `plenum.yaml` by hand',
  },
}
