/** Defines `plenum backup`. */
import { defineCommand } from '../../../terminal/command.ts'
import { BACKUP_OPTIONS, LIST_OPTIONS, PROVE_OPTIONS, RESTORE_OPTIONS } from './options.ts'

const commands = () => import('./backup.ts')

const NAME = { '[name]': 'the backup (default: the newest of this cluster)' } as const

export const BACKUP_COMMAND = defineCommand({
  name: 'backup',
  summary: 'Create, test and restore encrypted backups',
  description:
    "Takes a snapshot of the environment's Vault, encrypts and stores it, and removes the oldest backups, but never the last proven one. The first and then every seventh is proven: restored in a scratch server on this machine, and compared version by version.",
  options: BACKUP_OPTIONS,
  examples: [
    'plenum backup -e prod --to /var/backups/plenum --recipient backup.pub --prove',
    'plenum backup -e prod --to s3://backups/plenum --recipient backup.pub --schedule systemd',
  ],
  run: async (options, screen) => (await commands()).backup(options, screen),
  commands: [
    defineCommand({
      name: 'setup',
      summary: 'Create a login for unattended backups',
      description:
        "Writes the role `backup`, which takes snapshots of the whole Vault and reads every value in the hub's mount, and stores its credentials on this machine. Needs an operator's token. `plenum cluster harden` does the same for a cluster.",
      examples: ['plenum backup setup -e prod'],
      run: async (options, screen) => (await commands()).setup(options, screen),
    }),
    defineCommand({
      name: 'list',
      summary: 'List backups and check their integrity',
      description:
        "Lists this environment's backups, the newest first, and compares each file's size and SHA-256 with its description. Exits with status 1 if one is missing or damaged. Needs neither a key nor the Vault; if Vault answers, it marks backups of another cluster and warns if the last recorded one is gone.",
      options: LIST_OPTIONS,
      examples: ['plenum backup list -e prod --from /var/backups/plenum'],
      run: async (options, screen) => (await commands()).list(options, screen),
    }),
    defineCommand({
      name: 'prove',
      summary: 'Test a backup by restoring it to a temporary server',
      description:
        "Decrypts the backup, restores it in a scratch server on this machine, compares every version in the hub's mount with the running Vault, and throws the scratch server away.",
      arguments: NAME,
      options: PROVE_OPTIONS,
      examples: ['plenum backup prove -e prod --from /var/backups/plenum --identity backup.key'],
      run: async (options, screen, { name }) => (await commands()).prove(name, options, screen),
    }),
    defineCommand({
      name: 'restore',
      summary: 'Restore a whole backup, or one entry with its history',
      description:
        "Restores everything into nodes that run with the old seal and were never initialised: do not run `cluster init` first. On a new machine, an embedded store needs its unseal key: pass --seal. With --entry it writes that entry's lost versions on top of its present ones, and changes nothing else. Then it lists what was revoked, removed or retired after the backup, asks, shuts it out again, and tests rotated entries at their providers.",
      arguments: NAME,
      options: RESTORE_OPTIONS,
      examples: [
        'plenum backup restore --from /media/backups --identity backup.key --seal unseal-key.json',
        'plenum backup restore -e prod --from /var/backups/plenum --identity backup.key',
        'plenum backup restore -e prod --from /var/backups/plenum --identity backup.key --at 7d --entry trading_db',
      ],
      run: async (options, screen, { name }) => (await commands()).restore(name, options, screen),
    }),
  ],
})
