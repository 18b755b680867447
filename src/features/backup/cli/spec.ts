/** `plenum backup` and its subcommands: their options and help texts. */
import { Argument, InvalidArgumentError, Option } from 'commander'
import { parseMoment, several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'

const commands = () => import('./backup.ts')

function parseNumber(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Give a whole number.')
}

const PLACE = 'a folder, or s3://BUCKET/FOLDER'
const endpoint = (): Option =>
  new Option('--s3-endpoint <url>', 'an S3-compatible server (default: AWS_ENDPOINT_URL, else Amazon)')
const from = (): Option[] => [new Option('--from <place>', PLACE).makeOptionMandatory(), endpoint()]
const name = (): Argument => new Argument('[name]', 'the backup (default: the newest)')
const at = (): Option =>
  new Option('--at <time>', 'the newest backup at that time: 7d, 2026-01-31T12:00Z').argParser(parseMoment)
const keys = (): Option[] => [
  several('--identity <file>', 'a private age or PGP key that opens the backup, or a share'),
  several('--shares <file>', 'an encrypted share, or clear ones by line; - is standard input'),
  new Option('--dir <folder>', "the cluster's folder, with its seal and shares (default: cluster/ENV)"),
  new Option('--seal <file>', "without such a folder: the server's seal block, or the key file of `plenum server`"),
]

export const BACKUP_COMMAND: CommandSpec = {
  name: 'backup',
  summary: 'take an encrypted snapshot, prove it, restore it',
  description:
    "Takes a snapshot of the environment's Vault, encrypts and stores it, and removes the oldest backups, but never the last proven one. The first and then every seventh is proven: restored in a scratch server on this machine, and compared version by version.",
  options: [
    new Option('--to <place>', PLACE),
    several('--recipient <key>', 'who can open it: age1…, or a file of public age or PGP keys'),
    endpoint(),
    new Option('--keep <number>', 'how many backups stay; 0 keeps all (default: 30)').argParser(parseNumber),
    new Option('--prove', 'prove this one; asks for shares if the seal needs them'),
    new Option('--prove-every <number>', 'prove one in so many; 0 proves none (default: 7)').argParser(parseNumber),
    ...keys(),
    ...scheduleOptions(),
  ],
  examples: [
    'plenum backup -e prod --to /var/backups/plenum --recipient backup.pub --prove',
    'plenum backup -e prod --to s3://backups/plenum --recipient backup.pub --schedule systemd',
  ],
  run: async (options, screen) => (await commands()).backup(options, screen),
  commands: [
    {
      name: 'list',
      summary: 'the backups in a place, and which are proven',
      description: "Lists this environment's backups, the newest first. Needs neither a key nor the Vault.",
      options: from(),
      examples: ['plenum backup list -e prod --from /var/backups/plenum'],
      run: async (options, screen) => (await commands()).list(options, screen),
    },
    {
      name: 'prove',
      summary: 'restore a stored backup in a scratch server, and compare it',
      description:
        "Decrypts the backup, restores it in a scratch server on this machine, compares every version in the hub's mount with the running Vault, and throws the scratch server away.",
      arguments: [name()],
      options: [...from(), at(), ...keys()],
      examples: ['plenum backup prove -e prod --from /var/backups/plenum --identity backup.key'],
      run: async (options, screen, given) => (await commands()).prove(given?.toString(), options, screen),
    },
    {
      name: 'restore',
      summary: 'everything into a new cluster, or one entry with its history',
      description:
        "Restores everything into nodes that run with the old seal and were never initialised: do not run `cluster init` first. With --entry it writes that entry's lost versions on top of its present ones, and changes nothing else.",
      arguments: [name()],
      options: [
        ...from(),
        at(),
        new Option('--entry <id>', 'only this connection, variable or secret, into the running Vault'),
        new Option('--replace', 'replace all that an initialised Vault holds, after saving it').conflicts('entry'),
        several('--recipient <key>', 'who can open what --replace saves'),
        ...keys(),
        new Option('-y, --yes', 'do it without asking'),
      ],
      examples: [
        'plenum backup restore -e prod --from /var/backups/plenum --identity backup.key',
        'plenum backup restore -e prod --from /var/backups/plenum --identity backup.key --at 7d --entry trading_db',
      ],
      run: async (options, screen, given) => (await commands()).restore(given?.toString(), options, screen),
    },
  ],
}
