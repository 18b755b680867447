/** Error codes for promoting entries and comparing environments. */
export const ENVIRONMENTS = {
  'environment-mismatch': {
    happened: "the Vault holds another environment's data at this environment's paths, so nothing was read or changed",
    fix: 'choose the right environment with `-e`, or unset `VAULT_ADDR`. To share one Vault, give the new environment a `prefix`. After renaming an environment, run `plenum apply --claim`',
  },
  'environment-moved': {
    happened: 'the environment is known to be in another Vault, or at other paths, so nothing was changed',
    fix: 'unset `VAULT_ADDR`, or correct plenum.yaml. To set the environment up in the new place, run `plenum apply --claim`, which copies no values',
  },
  'folders-taken': {
    happened: "the hub's folders overlap with those of another hub in the same Vault, so no entry was read or changed",
    fix: 'give the environment [a `prefix` of its own](../operate/existing-vault.md#share-vault-between-hubs). After renaming a hub, run `plenum apply --renamed-from OLD --overwrite`',
  },
  'environment-not-applied': {
    happened: 'the hub was never applied to this Vault, so its entries may belong to another Airflow',
    fix: 'check the address, and run `plenum apply` if it is right',
  },
  'lease-held': {
    happened: 'another command is changing the same entries, and did not finish within 15 seconds',
    hint: 'try again when it has finished; if it was killed, the next attempt takes over',
  },
  'lease-lost': {
    happened: 'the command was suspended or cut off from Vault for so long that another one took over',
    hint: 'run the command again',
  },
  'record-damaged': {
    happened: "one of Plenum's own records in Vault is damaged or was written by a newer version of Plenum",
    hint: 'upgrade Plenum, or restore the last version that Plenum wrote with `vault kv rollback`',
  },
  'environment-token-unclear': {
    happened:
      'the token in `VAULT_TOKEN` or `~/.vault-token` was not used. The command connects to several Vaults, and Plenum cannot tell which one issued the token',
    fix: 'set `VAULT_ADDR` to the address of the Vault that issued the token. For each environment that uses another Vault, configure `auth` (see [pipelines.md](pipelines.md#tokens-for-multiple-environments))',
  },
  'promotion-held': {
    happened:
      '`plenum promote` skipped some entries. For example, they would give the target a secret or loopback host of the source, overwrite one of its values, or refer to something that it lacks',
    fix: "enter the target's own values in a terminal, override the field in the target environment, or provide what the plan reports as missing. `--share-secrets` copies the source's values, and `--overwrite` replaces the target's",
  },
  'promotion-unfinished': {
    happened:
      "some entries could not be written or verified. If Plenum was interrupted while copying an entry's versions, an older version may now be the current value in the target environment",
    fix: 'fix the reported problem, then run the same command again',
  },
}
