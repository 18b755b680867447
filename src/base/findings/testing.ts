/** Error codes for incorrect use of `plenum/testing`, the Vault server for tests. */
export const TESTING = {
  'testing-hub': {
    happened:
      'the test server (`plenum/testing`) cannot find or read the `plenum.yaml` that the test specified, or cannot set up the hub',
    fix: "fix each problem listed in the message. A path is relative to the test process's working directory, and a URL built from `import.meta.url` is relative to the test file",
  },
  'testing-secrets': {
    happened: 'a secret passed to the test server has an invalid id or path, or was passed twice',
    fix: 'fix the secret shown in the message. A path must consist of names separated by `/`, a connection must have a type, and each secret must appear only once',
  },
  'testing-role': {
    happened:
      'a test requested a role that does not exist on the test server. A server that is started without `hub` or `secrets` has no roles',
    fix: 'use one of the roles listed in the message, or start the server with `hub` or `secrets`',
  },
  'testing-clock': {
    happened: "a test moved the test server's clock by an invalid duration, or set it to an invalid time",
    fix: "to move the clock, pass a number of milliseconds or a duration such as `'90s'`, `'1h30m'` or `'7d'`. To set the clock, pass a `Date`",
  },
  'testing-failure': {
    happened:
      'a test called `failNext` with invalid options: for example, the status is below 400, or no kind of failure is specified',
    fix: 'set `status` (400 to 599), `breaks` or `delayMs`. `times` must be at least 1',
  },
  'testing-call': {
    happened: '`plenum server test` received a line that is not a supported call, or received a call before `start`',
    fix: 'send one of the [supported calls](library.md#other-languages) as a single line of JSON',
  },
  'testing-audit': {
    happened:
      'a test requested audit entries, but the test server does not record them or has exceeded its limit on recorded entries',
    fix: 'start the server without `audit: false`, and call `clearAuditEntries` periodically',
  },
}
