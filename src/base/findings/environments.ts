/** Error codes for promoting entries and comparing environments. */
export const ENVIRONMENTS = {
  'environment-token-unclear': {
    happened:
      'the token in `VAULT_TOKEN` or `~/.vault-token` was not used. The command connects to several Vaults, and Plenum cannot tell which one issued the token',
    fix: "set `VAULT_ADDR` to the token's server, and configure `auth` for the other environments (see [pipelines.md](pipelines.md#tokens-for-multiple-environments))",
  },
  'promotion-held': {
    happened:
      'some entries were not promoted. Either the target environment already has a value that would be overwritten, or it lacks something that the entries refer to',
    fix: 'pass `--overwrite`, override the field in the target environment, or provide what the plan reports as missing',
  },
  'promotion-unfinished': {
    happened:
      'some entries could not be written or verified. If copying an entry was interrupted, the target environment may now have one of its older values',
    fix: 'fix the problem in the message, then run the same command again',
  },
}
