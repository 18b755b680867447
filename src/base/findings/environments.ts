/** Error codes for promoting entries and comparing environments. */
export const ENVIRONMENTS = {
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
      '`plenum promote` skipped some entries. For example, they would overwrite a value in the target environment, or they refer to something that is missing from that environment',
    fix: 'pass `--overwrite`, override the field in the target environment, or provide what the plan reports as missing',
  },
  'promotion-unfinished': {
    happened:
      "some entries could not be written or verified. If Plenum was interrupted while copying an entry's versions, an older version may now be the current value in the target environment",
    fix: 'fix the reported problem, then run the same command again',
  },
}
