/** Error codes for promoting entries and comparing environments. */
export const ENVIRONMENTS = {
  'environment-token-unclear': {
    happened:
      'the command uses several Vaults, and Plenum cannot tell which one the token in `VAULT_TOKEN` or `~/.vault-token` belongs to, so the token was not sent',
    fix: "set `VAULT_ADDR` to the token's server, and configure `auth` for the other environments (see [environments.md](pipelines.md#tokens-for-multiple-environments))",
  },
  'promotion-held': {
    happened:
      'some entries were not promoted, because the target environment has its own value or is missing something that their declarations need',
    fix: 'pass `--overwrite`, override the field in the target environment, or provide what the plan reports as missing',
  },
  'promotion-unfinished': {
    happened:
      'some entries were not written and verified. If an entry was interrupted midway, its latest version in the target environment may be an old value',
    fix: 'fix the problem in the message, then run the same command again',
  },
}
