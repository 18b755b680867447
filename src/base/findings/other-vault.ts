/** Error codes for importing from another Vault or secrets backend. */
export const OTHER_VAULT = {
  'import-backend-unasked': {
    happened: "Airflow's secrets backend could not be asked, or Airflow has none to import from",
    fix: 'say where Airflow runs with `--airflow`, `--compose` or `--kubectl`. That Airflow must still have its old backend',
  },
  'import-backend-failed': {
    happened: 'a lookup in the secrets backend was denied or failed, so the secret may exist',
    fix: "check Airflow's access to the secret, and the secret's format. Or skip it with `--except`",
  },
  'import-backend-missing': {
    happened: 'the secrets backend does not have the id, or its settings exclude the id',
    fix: 'check the id. Airflow may get the value from its environment or database instead',
  },
  'import-backend-unseen': {
    happened: 'the secrets backend may have ids that were not looked up',
    fix: "compare with the backend's own list, and pass the other ids to `plenum import backend`",
  },
  'import-no-vault': {
    happened: 'no source Vault was specified for the import',
    fix: "pass the source Vault's address with `--from-address`, and a token with `--from-token-file`",
  },
  'import-vault-mount': {
    happened: 'no KV secrets engine was found at the specified mount',
    fix: 'check `--mount`. Run `vault secrets list` to see all mounts',
  },
  'import-vault-version': {
    happened: "the mount's KV version does not match `--kv-version`",
    fix: 'set `--kv-version` to the version shown in the message',
  },
  'import-vault-denied': {
    happened: 'the token is not allowed to list or read the secrets in the source Vault',
    fix: 'use a token whose policies allow `list` and `read` on the source path',
  },
  'import-vault-folder': {
    happened: 'a folder in the source Vault could not be listed. Plenum read the other folders',
    fix: 'import this folder separately with `--prefix`, or use another token',
  },
  'import-vault-empty': {
    happened: 'no secrets were found under the specified folder',
    fix: 'check `--prefix` and `--mount`',
  },
  'import-vault-gone': {
    happened: 'warning: a secret was deleted from the source Vault during the import',
    fix: 'no action is needed. If the secret is restored later, run the import again',
  },
  'import-vault-deleted': {
    happened: 'warning: a secret was not imported, because its latest version is deleted',
    fix: 'to import the secret, first restore it with `vault kv undelete`',
  },
  'import-vault-shape': {
    happened: 'the response for a secret is not a valid Vault response, or is too large to read',
    fix: 'check that the response comes from Vault rather than from a proxy. If the secret is too large, split it',
  },
  'import-vault-path': {
    happened: 'a secret was not imported, because its path cannot be used in a request',
    fix: 'rename the secret in the source Vault',
  },
  'import-vault-form': {
    happened: 'a secret was not imported, because it is not in a format that Airflow can read',
    fix: 'store the secret with connection fields, or with a single `value` field for a variable',
  },
}
