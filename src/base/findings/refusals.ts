/** Error codes for requests that the embedded server rejects, with the HTTP status of each. */
export const REFUSALS = {
  'invalid-request': {
    status: 400,
    happened: 'the request is invalid. The message shows which part is wrong',
    fix: 'fix the request. For `unseal failed, invalid key`, use the unseal key that belongs to this store',
  },
  'invalid-credentials': {
    status: 400,
    happened: 'the username, password, `role_id` or `secret_id` in a login request is invalid',
    fix: 'log in with valid credentials. Five failed attempts lock the user or role for 15 minutes',
  },
  'permission-denied': {
    status: 403,
    happened: 'the token is invalid, or its policies do not allow the request',
    fix: 'use a valid token whose policies allow the request',
  },
  'unsupported-path': {
    status: 404,
    happened: 'the server does not support the requested path',
    fix: 'use one of the paths in [server-api.md](../contributing/server-api.md)',
  },
  'unsupported-operation': {
    status: 405,
    happened: 'the path does not support this HTTP method',
    fix: "use the method that Vault's API documentation gives for the path",
  },
  'too-large': {
    status: 413,
    happened: "the request body exceeds the server's size limit",
    fix: 'send less data in each request',
  },
  'too-many-requests': {
    status: 429,
    happened: 'too many snapshots are being saved at once',
    fix: 'try again when one finishes',
  },
  sealed: {
    status: 503,
    happened: 'the server is sealed, so it cannot read its data',
    fix: 'unseal the server',
  },
}
