/**
 * The Compose projects in `test/older-hubs/compose`. Each is `ORIGINAL` after the named release adopted it. `store` is
 * its `.plenum`, and `config` the user's configuration folder. From 0.2.0 on, `tide_token` was then set to kanary-3.
 */
import { chmodSync, cpSync, existsSync, globSync } from 'node:fs'
import { join } from 'node:path'

export const ORIGINAL = {
  '.env': 'AIRFLOW_CONN_HARBOUR=http://pilot:kanary-1@harbour.example.com\nAIRFLOW_VAR_TIDE_TOKEN=kanary-2\n',
  'compose.yaml': `services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    env_file: .env
    volumes:
      - ./dags:/opt/airflow/dags
`,
}

/** Copies a sample into `folder`, and its keys into `home`. */
export function unpackSample(name: string, folder: string, home: string): void {
  const config = join(home, '.config/plenum')
  const places = {
    'plenum.yaml': join(folder, 'plenum.yaml'),
    'compose.yaml': join(folder, 'compose.yaml'),
    dotenv: join(folder, '.env'),
    store: join(folder, '.plenum'),
    config,
  }
  for (const [part, to] of Object.entries(places)) {
    const from = join(import.meta.dirname, '../older-hubs/compose', name, part)
    if (existsSync(from)) cpSync(from, to, { recursive: true })
  }
  // Git keeps no permissions.
  for (const path of globSync([`${config}/{,unseal}`, `${folder}/.plenum/{,vault}`])) chmodSync(path, 0o700)
  for (const path of globSync([`${config}/unseal/*`, `${folder}/.plenum/vault/*`])) chmodSync(path, 0o600)
}
