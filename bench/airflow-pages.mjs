/** Compares the first page of 1,000 connections in Vault with that of 1,000 rows, in Airflow's own API. */
import { existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pythonOf } from '../scripts/python.mjs'
import { newPlace, PLENUM } from './place.mjs'
import { realVault } from './servers.mjs'

const COUNT = 1000

const hubText = (address) => `version: 1
hub: bench
airflow: { version: "3.4", provider: "4.8", backend: plenum, compose: true }
environments: { dev: { vault: { address: "${address}" }, containers: true, airflow_writes: all } }
projects:
  app:
    connections:
${Array.from({ length: COUNT }, (_, at) => `      c${at}: { conn_type: http, host: a, password: { generate: {} } }\n`).join('')}`

export async function airflowPages({ quick, note, print }) {
  const python = pythonOf('3.4')
  if (!existsSync(python)) return note("skipped: Airflow's pages need the Airflow that `npm test -- airflow` installs")
  print('\n| Server | Requests | Entries, ms | Rows, ms | Ratio |\n|---|---|---|---|---|')
  for (const program of ['bao', 'vault']) {
    const server = await realVault([program])
    if (server === undefined) {
      note(`skipped: ${program} is not on PATH`)
      continue
    }
    const { cwd, run, close } = newPlace()
    try {
      writeFileSync(join(cwd, 'plenum.yaml'), hubText(server.address))
      run([...PLENUM, 'up', '--yes'], { VAULT_ADDR: server.address, VAULT_TOKEN: server.token })
      // These links stand for the two mounts.
      const [mounted, outside] = [join(cwd, 'plenum'), join(cwd, '.local/share/plenum/folders')]
      symlinkSync(join(cwd, '.plenum/credentials/dev/airflow/container'), mounted)
      symlinkSync(join(outside, readdirSync(outside)[0], 'airflow-writer/dev/container'), `${mounted}-writer`)
      const env = {
        AIRFLOW_HOME: join(cwd, 'airflow'),
        PYTHONPATH: mounted,
        AIRFLOW__SECRETS__BACKEND: 'plenum_airflow.backend.VaultBackend',
        AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `cat ${mounted}/backend_kwargs.json`,
        AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: 'True',
      }
      run([python, '-m', 'airflow', 'db', 'migrate'], env)
      const output = run([python, join(import.meta.dirname, 'airflow_pages.py'), `${COUNT}`, quick ? '5' : '20'], env)
      const [requests, ours, theirs] = JSON.parse(String(output).trim().split('\n').at(-1))
      print(
        `| ${server.name} | ${requests} | ${ours.toFixed(0)} | ${theirs.toFixed(0)} | ${(ours / theirs).toFixed(1)} |`,
      )
    } finally {
      await Promise.all([close(), server.stop()])
    }
  }
}
