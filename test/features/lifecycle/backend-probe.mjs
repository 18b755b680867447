// Reads variables using the settings of Airflow's VaultBackend. The names come from the arguments or, if there are
// none, from stdin, one per line.
import { execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'

const kwargs = JSON.parse(execSync(process.env.AIRFLOW__SECRETS__BACKEND_KWARGS_CMD).toString())

async function token() {
  if (kwargs.auth_type === 'token') return readFileSync(kwargs.token_path, 'utf8')
  const body = JSON.stringify({ role_id: kwargs.role_id, secret_id: kwargs.secret_id })
  const response = await fetch(`${kwargs.url}/v1/auth/approle/login`, { method: 'POST', body })
  return (await response.json()).auth.client_token
}

async function read(key) {
  const [folder] = [kwargs.variables_path].flat()
  const headers = { 'X-Vault-Token': await token() }
  const response = await fetch(`${kwargs.url}/v1/${kwargs.mount_point}/data/${folder}/${key}`, { headers })
  return response.ok ? (await response.json()).data.data.value : response.status
}

const keys = process.argv.length > 2 ? process.argv.slice(2) : createInterface({ input: process.stdin })
for await (const key of keys) process.stdout.write(`${await read(key).catch(() => 'unreachable')}\n`)
