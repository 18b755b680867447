/** Repositories with chart values, in which `plenum adopt` runs against a real Vault. */
// oxlint-disable vitest/no-standalone-expect -- tests call these functions
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect } from 'vitest'
import { certify } from '../support/certificate.helper.ts'
import { inTerminal } from '../support/in-terminal.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'

export const HEAD = 'airflowVersion: "3.3.2"\nexecutor: CeleryExecutor\n'
export const env = (name: string): string =>
  `env:\n  - name: AIRFLOW_VAR_${name.toUpperCase()}\n    value: made-up-7Hq2xP4m8Zt\n`
export const dag = (id: string): string =>
  `from airflow.sdk import Variable, dag, task\n@dag\ndef d():\n  @task\n  def t():\n    Variable.get("${id}")\n  t()\nd()\n`
export const hubOf = (name: string, more: string, projects: string): string =>
  `version: 1\nhub: ${name}\nairflow: { version: "3.3", provider: "4.8" }\n${more}\nprojects: ${projects}\n`

/** Every new hub has the default folders, which only one hub in a Vault may use. */
export async function removeHubs(address: string, token: string): Promise<void> {
  const send = (method: string, path: string) =>
    fetch(`${address}/v1/${path}`, { method, headers: { 'x-vault-token': token } })
  const { data } = await (await send('GET', 'sys/policies/acl?list=true')).json()
  for (const name of data.keys.filter((one) => one.startsWith('plenum-')))
    await send('DELETE', `sys/policies/acl/${name}`)
  await send('DELETE', 'sys/mounts/secret')
}

/** Call it in each test file, because files share this module but not their Vault. */
export function useRepositories() {
  const work = mkdtempSync(join(tmpdir(), 'plenum-chart-'))
  const { PLENUM_TEST_VAULT_ADDR: address = '', PLENUM_TEST_VAULT_TOKEN: token = '' } = process.env
  const NEW = ['--vault-address', address, '--airflow-address', 'http://vault.vault.svc:8200']
  beforeAll(async () => {
    const post = (path: string, body: object) =>
      fetch(`${address}/v1/${path}`, {
        method: 'POST',
        headers: { 'x-vault-token': token },
        body: JSON.stringify(body),
      })
    await post('sys/auth/kubernetes', { type: 'kubernetes' })
    // No test logs in with this auth method, so nothing connects to `kubernetes_host`.
    const ca = certify(work, 'cluster').certificate.toString()
    await post('auth/kubernetes/config', {
      kubernetes_host: 'https://127.0.0.1:1',
      kubernetes_ca_cert: ca,
      disable_local_ca_jwt: true,
    })
  })
  afterEach(() => removeHubs(address, token))
  afterAll(() => rmSync(work, { recursive: true }))

  function repository(name: string, files: Record<string, string>) {
    const cwd = join(work, name)
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true })
      writeFileSync(join(cwd, path), text)
    }
    const read = (path: string): string => readFileSync(join(cwd, path), 'utf8')
    const write = (path: string, text: string): void => writeFileSync(join(cwd, path), text)
    const adopt = (...flags: string[]) => plenum(['adopt', '--yes', ...flags])
    async function plenum([command, ...args]: string[], input?: string) {
      const place = { cwd, env: { HOME: work, VAULT_TOKEN: token }, input }
      const { status, stdout, stderr } = await runPlenum([command, '-e', 'prod', ...args], place)
      expect(stdout + stderr).not.toContain('7Hq2xP')
      return { status, said: stdout + stderr }
    }
    const asked = (args: string[], answers: Record<string, 'y' | 'n'>) =>
      inTerminal([...args, '-e', 'prod'], { cwd, env: { HOME: work, VAULT_TOKEN: token } }, answers)
    return { cwd, asked, read, write, adopt, plenum }
  }
  return { work, address, token, NEW, repository }
}
