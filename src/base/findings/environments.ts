/** Promoting entries, and comparing environments. */
export const ENVIRONMENTS = {
  'environment-token-unclear': {
    happened:
      'the command works on several Vaults, and `VAULT_TOKEN` or `~/.vault-token` may belong to another one; it was not sent',
    mend: "name the token's server in `VAULT_ADDR`, and give the other environments an `auth` ([environments.md](environments.md#tokens))",
  },
  'promotion-held': {
    happened:
      'some entries were left alone: the target has a value of its own, or lacks something that its declaration needs',
    mend: 'add `--overwrite`, override the field in the target, or provide what the plan names',
  },
  'promotion-unfinished': {
    happened: 'not every entry was written and read back; one that was cut off may have an older version as its newest',
    mend: 'remove the cause that the message names, and run the same command again',
  },
}
