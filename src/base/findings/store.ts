/** Error codes for the embedded server's startup, storage and keys. */
import { plenum } from './command-line.ts'

export const STORE = {
  'listen-port-taken': {
    happened: 'the port is already in use by another process',
    hint: 'find the process with `ss -ltnp`, or choose another port, such as `--port 8201` (`--port 0` picks a free port)',
  },
  'listen-refused': {
    happened: 'the operating system does not allow the server to listen on this address',
    fix: 'choose another address, or use port 1024 or higher',
    hint: 'ports below 1024 often require root; try the default, `--port 8200`',
  },
  'listen-tls': {
    happened: 'the web UI cannot start, because its TLS certificate or private key is unusable',
    fix: 'provide a matching certificate and key as PEM files. The key must not have a passphrase',
  },
  'store-missing': {
    happened:
      'a root token cannot be generated, because the folder contains no store or the store was never initialised',
    fix: "specify the store's folder with `--data`, the server's configuration file with `--config`, or the hub with `--hub`",
  },
  'service-not-running': {
    happened: 'the OpenBao service for this environment is not running, so Airflow cannot read secrets',
    fix: 'run `plenum up`, or choose another environment with `-e`',
  },
  'service-unavailable': {
    happened: 'the OpenBao service needs a local Docker engine, Compose and the OpenBao image, and one is unavailable',
    fix: 'start Docker and check that `docker ps` works. Without access to Docker Hub, load the image with `docker load`',
  },
  'service-failed': {
    happened: "the OpenBao service's container did not start, unseal or stop",
    hint: (): string =>
      `fix the reported cause, then run ${plenum('up')}; \`docker compose logs openbao\` may show more`,
  },
  'store-vanished': {
    happened:
      'the store for this environment is missing from this machine. For the OpenBao service, missing data or a missing key is always an error. For the embedded server, it is an error if `plenum.yaml` declares entries whose values existed only in the missing data',
    fix: '[restore a backup](../operate/backup.md#restore-a-laptop), or accept the loss with `plenum init --new-store`',
  },
  'store-elsewhere': {
    happened:
      '`XDG_DATA_HOME` or the `store` setting in `plenum.yaml` has changed, or a new clone has replaced the folder, and the data is still in the old location',
    fix: 'set `XDG_DATA_HOME` or `store` back to its previous value, or [point the folder to its store](cli.md#rename-or-reconnect-a-store). To start with an empty store, run `plenum init --new-store`',
  },
  'store-untrusted': {
    happened:
      'Plenum did not open an embedded store or the store of the OpenBao service, because that store was created for a `plenum.yaml` in another folder',
    fix: 'if both folders contain the same hub, run `plenum up` to [share the store](cli.md#clones-worktrees-and-moved-folders). Otherwise, choose another store name or delete `.plenum/store`, or run `plenum init --new-store` for the service',
  },
  'store-unmoved': {
    happened:
      'the embedded stores must leave `.plenum` before a server starts, but one is in use, or the destination exists',
    fix: 'stop the servers of all embedded environments (`vault/server.lock` names the process), or set `store` in `plenum.yaml` to an unused name',
  },
  'store-foreign': {
    happened: 'the data folder contains files that do not belong to a store. Plenum did not change them',
    fix: 'choose an empty or new folder',
  },
  'store-version': {
    happened: 'the store was written by a newer version of Plenum',
    fix: 'upgrade Plenum to the version that wrote the store, or later',
  },
  'store-locked': {
    happened: 'the store is in use by another process',
    fix: 'stop the other server, or choose another folder',
  },
  'store-corrupt': {
    happened: 'the server cannot start, because the store is damaged. The message shows which file is affected',
    fix: 'restore the folder from a backup. If you have no backup, see [reliability.md](../contributing/reliability.md#a-damaged-store)',
  },
  'store-unreadable': {
    happened: 'the server cannot read or write its store because of an operating system error',
    fix: "check that the store's folder exists and belongs to the server's user. Also check the disk for errors",
  },
  'store-full': {
    happened: 'the disk is full, so nothing was written',
    fix: 'free up disk space, then try again',
  },
  'store-replaced': {
    happened: 'the store was closed or replaced by a snapshot while a request was in progress',
    fix: 'unseal the server and try again',
  },
  'snapshot-damaged': {
    happened:
      'the snapshot is incomplete or was modified, or the file is not a snapshot. The server responds with 400 and changes nothing',
    fix: 'use another copy of the snapshot. To verify a copy, see [backups.md](backups.md#check-a-snapshot)',
  },
  'snapshot-foreign': {
    happened:
      'the embedded server cannot restore this kind of snapshot. It comes from a Vault or OpenBao cluster, or from a store without a seal. Nothing was changed',
    fix: 'to copy secrets from a cluster, use `plenum import vault`',
  },
  'snapshot-version': {
    happened: 'the snapshot was written by a newer version of Plenum. Nothing was changed',
    fix: 'upgrade Plenum to the version that wrote the snapshot, or later',
  },
  'snapshot-too-large': {
    happened: 'the store exceeds the snapshot size limit of 8 GiB',
    fix: 'stop the server and copy its data folder instead',
  },
  'snapshot-other-seal': {
    happened: 'the snapshot was taken with different unseal keys, or was modified by someone without the keys',
    fix: 'restore the snapshot with `snapshot-force`, then unseal with the keys that were valid when it was taken',
  },
  'storage-closed': {
    happened: 'the store was used after it was closed, which is a bug in Plenum',
    fix: 'report the bug and include the output of `--debug`',
  },
  'storage-key': {
    happened: 'a path is too long or has a format that the store does not support. The server responds with 400',
    fix: 'choose a shorter path',
  },
  'key-file-missing': {
    happened:
      "the store's unseal key is missing from the configuration folder, and the store cannot be opened without it",
    fix: 'put the key back, or [restore a backup](../operate/backup.md#restore-a-laptop). For a backup that lacks its key, pass your copy with `--seal`. To start over, delete the store, and run `plenum init --new-store`',
    hint: (): string =>
      `put the key back, or run ${plenum('backup restore --from LOCATION --identity KEY_FILE --overwrite')}`,
  },
  'key-file-wrong-store': {
    happened: 'the key file belongs to another store',
    fix: "specify this store's key file, or move the wrong file out of the way",
  },
  'key-file-unsafe': {
    happened: 'the key file is readable by other users, or is owned by another user',
    fix: 'take ownership of the file with `chown`, and restrict access with `chmod 600`',
  },
  'key-file-corrupt': {
    happened: 'the key file is damaged',
    hint: 'restore the key file from a backup; the store cannot be opened without it',
  },
  'key-file-unreadable': {
    happened: 'the key file cannot be read',
    hint: "check the key file's owner and permissions",
  },
  'key-file-unwritable': {
    happened: 'the key file cannot be written',
    hint: "check the owner of the key file's folder, or set XDG_CONFIG_HOME to store keys in another folder",
  },
  'unseal-shares': {
    happened:
      'the unseal key shares were rejected. They may be too few, invalid, from another store, or from a key file that predates the last rekey',
    fix: 'provide the shares from the most recent rekey, one per line',
  },
  'seal-version': {
    happened: "the store's seal was written by a newer version of Plenum",
    fix: 'upgrade Plenum to the version that wrote the seal, or later',
  },
  'seal-corrupt': {
    happened: 'the data that is needed to unseal the store is damaged or missing',
    fix: 'restore the store from a backup',
  },
  'barrier-sealed': {
    happened: 'the server is sealed, so it cannot decrypt its data',
    fix: 'unseal the server first',
  },
  'barrier-wrong-key': {
    happened: 'the key cannot unseal the store, because it belongs to a different store or the store was modified',
    fix: 'use the key that belongs to this store. If the key is correct, restore the store from a backup',
  },
  'barrier-version': {
    happened: "the store's encryption keys were written by a newer version of Plenum",
    fix: 'upgrade Plenum to the version that wrote the keys, or later',
  },
  'barrier-corrupt': {
    happened: 'a record in the store was modified, moved or damaged, so the server does not return it',
    fix: 'restore the store from a backup',
  },
  'barrier-exhausted': {
    happened:
      'the encryption key has reached its safe usage limit, and the server could not store a new key. Reads still work, but writes fail',
    fix: 'check that the disk has free space, then restart the server',
  },
  'audit-write': {
    happened: 'an audit device cannot be opened or written to',
    hint: 'check that the audit log folder exists, is owned by you and has free space; the server rejects requests that it cannot audit',
  },
}
