/** Defines `plenum backup`. */
import { defineCommand } from '../../../terminal/command.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'
import { BACKUP_OPTIONS, LIST_OPTIONS, PROVE_OPTIONS, RESTORE_OPTIONS } from './options.ts'

const commands = () => import('./backup.ts')

const NAME = { '[name]': "name of the backup (default: this cluster's newest)" } as const

export const BACKUP_COMMAND = defineCommand({
  name: 'backup',
  summary: 'Create, test and restore encrypted backups',
  description:
    "Takes a snapshot of the environment's Vault, encrypts it and stores it. Removes the oldest backups, but never the last verified one. A restore test verifies the first backup and every seventh backup after that. The test restores the backup to a temporary server on this machine, and compares every secret version with Vault.",
  options: BACKUP_OPTIONS,
  examples: [
    'plenum backup --to /var/backups/plenum --new-key ~/backup.key',
    'plenum backup -e prod --to /var/backups/plenum --recipient backup.pub --prove',
    'plenum backup -e prod --to s3://backups/plenum --recipient backup.pub --schedule systemd',
  ],
  run: async (options, screen) => (await commands()).backup(options, screen),
  commands: [
    defineCommand({
      name: 'setup',
      summary: 'Create credentials for unattended backups',
      description:
        "Creates the `backup` role and stores its credentials on this machine. The role can take snapshots of the whole Vault and read every value in the hub's mount. This command needs a token with the `operator` role. On a cluster, `plenum cluster harden` includes this setup.",
      options: DRY_RUN,
      examples: ['plenum backup setup -e prod'],
      run: async (options, screen) => (await commands()).setup(options, screen),
    }),
    defineCommand({
      name: 'list',
      summary: 'List backups and check their integrity',
      description:
        "Lists this environment's backups, newest first, and checks each file against its recorded size and SHA-256. Exits with status 1 if a backup is missing or damaged. Needs no key and no running Vault. If Vault is reachable, the list also shows which backups come from another cluster. A warning appears if the last backup recorded in Vault is missing.",
      options: LIST_OPTIONS,
      examples: ['plenum backup list -e prod --from /var/backups/plenum'],
      run: async (options, screen) => (await commands()).list(options, screen),
    }),
    defineCommand({
      name: 'prove',
      summary: 'Test a backup by restoring it to a temporary server',
      description:
        "Decrypts the backup, restores it to a temporary server on this machine, and compares every version in the hub's mount with the running Vault. The temporary server is then deleted.",
      arguments: NAME,
      options: PROVE_OPTIONS,
      examples: ['plenum backup prove -e prod --from /var/backups/plenum --identity backup.key'],
      run: async (options, screen, { name }) => (await commands()).prove(name, options, screen),
    }),
    defineCommand({
      name: 'restore',
      summary: 'Restore a whole backup, or one entry with its history',
      description:
        'Restores a backup into uninitialised nodes, so do not run `cluster init` first. The nodes must use the same seal as the cluster that was backed up. An embedded store or the OpenBao service needs only the backup and its private key. With --entry, Plenum restores only the lost versions of one entry, and writes them as new versions. A restore brings back whatever was revoked, removed or retired after the backup. Plenum lists those changes and reapplies them once you confirm. For rotated entries, Plenum also tests whether the restored values still work.',
      arguments: NAME,
      options: RESTORE_OPTIONS,
      examples: [
        'plenum backup restore --from /media/backups --identity backup.key',
        'plenum backup restore -e prod --from /var/backups/plenum --identity backup.key',
        'plenum backup restore -e prod --from /var/backups/plenum --identity backup.key --at 7d --entry trading_db',
      ],
      run: async (options, screen, { name }) => (await commands()).restore(name, options, screen),
    }),
  ],
})
