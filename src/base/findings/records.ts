/** Error codes for policies, request bodies and stored records that the embedded server cannot parse. */
export const RECORDS = {
  'password-policy': {
    happened: 'a password policy is invalid, or no password can satisfy it. The server responds with 400',
    fix: 'fix the policy at the position shown in the message. It needs a `length` and at least one `rule "charset"`',
  },
  'hcl-syntax': {
    happened:
      'a policy or configuration file is not valid HCL or JSON. The error that you see has the code `policy-syntax` for a policy, or `server-config` for a configuration file',
    fix: 'fix the syntax at the line shown in the message',
  },
  'policy-syntax': {
    happened: 'a policy cannot be parsed. The server responds with 400 `failed to parse policy: …` and the line number',
    fix: 'fix the line shown in the message, then write the policy again',
  },
  'path-pattern': {
    happened: 'a path in a policy contains `+*` or is malformed. The server responds with 400',
    fix: 'use `+` only as a whole path segment, and `*` only at the end of the path',
  },
  'path-template': {
    happened: 'a templated path in a policy has unbalanced braces. The server responds with 400',
    fix: 'close each `{{` with `}}`',
  },
  'policy-root-not-alone': {
    happened: 'a token was requested with the `root` policy in combination with other policies',
    fix: 'request either the `root` policy alone, or only the other policies',
  },
  'stored-policy': {
    happened: 'a stored policy cannot be read, so requests that depend on it fail',
    fix: 'write the policy again',
  },
  'mount-table': {
    happened:
      'the stored mount table has an unsupported version or contains an unsupported mount, so the server stays sealed',
    fix: 'use the version of Plenum that wrote the store',
  },
  'json-syntax': {
    happened: 'the request body is not valid JSON. The server responds with 400 `error parsing JSON`',
    fix: 'send a JSON object',
  },
  'json-limit': {
    happened:
      'the request body is nested too deeply, contains a string that is too long, or has too many values. The server responds with 400',
    fix: 'split the request into smaller ones',
  },
  'token-record': {
    happened: 'a stored token cannot be read',
    fix: 'restore the store from a backup',
  },
  'approle-record': {
    happened: 'a stored AppRole role or secret ID cannot be read, so it cannot be used to log in',
    fix: 'restore the store from a backup',
  },
  'identity-record': {
    happened: 'the stored identity for a login name cannot be read',
    fix: 'restore the store from a backup',
  },
  'userpass-record': {
    happened: 'a stored `userpass` user cannot be read, so that user cannot log in',
    fix: 'restore the store from a backup',
  },
  'kv-storage': {
    happened: 'a stored secret cannot be read',
    fix: 'restore the store from a backup',
  },
  'marked-entry': {
    happened:
      'a KV version 1 or cubbyhole secret cannot be read. The server stores each of these secrets as two records. One record is missing or was replaced with an older version',
    fix: 'restore the store from a backup, write the secret again, or delete the secret',
  },
}
