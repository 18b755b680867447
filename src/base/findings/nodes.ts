/** Error codes for a cluster's configuration files, local nodes and certificates. */
export const NODES = {
  'cluster-unworkable': {
    happened:
      'the options would produce a broken cluster, or they conflict with the existing configuration in the cluster folder. Nothing was written',
    fix: 'check the options against [servers.md](servers.md#cluster-configuration). To use a different seal or server type, use a new folder',
  },
  'cluster-config-broken': {
    happened:
      'the configuration would prevent a node from starting or becoming the leader, or would make credentials expire too early',
    fix: 'fix the line shown in the message (see [the rules](servers.md#validate-the-configuration))',
  },
  'cluster-config-unsafe': {
    happened:
      'the configuration works, but is not safe for production because it exposes something or omits a safeguard',
    fix: 'fix the line shown in the message',
  },
  'cluster-certificate-not-served': {
    happened:
      "a node is serving a different certificate than the one in the node's folder, or the `--deploy` command failed",
    fix: 'copy `node.pem` to the node, then run `plenum cluster renew` again',
  },
  'cluster-not-configured': {
    happened: 'no `cluster.json` was found in the cluster folder',
    fix: 'select the cluster with `-e` or `--dir`, or create its configuration with `plenum cluster config`',
  },
  'cluster-description-unreadable': {
    happened: '`cluster.json` is damaged, or was written by a newer version of Plenum',
    fix: 'restore the file from version control, or upgrade Plenum',
  },
  'cluster-key-file-missing': {
    happened:
      'a key file is missing from the cluster folder, for example in a fresh clone. Plenum does not generate a replacement automatically',
    fix: 'restore your copy of the key, or run the command on the machine where the cluster was configured. To replace a lost `ca.key`, run `plenum cluster config --new-ca`',
  },
  'cluster-certificate-unusable': {
    happened:
      "a node's certificate has expired or expires soon, is missing a required name, or does not match its key or CA",
    fix: 'pass a new certificate to `plenum cluster config --tls-from`',
  },
  'cluster-no-openbao': {
    happened: 'OpenBao is not installed',
    fix: 'add `bao` to PATH, or set `PLENUM_OPENBAO` to its path',
  },
  'cluster-no-vault': {
    happened: 'HashiCorp Vault is not installed',
    fix: 'add `vault` to PATH, or set `PLENUM_VAULT` to its path',
  },
  'cluster-not-local': {
    happened: '`plenum cluster up` and `plenum cluster down` only manage nodes that listen on a loopback address',
    fix: 'run the nodes with systemd or Compose. For a local test cluster, use a separate environment in `plenum.yaml`',
  },
  'cluster-node-not-started': {
    happened: 'a node exited during startup, for example because its port is in use. The other nodes are running',
    fix: "fix the problem in the node's log, then run the command again",
  },
}
