/** Initialising, unsealing and hardening a cluster, and what its status finds. */
export const CLUSTER_KEYS = {
  'cluster-node-unreachable': {
    happened: 'a node does not answer. `init` then changes nothing; `unseal` has served the others',
    mend: 'start it, or see its log and its disk; then run the command again',
  },
  'cluster-node-certificate': {
    happened:
      "a node's certificate has ended, names another host or is not trusted; as a warning, it ends soon or there is none",
    mend: 'run `plenum cluster renew`, or correct the address and `ca_cert` in plenum.yaml',
  },
  'cluster-old-ca': {
    happened: 'a node still serves a certificate of a CA that has been replaced; `status` sent no token',
    mend: "copy each node's folder to its machine, and restart the nodes one at a time, the leader last",
  },
  'cluster-uninitialised': { happened: 'no node has been initialised', mend: 'run `plenum cluster init`' },
  'cluster-initialised': {
    happened: 'the cluster has its keys already; nothing was changed',
    mend: '`plenum cluster unseal` finishes an `init` that was cut short',
  },
  'cluster-keys-present': {
    happened: 'the folder holds shares of an earlier cluster; nothing was changed',
    mend: 'keep them for its backups, and name another folder with `--keys`',
  },
  'cluster-keys-unwritten': {
    happened: 'a share or the root token could not be written; it was printed instead, encrypted for its holder',
    mend: 'save the printed message under the name of the file. There is no other copy',
  },
  'cluster-keys-lost': {
    happened: 'the answer with the keys did not arrive, or the node failed while it made them',
    mend: 'run `init` again; if the cluster is initialised by then, make a new cluster, and promote to it what this one holds, if anything. A node that is half initialised needs an empty data folder',
  },
  'cluster-keys-closed': {
    happened: 'none of the given private keys opens the share or the root token',
    mend: "give the holder's key with `--identity`, and the folder with `--keys`",
  },
  'cluster-sealed': {
    happened: 'a node has too few shares so far, or its automatic seal does not open',
    mend: "let further holders run `plenum cluster unseal`; for an automatic seal, see the node's log",
  },
  'cluster-leader': {
    happened: 'no node leads, or more than one',
    mend: 'start and unseal more than half of the nodes; two lasting leaders are two clusters',
  },
  'cluster-member': {
    happened: 'a node has not joined, does not vote, lags behind or was removed',
    mend: 'see its log, its disk and the way to its `cluster_addr`; `plenum cluster unseal` joins an empty node',
  },
  'cluster-no-recovery-keys': {
    happened: 'the cluster initialised itself, and nobody has shares for a new root token',
    mend: 'run `plenum login --admin`, then `plenum cluster init`',
  },
  'cluster-audit-devices': {
    happened: 'the cluster has no audit device, which `harden` refuses; as a warning, it has only one',
    mend: "declare the same two in every OpenBao node's file, or run `vault audit enable`",
  },
  'cluster-not-hardened': {
    happened: 'a step of `harden` failed; the root token was not ended',
    mend: 'mend what the message names, and run the command again',
  },
  'cluster-sign-in': {
    happened: "a password, a session or a timer's credentials are missing or refused",
    mend: 'run `plenum login --admin`; for a lost password see [cluster-keys.md](cluster-keys.md#the-way-back)',
  },
  'cluster-root-alive': {
    happened: 'a warning: a root token is valid',
    mend: 'run `plenum cluster harden` with it',
  },
  'cluster-root-refused': {
    happened: 'the first root token has ended, or the cluster makes a new one only for an administrator',
    mend: 'see [cluster-keys.md](cluster-keys.md#the-way-back)',
  },
  'cluster-backup': {
    happened: 'a proof has failed; as a warning, backups are missing, old or unproven',
    mend: 'run `plenum backup --prove`',
  },
}
