/** Why the embedded server does not start, cannot open its store, or cannot use its keys. */
export const STORE = {
  'listen-port-taken': {
    happened: 'another process already uses the port',
    hint: 'see who has it with `ss -ltnp`; `--port 8201` uses another, `--port 0` any that is free',
  },
  'listen-refused': {
    happened: 'the operating system does not let the server listen on this address',
    mend: 'choose another address, or a port from 1024 on',
    hint: "ports below 1024 are often root's alone; `--port 8200` is the usual one",
  },
  'listen-tls': {
    happened: 'the certificate of the server, or its key, cannot be used; the server does not start',
    mend: 'give both as PEM files that belong together; the key must not have a passphrase',
  },
  'store-missing': {
    happened: 'the folder for which you want a root token has no store, or its store was never initialised',
    mend: 'name the folder of the store with `--data`, the configuration of its server with `--config`, or its hub with `--hub`',
  },
  'store-vanished': {
    happened:
      'this machine had an embedded store for the environment, and it is gone. An error if `store` names it and it had values that no file has, else a warning',
    mend: '[restore a backup](backup.md#a-hub-that-runs-with-plenum-up), or accept the loss with `plenum init --new-store`',
  },
  'store-elsewhere': {
    happened: '`store` in `plenum.yaml` or `XDG_DATA_HOME` has changed, and the data is still in the old place',
    mend: 'undo the change or [move the files](store.md#change-or-remove-the-key); `plenum init --new-store` starts empty',
  },
  'store-untrusted': {
    happened: '`store` in `plenum.yaml` names a store that another folder created; it was not opened',
    mend: 'if both are the same hub, [share it](store.md#clones-worktrees-and-moved-folders) with `plenum init`; else choose another name',
  },
  'store-unmoved': {
    happened: 'warning: `plenum.yaml` has `store`, but the data is still in `.plenum`, and is used there',
    mend: 'stop the server, and move the data with `plenum init`',
  },
  'store-foreign': {
    happened: 'the folder contains other files than a store; Plenum does not touch them',
    mend: 'choose an empty or a new folder',
  },
  'store-version': {
    happened: 'the store was written by a later version of Plenum',
    mend: 'use that version of Plenum, or a later one',
  },
  'store-locked': {
    happened: 'another process has opened the store',
    mend: 'stop that server, or choose another folder',
  },
  'store-corrupt': {
    happened: 'the store is damaged; the server does not start, and the message names the damaged file',
    mend: 'restore the folder from a backup; if you have none, [reliability.md](reliability.md#a-damaged-store) says what to do',
  },
  'store-unreadable': {
    happened: 'the operating system does not let the server read or write its store',
    mend: 'check that the folder exists, that it belongs to the user that the server runs as, and that the disk works',
  },
  'store-full': {
    happened: 'the disk is full; nothing was written',
    mend: 'free some space, and run it again',
  },
  'store-replaced': {
    happened: 'the store was replaced by a snapshot, or closed, while a request was under way',
    mend: 'unseal the server and try again',
  },
  'snapshot-damaged': {
    happened:
      'the snapshot is incomplete or was altered, or the file is not a snapshot. Clients get 400; nothing was changed',
    mend: 'use another copy; [snapshots.md](snapshots.md#check) says how to check one',
  },
  'snapshot-foreign': {
    happened: 'the file is a snapshot of a Vault or OpenBao cluster, or of a store without a seal; nothing was changed',
    mend: 'use `plenum import vault` to copy the secrets of a cluster',
  },
  'snapshot-version': {
    happened: 'the snapshot was written by a later version of Plenum; nothing was changed',
    mend: 'restore it with that version, or a later one',
  },
  'snapshot-too-large': {
    happened: 'the store is larger than the 8 GiB that a snapshot can hold',
    mend: 'stop the server and copy its folder',
  },
  'snapshot-other-seal': {
    happened: 'the snapshot belongs to other unseal keys, or somebody without the keys has altered it',
    mend: 'restore it with `snapshot-force`, and unseal with the keys that were valid when it was taken',
  },
  'storage-closed': {
    happened: 'the store was used after it was closed, which is a bug in Plenum',
    mend: 'report it, with the output of `--debug`',
  },
  'storage-key': {
    happened: 'a path is too long for the store, or has a form that the store cannot hold. Clients get 400',
    mend: 'choose a shorter path',
  },
  'key-file-missing': {
    happened: 'the unseal key of this store is not in the configuration folder; without it nobody can open the store',
    mend: 'for `backup restore`, pass your copy with `--seal`. If `.plenum` was copied from another machine, copy the key from there too; or remove `.plenum` to start again without its secrets',
    hint: 'was `.plenum` copied from elsewhere? copy the key from there, or remove `.plenum` to start again without its secrets',
  },
  'key-file-wrong-store': {
    happened: 'the key file belongs to another store',
    mend: 'name the right file, or move this one away',
  },
  'key-file-unsafe': {
    happened: 'other users can read the key file, or it belongs to somebody else',
    mend: 'make yourself its owner with `chown`, and its only reader with `chmod 600`',
  },
  'key-file-corrupt': {
    happened: 'the key file is damaged',
    hint: 'bring the key back from a backup: without it nobody can open the store',
  },
  'key-file-unreadable': {
    happened: 'the key file cannot be read',
    hint: 'see who owns it and what its permissions allow',
  },
  'key-file-unwritable': {
    happened: 'the key file cannot be written',
    hint: 'see who owns that folder; with XDG_CONFIG_HOME another one holds the keys',
  },
  'unseal-shares': {
    happened:
      'there are too few unseal shares, or some are not valid or do not open this store; or the key file is older than the last rekey',
    mend: 'give the shares of the last rekey, one on each line',
  },
  'seal-version': {
    happened: 'the seal of this store was written by a later version of Plenum',
    mend: 'use that version of Plenum, or a later one',
  },
  'seal-corrupt': {
    happened: 'the part of the store that is needed to unseal it is damaged or missing',
    mend: 'restore the store from a backup',
  },
  'barrier-sealed': {
    happened: 'the server is sealed, and has no keys to read its data',
    mend: 'unseal it first',
  },
  'barrier-wrong-key': {
    happened: 'this key does not open the store: it belongs to another store, or the store was altered',
    mend: 'use the key of this store; if it is the right one, restore the store from a backup',
  },
  'barrier-version': {
    happened: 'the encryption keys in the store were written by a later version of Plenum',
    mend: 'use that version of Plenum, or a later one',
  },
  'barrier-corrupt': {
    happened: 'an entry in the store was altered, moved or damaged, and the server does not return it',
    mend: 'restore the store from a backup',
  },
  'barrier-exhausted': {
    happened:
      'the encryption key has been used as often as is safe, and the server could not store a new one. It can read, but not write',
    mend: 'check that the disk has free space, then restart the server',
  },
  'audit-write': {
    happened: 'an audit device cannot be opened or written to',
    hint: 'the server refuses what it cannot audit: check that the folder exists, is yours and has free space',
  },
}
