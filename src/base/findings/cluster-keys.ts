/** Error codes for initialising, unsealing and hardening a cluster, and for `plenum cluster status`. */
export const CLUSTER_KEYS = {
  'cluster-node-unreachable': {
    happened:
      'a node is not responding. In this case `plenum cluster init` changes nothing, and `plenum cluster unseal` continues with the other nodes',
    fix: 'start the node, or check its log and disk, then run the command again',
  },
  'cluster-node-certificate': {
    happened:
      "a node's certificate has expired, is for a different host, or is not trusted. A certificate that expires soon, or a node without a certificate, causes only a warning",
    fix: 'run `plenum cluster renew`, or fix the address and `ca_cert` in plenum.yaml',
  },
  'cluster-old-ca': {
    happened:
      "the cluster's CA was replaced, but a node still serves a certificate from the old CA. `plenum cluster status` therefore did not authenticate to that node",
    fix: "copy each node's folder to its machine, then restart the nodes one at a time, ending with the leader",
  },
  'cluster-uninitialised': { happened: 'no node has been initialised', fix: 'run `plenum cluster init`' },
  'cluster-initialised': {
    happened: 'the cluster is already initialised. Nothing was changed',
    fix: 'if `plenum cluster init` was interrupted, run `plenum cluster unseal` to finish it',
  },
  'cluster-keys-present': {
    happened: 'the key folder already contains key shares from an earlier cluster. Nothing was changed',
    fix: "choose another folder with `--keys`. Keep the old shares: you need them to restore the earlier cluster's backups",
  },
  'cluster-keys-unwritten': {
    happened:
      "a key share or the root token could not be written to its file. Plenum printed it instead, encrypted with the key holder's public key",
    fix: 'save the encrypted text from the output to the file that could not be written. That text is the only copy',
  },
  'cluster-keys-lost': {
    happened:
      "Plenum did not receive the cluster's keys during initialisation. Either the response was lost, or the node failed while generating the keys",
    fix: 'run `plenum cluster init` again. If the command reports that the cluster is already initialised, the keys are lost: create a new cluster, and copy any entries to it with `plenum promote`. If a node is only partly initialised, give the node an empty data folder',
  },
  'cluster-keys-closed': {
    happened: 'none of the specified private keys can decrypt the key share or root token',
    fix: "pass the holder's private key with `--identity`, and the key folder with `--keys`",
  },
  'key-shares': {
    happened: "the key shares in the holders' files, or on a host, may not be the ones that the server needs",
    fix: 'get the key folder from the last rekey, or run `plenum cluster rekey`. Invite a host again with `--auto-unseal`',
  },
  'cluster-sealed': {
    happened: 'a node is still sealed, because it has not received enough key shares or its auto-unseal failed',
    fix: "ask more key holders to run `plenum cluster unseal`. For auto-unseal, check the node's log",
  },
  'cluster-leader': {
    happened: 'the cluster has no leader, or more than one',
    fix: 'start and unseal a majority of the nodes. If two leaders persist, the nodes have formed two separate clusters',
  },
  'cluster-member': {
    happened: 'a node has not joined the cluster, is not a voter, is lagging behind, or was removed',
    fix: "check the node's log and disk, and make sure that its `cluster_addr` is reachable. To make an empty node join the cluster, run `plenum cluster unseal`",
  },
  'cluster-no-recovery-keys': {
    happened:
      'the cluster initialised itself without recovery keys, so no one has the key shares needed to generate a root token',
    fix: 'run `plenum login --admin`, then `plenum cluster init`',
  },
  'cluster-audit-devices': {
    happened:
      'the cluster has no audit device, and `plenum cluster harden` requires one. A cluster with just one audit device gets a warning',
    fix: "add two audit devices. Either declare both in every OpenBao node's configuration file, or run `vault audit enable`",
  },
  'cluster-not-hardened': {
    happened: 'a step of `plenum cluster harden` failed, so the root token was not revoked',
    fix: 'fix the problem that the message describes, then run the command again',
  },
  'cluster-sign-in': {
    happened:
      "Plenum cannot log in to the cluster. The credentials (a password, a session, or a scheduled job's credentials) are missing or were rejected",
    fix: 'run `plenum login --admin`. If the password is lost, see [servers.md](servers.md#generate-a-new-root-token)',
  },
  'cluster-root-alive': {
    happened: 'warning: a root token is still valid',
    fix: 'run `plenum cluster harden` with that root token',
  },
  'cluster-root-refused': {
    happened:
      'the initial root token is no longer valid, or the cluster allows only a logged-in administrator to generate a new one',
    fix: 'run `plenum login --admin`. If no one can log in, see [servers.md](servers.md#generate-a-new-root-token)',
  },
  'cluster-backup': {
    happened: 'a restore test failed (error), or backups are missing, old or untested (warning)',
    fix: 'run `plenum backup --prove`',
  },
}
