/** What the embedded server refuses, with the status that its clients get. */
export const REFUSALS = {
  'invalid-request': {
    status: 400,
    happened: 'the server cannot do what the request asks; the message names the wrong part',
    mend: 'correct that part; for `unseal failed, invalid key` use the unseal key of this store',
  },
  'invalid-credentials': {
    status: 400,
    happened: 'the name, password, `role_id` or `secret_id` of a login is not valid',
    mend: 'log in with other credentials; after five failures the name is locked for 15 minutes',
  },
  'permission-denied': {
    status: 403,
    happened: 'the token is not valid, or its policies do not allow this',
    mend: 'use a valid token whose policies allow the request',
  },
  'unsupported-path': {
    status: 404,
    happened: 'the server has no such path',
    mend: 'use one of the paths in [server-api.md](server-api.md)',
  },
  'unsupported-operation': {
    status: 405,
    happened: 'the path does not support this method',
    mend: 'use a method that [server-api.md](server-api.md) lists for the path',
  },
  'too-large': {
    status: 413,
    happened: 'the body of the request is larger than the server accepts',
    mend: 'send less in one request',
  },
  'too-many-requests': {
    status: 429,
    happened: 'there were more requests than a rate-limit quota allows',
    mend: 'wait, or raise the quota',
  },
  sealed: {
    status: 503,
    happened: 'the server is sealed, and cannot read its data',
    mend: 'unseal it',
  },
}
