/** Error codes for failed requests to any Vault, including the embedded server. */
import { plenum } from './command-line.ts'

export const VAULT = {
  'vault-unreachable': {
    happened: 'Vault cannot be reached, or the connection was lost',
    fix: 'start the server, or fix the address. Plenum uses `VAULT_ADDR` if it is set, and otherwise the address in `plenum.yaml` for the environment selected with `-e`',
    hint: 'check that the server is running, and that a firewall or VPN is not blocking it',
  },
  'vault-timeout': {
    happened: 'Vault did not respond in time',
    hint: 'check the server, or increase VAULT_CLIENT_TIMEOUT',
  },
  'vault-tls': {
    happened: 'the TLS handshake failed, or one side uses HTTPS and the other uses plain HTTP',
    fix: "if the message reports a problem with the host name, the certificate's validity period or the client certificate, fix that problem. Otherwise, specify the server's CA with `ca_cert` in `plenum.yaml` or with `VAULT_CACERT`",
    hint: "check the environment's `address`, `ca_cert`, `client_cert` and `client_key` in plenum.yaml; VAULT_ADDR, VAULT_CACERT and similar variables take precedence",
  },
  'vault-sealed': {
    happened: 'Vault is sealed: it is running, but cannot read its data',
    hint: 'run `vault operator unseal`, or ask the Vault administrator to do so; the embedded server unseals itself on restart',
  },
  'vault-uninitialized': {
    happened: 'Vault has not been initialised, so it has no data yet',
    hint: (): string =>
      `initialise Vault: run ${plenum('up')} for the embedded server, or \`vault operator init\` for any other server`,
  },
  'vault-denied': {
    happened:
      'Vault responded with 403: the token is missing or no longer valid, or its policies do not allow the request',
    hint: (): string =>
      `run ${plenum('whoami')} to see which token is used and which roles it has\nif the token has expired, run ${plenum('login')}, or replace VAULT_TOKEN if it is set`,
  },
  'vault-bad-request': {
    happened:
      'Vault responded with 400: the request was rejected, for example because of an invalid parameter, a mount that already exists, or invalid login credentials',
    fix: "fix the problem described in Vault's error, which is at the end of the message",
  },
  'vault-not-found': {
    happened: 'Vault responded with 404: the mount or path does not exist',
    fix: 'check the mount and path. Run `plenum apply` to create the mount that is declared in `plenum.yaml`',
    hint: (): string => `run ${plenum('apply')} to create the KV version 2 mount that is declared in plenum.yaml`,
  },
  'vault-no-field': {
    happened:
      'a program requested a secret or field that is not available. The secret does not exist or was deleted, or the field is missing or is not a string',
    fix: 'write the secret or field shown in the message, or fix the name in the program',
  },
  'vault-cas-mismatch': {
    happened: 'Plenum did not write the entry, because someone else changed it after Plenum read it',
    fix: 'run the command again to use the latest version of the entry',
  },
  'vault-unsupported': {
    happened: 'Vault responded with 405: the secrets engine does not support the operation',
    fix: 'run `vault secrets list -detailed` to check that the mount is KV version 2',
  },
  'vault-no-namespace': {
    happened: 'the specified namespace does not exist on the server',
    fix: "fix `VAULT_NAMESPACE`, or the environment's `namespace` in `plenum.yaml`",
  },
  'vault-namespace-ignored': {
    happened:
      'a namespace is set, but the community edition of HashiCorp Vault ignores namespaces. If the hub already exists in the root namespace, Plenum only warns',
    fix: "unset `VAULT_NAMESPACE`, and remove the environment's `namespace` from `plenum.yaml`",
  },
  'vault-versions-expire': {
    happened:
      '`delete_version_after` is set on the mount or on an entry, so Vault will delete entries or has already deleted them',
    fix: 'set `delete_version_after` to `0s`, then undelete the latest version of each entry. Undeleting a version also cancels its scheduled deletion',
  },
  'vault-too-large': {
    happened: 'the request or response exceeds a size limit. The message shows the size and the limit',
    fix: 'make the value smaller, or raise the limit',
  },
  'vault-rate-limited': {
    happened: 'Vault responded with 429: it is rate limiting requests, and the retries also failed',
    fix: 'wait, or raise the quota',
  },
  'vault-server': {
    happened:
      'Vault could not serve the request. It returned a 5xx status on every attempt, the cluster had no active node for 30 s, or a node is lagging behind',
    fix: "check the server's log for the cause. In a cluster, a majority of the nodes must be running",
    hint: (): string =>
      `for the embedded server, check server.log in its store's folder, or the terminal where ${plenum('up')} is running; for a cluster, run ${plenum('cluster status')} and check for a full disk`,
  },
  'vault-malformed-answer': {
    happened: 'the server at this address did not return a valid Vault response',
    fix: "fix the address. Plenum uses `VAULT_ADDR` if it is set, and otherwise the environment's address in `plenum.yaml`",
    hint: "check VAULT_ADDR or, if it is unset, the environment's address in plenum.yaml (select the environment with -e)",
  },
  'vault-setting': {
    happened:
      'a Vault client setting is invalid, such as a `VAULT_*` variable, an address, a certificate file or a token file',
    fix: 'fix or unset the setting shown in the message. An address must be an http or https URL, a certificate must be a PEM file, and a token must be a single line',
  },
  'vault-credentials': {
    happened:
      'a program created a `VaultClient` with no credentials, with only one of `roleId` and `secretId`, or with two kinds of credentials',
    fix: 'pass one kind of credentials: `token`, `tokens`, or `roleId` with `secretId`. If the values come from variables, check that the variables are set',
  },
  'vault-path': {
    happened:
      'a path or name cannot be used in a request. It must not be empty, start or end with `/`, contain `//`, or have a `.` or `..` segment',
    fix: 'use names separated by single slashes',
  },
}
