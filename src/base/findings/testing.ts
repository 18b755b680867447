/** Wrong use of `plenum/testing`, the Vault server for tests. */
export const TESTING = {
  'testing-hub': {
    happened:
      '`plenum/testing`, the Vault server for tests, cannot find or read the `plenum.yaml` that a test gave it, or cannot set up its hub',
    mend: 'correct each place that the message lists; a path is relative to the folder in which the test process runs, a URL made with `import.meta.url` to the file of the test',
  },
  'testing-secrets': {
    happened:
      'a test gives its server a secret with an id or path that is not possible, or gives the same secret twice',
    mend: 'correct the secret that the message names: a path is names joined by `/`, a connection has a type, and each secret is given once',
  },
  'testing-role': {
    happened:
      'a test asks its server for a role that does not exist; without `hub` and `secrets` the server has no roles',
    mend: 'use one of the roles that the message lists, or start the server with `hub` or `secrets`',
  },
  'testing-clock': {
    happened:
      'a test moves the clock of its server by something that is not a duration, or sets it to something that is not a time',
    mend: "move it by `'90s'`, `'1h30m'`, `'7d'` or a number of milliseconds; set it to a `Date`",
  },
  'testing-failure': {
    happened:
      'a test calls `failNext` with options that make no sense, such as a status below 400, or no failure at all',
    mend: 'give a `status` from 400 to 599, or `breaks`, or `delayMs`; `times` is 1 or more',
  },
  'testing-call': {
    happened: '`plenum server test` got a line that is not one of its calls, or a call before `start`',
    mend: 'send one of [the calls](testing.md#other-languages) as a line of JSON',
  },
  'testing-audit': {
    happened: 'a test asks for audit entries, but its server keeps none, or there were too many to keep',
    mend: 'start the server without `audit: false`; call `clearAuditEntries` from time to time',
  },
}
