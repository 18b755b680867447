/**
 * The system that the rotated entries log in to. `ledger` has one password at a time, so its logins fail partway
 * through a rotation. `warehouse` accepts the old password until it is retired.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunningDatabase } from '../support/postgres.helper.ts'
import { accepts } from '../support/rotation.helper.ts'
import type { Fields } from './hub.helper.ts'
import type { Data } from './vault.helper.ts'

export interface Provider {
  readonly connections: { ledger: Fields; warehouse: Fields; dba?: Fields }
  /** The initial login of `warehouse`, if it alternates between two users. */
  readonly firstUser?: string
  /** Creates the accounts with the passwords that Plenum generated. */
  open(stored: (name: string) => Data): Promise<void>
  accepts(name: string, data: Data): Promise<boolean>
  /** Makes the provider accept the credentials in `data`. */
  reset(name: string, data: Data): Promise<void>
}

const RULE = { every: '30d', grace: '0s' }
const password = { generate: {} }

/**
 * A rotation script that stores an entry's valid passwords in a file, one per line. For speed, it starts no other
 * program.
 */
const SCRIPT = `file="\${0%/*}/$1"
read -r value
others=; found=
while read -r line; do
  if [ "$line" = "$value" ]; then found=yes; else others="$others $line"; fi
done < "$file"
case "$1 $2" in
  'ledger set') echo "$value" > "$file" ;;
  *set) printf '%s\\n' $others "$value" > "$file" ;;
  *test) [ -n "$found" ] ;;
  *retire) printf '%s\\n' $others > "$file" ;;
esac
`

export function scriptProvider(folder: string): Provider {
  mkdirSync(folder)
  const script = join(folder, 'provider.sh')
  writeFileSync(script, SCRIPT)
  const connection = (name: string): Fields => ({
    conn_type: 'http',
    host: `${name}.test`,
    password,
    rotate: { ...RULE, by: 'command', command: ['/bin/sh', script, name] },
  })
  return {
    connections: { ledger: connection('ledger'), warehouse: connection('warehouse') },
    async open(stored) {
      for (const name of ['ledger', 'warehouse']) writeFileSync(join(folder, name), `${stored(name)['password']}\n`)
    },
    reset: async (name, data) => writeFileSync(join(folder, name), `${data['password']}\n`),
    accepts: async (name, data) =>
      readFileSync(join(folder, name), 'utf8')
        .split('\n')
        .includes(data['password'] ?? 'none'),
  }
}

/** Returns a provider backed by PostgreSQL. `prefix` separates this run's users from those of other runs. */
export function postgresProvider(database: RunningDatabase, prefix: string): Provider {
  const server = { conn_type: 'postgres', host: database.host, port: database.port, schema: 'postgres', password }
  const [ledger, dba, first, second] = [`${prefix}_ledger`, `${prefix}_dba`, `${prefix}_a`, `${prefix}_b`] as const
  return {
    connections: {
      ledger: { ...server, login: ledger, rotate: { ...RULE, by: 'postgres' } },
      warehouse: {
        ...server,
        login: { prompt: 'the current user' },
        rotate: { ...RULE, by: 'postgres', admin: 'dba', users: [first, second] },
      },
      dba: { ...server, login: dba },
    },
    firstUser: first,
    async open(stored) {
      const statements = [
        `CREATE USER ${dba} CREATEROLE PASSWORD '${stored('dba')['password']}'`,
        `CREATE USER ${ledger} PASSWORD '${stored('ledger')['password']}'`,
        `CREATE USER ${first} PASSWORD '${stored('warehouse')['password']}' ADMIN ${dba}`,
        `CREATE USER ${second} ADMIN ${dba}`,
      ]
      await database.query('postgres', statements.join(';'))
    },
    async reset(_, data) {
      await database.query('postgres', `ALTER USER ${data['login']} PASSWORD '${data['password']}'`)
    },
    accepts: (_, data) =>
      accepts({ ...database, kind: 'postgres' }, { login: data['login'] ?? '', password: data['password'] ?? '' }),
  }
}
