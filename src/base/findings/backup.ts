/** Error codes for backups, and for the keys that encrypt backups and unseal shares. */
import { plenum } from './command-line.ts'

export const BACKUP = {
  'recipient-unusable': {
    happened: "a recipient's public key is invalid or cannot be used for encryption. Nothing was changed",
    hint: 'pass a public age key (age1…), a file of age keys, or a file written by `gpg --export`',
  },
  'recipient-needs-openpgp': {
    happened: 'a PGP key was specified, but Plenum was installed without the optional dependency that PGP requires',
    hint: 'run `npm install openpgp@6` where Plenum is installed, or use age keys',
  },
  'identity-unusable': {
    happened:
      'a private key file cannot be read or unlocked, or the encrypted file was not encrypted for any of the given keys',
    hint: (): string =>
      `pass --identity with a recipient's private key file, as written by ${plenum('backup --new-key')}, \`age-keygen\` or \`gpg --export-secret-keys\``,
  },
  'encrypted-damaged': {
    happened: 'an encrypted file failed its integrity check',
    hint: 'use another copy of the file',
  },
  'backup-format': {
    happened:
      "a backup's metadata, or the backup history stored in Vault, is damaged or was written by a newer version of Plenum",
    hint: 'use the version of Plenum that wrote the backup, or use another copy',
  },
  'backup-place': {
    happened: 'the backup folder or bucket cannot be reached, read or written',
    hint: 'check the address, free space and permissions; for S3, set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION',
  },
  'backup-not-removed': {
    happened: 'the new backup was stored, but an old backup could not be deleted',
    hint: 'allow deletes in the backup location, or pass --keep 0 and expire old backups with a bucket lifecycle rule',
  },
  'backup-unknown': {
    happened:
      'the backup location has no matching backup for this hub and environment. Also reported if you take a backup before Vault has anything to back up',
    hint: (): string =>
      `run ${plenum('backup list --from LOCATION')} to see the available backups, and use -e to select the environment`,
  },
  'backup-ambiguous': {
    happened:
      'the backup location contains backups of several stores or clusters, and Plenum cannot tell which one to use. Nothing was changed',
    hint: (): string =>
      `specify the backup by name; ${plenum('backup list')} shows which store or cluster each backup belongs to`,
  },
  'backup-gone': {
    happened: 'warning: the latest backup is recorded in Vault, but is missing from its folder or bucket',
    fix: 'find out what deleted the backup. If the bucket is versioned, you [may be able to recover it](backups.md#deleted-backups)',
  },
  'backup-damaged': {
    happened: 'a snapshot or its encrypted file is missing, truncated or modified. Nothing was restored',
    hint: (): string => `run ${plenum('backup list')} and choose an intact backup, or use another copy`,
  },
  'backup-no-raft': {
    happened: "Vault's storage is not raft, so Plenum cannot take a snapshot of it",
    fix: "back up that storage with its own tools, or copy the hub's entries to another Vault with `plenum promote --exact`",
  },
  'backup-misdated': {
    happened:
      "warning: a backup's timestamp is in the future or does not match the order of the backups, so a system clock was wrong",
    hint: (): string =>
      `check this machine's clock; run ${plenum('backup list')} to see the order, and select a backup by name if needed`,
  },
  'restore-unfinished': {
    happened:
      'a restore stopped before it finished. Any access that was revoked after the backup was taken may now work again',
    hint: (): string =>
      `run the same ${plenum('backup restore')} command again. Pass --leave-open only if you accept that revoked users and credentials may regain access`,
  },
  'restore-active-engines': {
    happened:
      'warning: the backup contains secrets engines that act on other systems. They start making changes as soon as the backup is restored',
    fix: "notify the engines' owners before you restore (see [other teams' engines](backups.md#effects-on-other-secrets-engines))",
  },
  'revocation-log-gap': {
    happened: 'warning: a copy of the revocation log is missing, damaged or possibly incomplete',
    hint: 'after a restore, search the audit log for anything that was revoked or removed since the backup, and revoke or remove it again',
  },
  'revocation-unlogged': {
    happened:
      'warning: the change was made in Vault, but is not yet in the revocation log that is stored with the backups. If you lost Vault now and restored a backup, the change would be undone',
    hint: (): string => `run ${plenum('backup')} to copy the revocation log to the backup location`,
  },
  'backup-foreign': {
    happened: 'the backup belongs to a different cluster, server type or seal. Nothing was restored',
    hint: 'check -e and the backup name; a new cluster must use the same seal and seal key as the old cluster',
  },
  'backup-locked': {
    happened:
      'the backup cannot be unsealed. The seal key, seal settings or key shares are missing or wrong, or there are too few shares',
    hint: "pass --identity (a holder's private key), --shares (the key shares from the time of the backup), --dir (the cluster's folder), or --seal (the server's key file, or a file with its seal block)",
  },
  'backup-no-program': {
    happened: 'opening a cluster snapshot requires `vault` or `bao` on this machine, and Plenum does not download them',
    hint: 'install an official Vault or OpenBao release and add it to PATH, or set PLENUM_VAULT or PLENUM_OPENBAO to its path',
  },
  'backup-not-isolated': {
    happened:
      'Plenum opens a snapshot in a temporary server, but cannot sandbox that server on this machine. Without a sandbox, the secrets engines in the snapshot could change live systems',
    fix: 'install bubblewrap on Linux, or see [isolation](backups.md#sandbox)',
  },
  'backup-not-opened': {
    happened: 'a server accepted the snapshot, but is not serving the restored data',
    hint: "check the server's log; a snapshot also restores the audit device settings, and cluster nodes need at least one of those devices to work",
  },
  'backup-differs': {
    happened:
      'the restored data does not match what Vault contained at the time of the backup: some secret versions are missing or have different values',
    hint: 'take a new backup with --prove, and do not rely on this one; older backups were not deleted',
  },
  'backup-incomplete': {
    happened: 'warning: the backup is missing entries that plenum.yaml declares',
    hint: (): string =>
      `run ${plenum('backup list')} to find another backup that may contain the entries, or run ${plenum('status')} to see how to add the entries to Vault`,
  },
  'backup-unproven': {
    happened:
      'warning: the backup was stored, but the restore test could not run. One of these is unavailable: the key shares, the seal, the server binary or a sandbox',
    fix: 'provide what the message reports as missing, then run `plenum backup prove --from LOCATION --identity FILE`',
  },
  'backup-unrecorded': {
    happened:
      'warning: the backup was taken but could not be recorded in Vault, so `plenum cluster status` does not show it',
    fix: 'run the backup with the role that `plenum backup setup` creates, or with a token that has [the same permissions](backups.md#backup-permissions)',
  },
  'backup-target-in-use': {
    happened:
      'the target of a full restore is a Vault that is already initialised or running, or that other environments share. Nothing was changed',
    fix: 'restore into empty nodes, or pass `--overwrite`. A shared Vault also needs `--all-environments`. For the embedded server, stop it first with `plenum down`',
  },
  'backup-lacks-entry': {
    happened: 'the entry did not exist, or had been deleted, when the backup was taken',
    hint: 'check the id, or choose another backup by name or with --at',
  },
} as const
