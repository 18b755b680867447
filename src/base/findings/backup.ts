/** Backups, and the keys that they and unseal shares are encrypted for. */
export const BACKUP = {
  'recipient-unusable': {
    happened: 'nothing can be encrypted for this recipient; nothing was changed',
    hint: 'give a public age key (age1…), a file of such keys, or a file that `gpg --export` wrote',
  },
  'recipient-needs-openpgp': {
    happened: 'Plenum was installed without its optional dependencies, and a PGP key was given',
    hint: 'run `npm install openpgp@6` where Plenum is installed, or use age keys',
  },
  'identity-unusable': {
    happened: 'a file of private keys cannot be read or unlocked, or none of the keys fits',
    hint: 'give --identity the file that `age-keygen` or `gpg --export-secret-keys` wrote for one of the recipients',
  },
  'encrypted-damaged': {
    happened: 'an encrypted file fails its check',
    hint: 'take another copy of the file',
  },
  'backup-format': {
    happened: "a backup's description, or the record of backups in Vault, is damaged or comes from a newer Plenum",
    hint: 'use the Plenum that wrote it, or take another copy',
  },
  'backup-place': {
    happened: 'the folder or bucket of the backups cannot be reached, read or written',
    hint: 'check the address, the room and the rights there; S3 takes AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION',
  },
  'backup-not-removed': {
    happened: 'the new backup is stored, but an old one could not be removed',
    hint: 'allow deletes there; or pass --keep 0, and let a lifecycle rule of the bucket expire old backups',
  },
  'backup-unknown': {
    happened: 'the place has no such backup of this hub and environment, or Vault has nothing to back up yet',
    hint: '`plenum backup list --from PLACE` shows what there is; -e chooses the environment',
  },
  'backup-ambiguous': {
    happened:
      'there are backups of several stores or clusters, and it is not clear which one is meant; nothing was changed',
    hint: 'name the backup; `plenum backup list` shows the store or cluster of each',
  },
  'backup-gone': {
    happened: "a warning: the last backup in Vault's record is no longer in its folder or bucket",
    mend: 'find out what deleted it; a versioned bucket [may still have it](backup.md#deleted-backups)',
  },
  'backup-damaged': {
    happened: 'a snapshot or its encrypted file is missing, cut off or altered; nothing was restored',
    hint: '`plenum backup list` shows which backups are whole: name one of them, or take another copy',
  },
  'backup-misdated': {
    happened:
      "a warning: a backup's time is in the future or contradicts the order of the backups, so a clock was wrong",
    hint: "check this machine's clock; `plenum backup list` shows the order, and a name chooses any backup",
  },
  'restore-unfinished': {
    happened: 'a restore has not yet shut out what was revoked, removed or retired after its backup',
    hint: 'run the same `plenum backup restore` again; --leave-open accepts that these things work again',
  },
  'restore-active-engines': {
    happened: 'a warning: the backup has secrets engines that act on other systems as soon as it is restored',
    mend: "tell the engines' owners first, and see [other teams' engines](backup.md#other-teams-engines)",
  },
  'revocation-log-gap': {
    happened: 'a warning: a copy of the revocation log is missing, damaged or may be incomplete',
    hint: 'after a restore, check the audit log for later revocations and removals, and repeat them',
  },
  'revocation-unlogged': {
    happened: 'a warning: the change is made, but a restore after the loss of Vault would not know of it',
    hint: 'run `plenum backup`, which copies the revocation log to the backups',
  },
  'backup-foreign': {
    happened: 'the backup is of another cluster, kind of server or seal; nothing was restored',
    hint: "check -e and the backup's name; a new cluster needs the seal of the old one, with the same key",
  },
  'backup-locked': {
    happened: 'the backup cannot be opened without its seal or shares, or those given are too few or wrong',
    hint: "give the shares of the backup's time with --shares, the cluster's folder with --dir, or the seal with --seal",
  },
  'backup-no-program': {
    happened:
      'opening a snapshot of a cluster needs `vault` or `bao` on this machine, and Plenum does not download one',
    hint: "install the server's program from its makers, and put it on PATH or its path in PLENUM_VAULT or PLENUM_OPENBAO",
  },
  'backup-not-isolated': {
    happened: 'the snapshot has engines that may change live systems, and the scratch server cannot be isolated here',
    mend: 'install bubblewrap on Linux, or see [isolation](backup.md#isolation)',
  },
  'backup-not-opened': {
    happened: 'a server took the snapshot and does not serve it',
    hint: "its log says why; on real nodes, one of the snapshot's audit devices has to work",
  },
  'backup-differs': {
    happened: 'the restored backup lacks versions that Vault had when it was taken, or has other values for them',
    hint: 'do not rely on it; older backups were kept; take a new one with --prove',
  },
  'backup-incomplete': {
    happened: 'a warning: the backup lacks entries that plenum.yaml declares',
    hint: 'another backup may have them: see `plenum backup list`. `plenum status` says how to add them',
  },
  'backup-unproven': {
    happened:
      'a warning: the backup is stored, but this run lacks the shares, seal, program or isolation for its restore test',
    mend: 'provide what the message names, and run `plenum backup prove`',
  },
  'backup-unrecorded': {
    happened:
      'a warning: the backup was taken, but Vault did not take its record, so `cluster status` does not show it',
    mend: 'run it with the role that `plenum cluster harden` makes, or with [its rights](backup.md#rights)',
  },
  'backup-target-in-use': {
    happened: 'the Vault that everything would be restored into is initialised or running; nothing was changed',
    mend: 'restore into empty nodes, or add `--replace`; stop an embedded server with `plenum down`',
  },
  'backup-lacks-entry': {
    happened: 'the entry did not exist, or was deleted, when this backup was taken',
    hint: 'check the id, or choose another backup by its name or with --at',
  },
} as const
