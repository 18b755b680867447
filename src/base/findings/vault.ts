/** Failed requests to any Vault, including the embedded server. */
export const VAULT = {
  'vault-unreachable': {
    happened: 'Vault cannot be reached, or the connection broke',
    mend: 'start the server, or correct the address: `VAULT_ADDR`, else that of the environment in `plenum.yaml`, which `-e` chooses',
    hint: 'see that the server runs, and that a firewall or VPN lets you reach it',
  },
  'vault-timeout': {
    happened: 'Vault did not answer in time',
    hint: 'check the server, or allow more time with VAULT_CLIENT_TIMEOUT',
  },
  'vault-tls': {
    happened: 'the TLS handshake failed, or only one side speaks TLS',
    mend: 'name the CA of the server with `ca_cert` in `plenum.yaml` or with `VAULT_CACERT`; the message says when the fault is another: a name, a date, a client certificate',
    hint: 'in plenum.yaml, check `address`, `ca_cert`, `client_cert` and `client_key` of the environment; VAULT_ADDR, VAULT_CACERT and similar variables win',
  },
  'vault-sealed': {
    happened: 'Vault is sealed: it is running, but cannot read its data',
    hint: "ask Vault's administrator to unseal it, or run `vault operator unseal` if that is you; the server of `plenum up` unseals itself when it restarts",
  },
  'vault-uninitialized': {
    happened: 'this Vault was never initialised, and has no data yet',
    hint: 'initialise it first: `plenum up` does it for the embedded server, `vault operator init` for a real one',
  },
  'vault-denied': {
    happened: '403: there is no token, it is no longer valid, or its policies do not allow this',
    hint: '`plenum whoami` shows whether your login is valid, where it comes from, and its roles\nif it has expired, run `plenum login`, or replace VAULT_TOKEN if that is set',
  },
  'vault-bad-request': {
    happened:
      '400: Vault refuses the request, for example because a parameter is wrong, a mount already exists, or the credentials of a login are not valid',
    mend: 'correct what the text of Vault names, at the end of the message',
  },
  'vault-not-found': {
    happened: '404: Vault has no such mount or path',
    mend: 'check the mount and the path; `plenum apply` creates the mount that `plenum.yaml` names',
    hint: '`plenum apply` makes the KV version 2 mount that plenum.yaml names',
  },
  'vault-no-field': {
    happened:
      'a program needs a secret that does not exist or is deleted, or a field that the secret does not have as text',
    mend: 'write the secret or the field that the message names, or correct the name in the program',
  },
  'vault-cas-mismatch': {
    happened: 'somebody else has changed the entry in the meantime; it was not overwritten',
    mend: 'run it again: Plenum then reads the new version',
  },
  'vault-unsupported': {
    happened: '405: this secrets engine does not support the operation',
    mend: 'check that the mount is KV version 2, with `vault secrets list -detailed`',
  },
  'vault-no-namespace': {
    happened: 'the server has no namespace of this name',
    mend: 'correct `VAULT_NAMESPACE`, or `namespace` of the environment in `plenum.yaml`',
  },
  'vault-namespace-ignored': {
    happened:
      "a namespace is set, and HashiCorp Vault's community edition ignores it; only a warning for a hub that is already in its root namespace",
    mend: 'unset `VAULT_NAMESPACE`, and remove `namespace` of the environment from `plenum.yaml`',
  },
  'vault-versions-expire': {
    happened: '`delete_version_after` of the mount or of an entry makes Vault delete entries, or has deleted them',
    mend: 'set it to `0s`, then undelete the newest version of each entry, which also clears its date',
  },
  'vault-too-large': {
    happened: 'the request or the answer is larger than a limit allows; the message has the size and the limit',
    mend: 'make the value smaller, or raise the limit',
  },
  'vault-rate-limited': {
    happened: '429: Vault accepts no more requests for now, and retries did not help',
    mend: 'wait, or raise the quota',
  },
  'vault-server': {
    happened:
      'Vault has a problem: it answers with 5xx, also after retries; or its cluster had no active node for 30 s; or a node is behind its cluster',
    mend: 'read the reason in the log of the server; in a cluster, most of the nodes have to run',
    hint: 'the embedded server says why in .plenum/server.log, or in the terminal where `plenum up` runs; for a cluster, run `plenum cluster status`, and see whether a disk is full',
  },
  'vault-malformed-answer': {
    happened: 'the server at this address does not answer like a Vault',
    mend: 'correct the address: `VAULT_ADDR`, else that of the environment in `plenum.yaml`',
    hint: 'the address is VAULT_ADDR, else that of the environment in plenum.yaml (-e chooses it)',
  },
  'vault-setting': {
    happened: 'a setting cannot be used, such as a `VAULT_*` variable, an address, a certificate file or a token file',
    mend: 'correct or unset the setting that the message names: an address is an http or https URL, a certificate is a PEM file, and a token is one line',
  },
  'vault-credentials': {
    happened:
      'a program created a `VaultClient` without credentials, with half of an AppRole, or with two kinds of credentials',
    mend: 'give `roleId` and `secretId`, or `token`, or `tokens`; check that the variables with these values are set',
  },
  'vault-path': {
    happened:
      'a path or name cannot be used in a request, because it is empty, begins or ends with `/`, or contains `//`, `.` or `..`',
    mend: 'write names with single slashes between them',
  },
}
