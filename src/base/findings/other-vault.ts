/** What an import says about another Vault. */
export const OTHER_VAULT = {
  'import-no-vault': {
    happened: 'you did not say from which Vault to import',
    mend: 'give its address with `--from-address`, and a token with `--from-token-file`',
  },
  'import-vault-mount': {
    happened: 'there is no KV engine at this mount',
    mend: 'correct `--mount`; `vault secrets list` shows all mounts',
  },
  'import-vault-version': {
    happened: 'the mount has another KV version than `--kv-version` says',
    mend: 'give the version that the message names',
  },
  'import-vault-denied': {
    happened: 'the token may not list or read these secrets',
    mend: 'use a token whose policies allow `list` and `read` there',
  },
  'import-vault-folder': {
    happened: 'a folder could not be listed; Plenum read the rest',
    mend: 'import this folder separately with `--prefix`, or use another token',
  },
  'import-vault-empty': {
    happened: 'there are no secrets below this folder',
    mend: 'correct `--prefix`, or `--mount`',
  },
  'import-vault-gone': {
    happened: 'warning: the secret was deleted while the import ran',
    mend: 'there is nothing to do; if the secret is there again, import again',
  },
  'import-vault-deleted': {
    happened: 'warning: the newest version of the secret is deleted; it was not imported',
    mend: 'if you want it, restore it first with `vault kv undelete`',
  },
  'import-vault-shape': {
    happened: 'the answer for a secret does not come from a Vault, or is too large to read',
    mend: 'check that the address is that of a Vault, and that no proxy answers in its place; split a secret that is too large',
  },
  'import-vault-path': {
    happened: 'the secret has a path that Plenum cannot request; it was not imported',
    mend: 'rename the secret in that Vault',
  },
  'import-vault-form': {
    happened: 'Airflow could not read this secret; it was not imported',
    mend: 'give it the fields of a connection, or for a variable the single field `value`',
  },
}
