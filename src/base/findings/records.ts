/** What the embedded server cannot read: policies, bodies of requests, entries in its own store. */
export const RECORDS = {
  'password-policy': {
    happened: 'a password policy cannot be read, or no password can satisfy it. Clients get 400',
    mend: 'correct the policy where the message points: it needs a `length`, and at least one `rule "charset"`',
  },
  'hcl-syntax': {
    happened:
      'a policy or a configuration is neither valid HCL nor valid JSON; Plenum shows this as `policy-syntax` or `server-config`',
    mend: 'correct the text at the line that the message names',
  },
  'policy-syntax': {
    happened: 'a policy cannot be parsed. Clients get 400 `failed to parse policy: …` with the line',
    mend: 'correct that line, and write the policy again',
  },
  'path-pattern': {
    happened: 'the path of a rule in a policy contains `+*`, or is malformed. Clients get 400',
    mend: 'use `+` for one whole part of a path, and `*` only at its end',
  },
  'path-template': {
    happened: 'the braces in a templated path of a policy do not match. Clients get 400',
    mend: 'close each `{{` with `}}`',
  },
  'policy-root-not-alone': {
    happened: 'a token was requested with the policy `root` and other policies',
    mend: 'give it only `root`, or only the other policies',
  },
  'stored-policy': {
    happened: 'a stored policy cannot be read, and requests that depend on it fail',
    mend: 'write the policy again',
  },
  'mount-table': {
    happened:
      'the list of mounts in the store is of another version, or has a mount that this server does not support; the server stays sealed',
    mend: 'use the version of Plenum that wrote the store',
  },
  'json-syntax': {
    happened: 'the body of a request is not JSON. Clients get 400 `error parsing JSON`',
    mend: 'send a JSON object',
  },
  'json-limit': {
    happened:
      'the body of a request is nested too deeply, or has a text that is too long, or too many values. Clients get 400',
    mend: 'split the request into smaller ones',
  },
  'token-record': {
    happened: 'a stored token cannot be read',
    mend: 'restore the store from a backup',
  },
  'token-role-record': {
    happened: 'a stored token role cannot be read',
    mend: 'restore the store from a backup',
  },
  'approle-record': {
    happened: 'a stored role or secret_id cannot be read, and nobody can log in with it',
    mend: 'restore the store from a backup',
  },
  'identity-record': {
    happened: 'the identity that the server keeps for the name of a login cannot be read',
    mend: 'restore the store from a backup',
  },
  'userpass-record': {
    happened: 'a stored user of `userpass` cannot be read, and cannot log in',
    mend: 'restore the store from a backup',
  },
  'kv-storage': {
    happened: 'a stored secret cannot be read',
    mend: 'restore the store from a backup',
  },
  'marked-entry': {
    happened:
      'a secret of KV version 1 or of a cubbyhole cannot be read: the server keeps it in two entries, and one was lost or replaced by an older one',
    mend: 'restore the store from a backup, or write the secret again, or delete it',
  },
}
