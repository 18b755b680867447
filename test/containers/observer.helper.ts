/** Watches a cluster's certificates, credentials and backups with curl and OpenSSL, and none of Plenum's code. */
import { X509Certificate } from 'node:crypto'
import { expect } from 'vitest'
import type { Host } from './hosts.helper.ts'
import { HUB, type Login } from './production.helper.ts'

interface Watched {
  readonly nodes: readonly Host[]
  readonly airflow: Host
  readonly ca: string
  /** An administrator's. */
  readonly token: string
}

/** One role's credentials on one host, with every secret ID that was seen there, oldest first. */
interface Held {
  readonly role: string
  readonly roleId: string
  readonly secretIds: Set<string>
}

export interface Observer {
  /** Notes what each host has now. Fails if a node serves a certificate that a client would reject. */
  look(this: void): Promise<void>
  /** Names the certificates and credentials of which fewer than `times` have expired or been destroyed. */
  notYetReplaced(this: void, times: number): Promise<string[]>
  expectFirstOnesRefused(this: void): Promise<void>
  /** Counts the secret IDs of Airflow's role that its host has had, and those that Vault still has. */
  airflowSecretIds(this: void): Promise<{ seen: number; valid: number }>
  secretIds(this: void): string[]
  /** Whether every node is unsealed, and the balancer reaches the leader. */
  isHealthy(this: void): Promise<boolean>
  /** Oldest first. */
  backups(this: void): Promise<{ takenAt: number; proof?: unknown }[]>
  /** The rotated connection's logins that were seen in Vault, oldest first. */
  logins(this: void): Login[]
}

/** Prints a line for each role: its short name, role ID and secret ID. */
const LIST_CREDENTIALS = `python3 - <<'END'
import json, pathlib
for home in pathlib.Path('/var/lib').glob('plenum-*'):
    for file in [*home.rglob('host.json'), *home.rglob('login.json')]:
        login = json.loads(file.read_text())
        print(f"host.{login['purpose']}.{login['host']}", login['roleId'], login['secretId'])
    for file in home.rglob('secret_id'):
        print(file.parent.name, file.with_name('role_id').read_text().strip(), file.read_text().strip())
END`

export interface Credential {
  /** The role's name without the hub's. */
  readonly short: string
  readonly roleId: string
  readonly secretId: string
}

/** Returns a host's own login, and the credentials of its roles. */
export async function credentialsOn(host: Host): Promise<Credential[]> {
  const { stdout } = await host.run(LIST_CREDENTIALS)
  return [...stdout.matchAll(/^(\S+) (\S+) (\S+)$/gm)].map(([, short, roleId, secretId]) => ({
    short,
    roleId,
    secretId,
  }))
}

/** `host` needs the role `backups`. */
export async function observerOn(host: Host, { nodes, airflow, ca, token }: Watched): Promise<Observer> {
  await host.run('cat >ca.pem', { stdin: ca })
  await host.run('cat >header', { stdin: `X-Vault-Token: ${token}` })
  const expiries = new Map(nodes.map(({ name }) => [name, new Map<string, number>()]))
  const held = new Map<string, Held>()
  const logins = new Map<string, Login>()
  const gone = new Set<string>()
  const CURL = 'curl --silent --show-error --cacert ca.pem --max-time 20'

  async function ask(path: string, body?: object): Promise<{ status: number; text: string }> {
    const options = `--retry 10 --retry-all-errors --header @header ${body === undefined ? '' : '--data @-'}`
    const script = `${CURL} ${options} --output answer --write-out '%{http_code}' https://vault.example.com:8200/v1/${path}`
    const { stdout } = await host.run(`: >answer; ${script}; cat answer`, { stdin: JSON.stringify(body) })
    return { status: Number(stdout.slice(0, 3)), text: stdout.slice(3) }
  }

  async function countGone({ role, secretIds }: Held): Promise<number> {
    for (const secretId of [...secretIds].filter((one) => !gone.has(one))) {
      const { status, text } = await ask(`auth/approle/role/${role}/secret-id/lookup`, { secret_id: secretId })
      expect(status, `${role}: ${text}`).toBeOneOf([200, 204, 404])
      if (status !== 200) gone.add(secretId)
    }
    return [...secretIds].filter((one) => gone.has(one)).length
  }

  return {
    async look() {
      for (const [name, seen] of expiries) {
        const verify = `-CAfile ca.pem -verify_return_error -verify_hostname ${name}`
        const { stdout } = await host.run(`openssl s_client -connect ${name}:8200 ${verify}`)
        const { serialNumber, validTo } = new X509Certificate(stdout)
        seen.set(serialNumber, Date.parse(validTo))
      }
      for (const one of [...nodes, airflow])
        for (const { short, roleId, secretId } of await credentialsOn(one)) {
          const name = `${short} on ${one.name}`
          if (!held.has(name)) held.set(name, { role: `plenum-${HUB}-${short}`, roleId, secretIds: new Set() })
          held.get(name).secretIds.add(secretId)
        }
      // Each node has its own login and the roles monitor, rotate and backup. Airflow's host has a login and one role.
      expect(held.size).toBe(4 * nodes.length + 2)
      const { login, password } = JSON.parse((await ask('secret/data/airflow/connections/shop_db')).text).data.data
      logins.set(password, { login, password })
    },
    async notYetReplaced(times) {
      const hasExpired = (seen: Map<string, number>) =>
        [...seen.values()].filter((at) => at < Date.now()).length >= times
      const names = [...expiries].flatMap(([name, seen]) => (hasExpired(seen) ? [] : `certificate of ${name}`))
      for (const [name, one] of held)
        if (one.secretIds.size <= times || (await countGone(one)) < times) names.push(name)
      return names
    },
    async expectFirstOnesRefused() {
      for (const [name, { roleId, secretIds }] of held) {
        const [first] = secretIds
        const { text } = await ask('auth/approle/login', { role_id: roleId, secret_id: first })
        expect(text, name).toContain('invalid role or secret ID')
      }
    },
    async airflowSecretIds() {
      const one = held.get(`airflow on ${airflow.name}`)
      return { seen: one.secretIds.size, valid: one.secretIds.size - (await countGone(one)) }
    },
    secretIds: () => [...held.values()].flatMap(({ secretIds }) => [...secretIds]),
    async isHealthy() {
      const urls = [
        ...nodes.map(({ name }) => `${name}:8200/v1/sys/health?standbyok=true`),
        'vault.example.com:8200/v1/sys/health',
      ]
      return (await host.attempt(urls.map((url) => `${CURL} --fail 'https://${url}'`).join('\n'))).status === 0
    },
    async backups() {
      const { stdout } = await host.run("for file in /mnt/backups/plenum/*Z.json; do tr -d '\\n' <$file; echo; done")
      return stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
    },
    logins: () => [...logins.values()],
  }
}
