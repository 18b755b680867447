/**
 * Runs the commands in docs/operate/single-server.md with HashiCorp's `vault` CLI, against a `plenum server` that uses
 * the guide's certificate and configuration. The test substitutes the paths, the port and the interactive input.
 */
import { execFile, spawnSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, expect, it } from 'vitest'
import { freePort } from '../ports.helper.ts'
import { PLENUM_IN_SHELL } from '../support/plenum.helper.ts'
import { launchServer, stopServers } from '../support/plenum-server.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-one-machine-'))
const at = (name: string): string => join(work, name)
const env = { PATH: `${at('bin')}:${process.env['PATH']}`, HOME: work }

afterAll(async () => {
  await stopServers()
  rmSync(work, { recursive: true })
})

/** Returns the guide's code blocks in a language, from a heading to the end of the page. */
function blocksOf(heading: string, language: string, port: number): string[] {
  const guide = readFileSync(join(import.meta.dirname, '../../docs/operate/single-server.md'), 'utf8')
  const page = guide
    .slice(guide.indexOf(`## ${heading}\n`))
    .replaceAll(/\/(?:etc|var\/lib|var\/log)\/(?:plenum|airflow)/g, (path) => work + path)
    .replaceAll(':8200', `:${port}`)
  return [...page.matchAll(/^```(\w*).*\n([^]*?)^```$/gm)].flatMap(([, kind, text = '']) =>
    kind === language ? text : [],
  )
}

const TYPED: readonly (readonly [RegExp, string])[] = [
  [/^vault login +#.*/m, 'vault login -no-print - < ~/root-token'],
  [/^vault login -method=userpass.*/m, '$& password=canary-password > /dev/null'],
  [/read -rsp 'Password: ' word/, '$& <<< canary-password'],
  [/^plenum up -e prod/m, '$& --yes'],
  [/--prove /, '$&--shares ~/shares '],
  [/ -o airflow -g airflow/g, ''],
]

it('ends with a tested backup, a timer, a service and no alert', { timeout: 240_000 }, async ({ skip }) => {
  const missing = ['age-keygen', 'openssl'].filter((name) => spawnSync(name, ['-h']).error)
  skip(missing.length > 0, `not installed: ${missing.join(', ')}`)
  const port = await freePort()
  for (const folder of ['bin', 'hub', 'etc/plenum', 'var/lib/plenum', 'var/log/plenum'])
    mkdirSync(at(folder), { recursive: true, mode: 0o700 })
  symlinkSync(PROGRAMS.vault, at('bin/vault'))
  writeFileSync(at('bin/plenum'), `#!/bin/sh\nexec ${PLENUM_IN_SHELL} "$@"\n`, { mode: 0o700 })
  const install = (language: string, start: string) =>
    blocksOf('Install the server', language, port).find((text) => text.startsWith(start)) ?? 'false'
  const [hub = '', people, backups, endOfRoot, airflow, settings, review, monitor, ...later] = blocksOf(
    'Connect the hub',
    'sh',
    port,
  )
  const shell = async (script = 'false') => {
    const typed = TYPED.reduce((text, [asked, answer]) => text.replace(asked, answer), script)
    const exports = /^export .*/.exec(hub)?.[0]
    const ran = await promisify(execFile)('bash', ['-ec', `${exports}\n${typed}`], { cwd: at('hub'), env })
    expect(ran.stdout + ran.stderr).not.toContain('canary')
    return ran
  }
  expect(later).toEqual([])

  await shell(install('sh', 'openssl').replace(/^chown .*/m, ''))
  writeFileSync(at('etc/plenum/server.hcl'), install('hcl', 'storage'))
  await launchServer([`-config=${at('etc/plenum/server.hcl')}`], { folder: work, until: /server started/ })
  const init = await shell(install('sh', 'export').replace(/init .*/, '$& -format=json'))
  const keys = JSON.parse(init.stdout) as { unseal_keys_b64: string[]; root_token: string }
  const shares = keys.unseal_keys_b64.slice(0, 2)
  writeFileSync(at('shares'), shares.join('\n'), { mode: 0o600 })
  writeFileSync(at('root-token'), keys.root_token)
  const unseal = shares.map((share) => `vault operator unseal ${share}`).join('\n')
  await shell(install('sh', 'vault operator unseal').replace(/^.*/, unseal))
  expect(statSync(at('var/log/plenum/audit.log')).mode & 0o777).toBe(0o640)

  const [environments] = blocksOf('Connect the hub', 'yaml', port)
  const projects = 'projects:\n  my_team:\n    variables:\n      my_team_key: { env: KEY }\n'
  writeFileSync(
    at('hub/plenum.yaml'),
    `version: 1\nhub: my-hub\nenv_files: [.env]\nairflow: { version: "3.3", provider: "4.8" }\n${environments}${projects}`,
  )
  writeFileSync(at('hub/.env'), 'KEY=canary-value\n', { mode: 0o600 })
  for (const script of [hub, people, backups, endOfRoot, airflow]) await shell(script)
  const given = await shell(`${settings}$AIRFLOW__SECRETS__BACKEND_KWARGS_CMD`)
  expect(JSON.parse(given.stdout)).toMatchObject({
    url: `https://127.0.0.1:${port}`,
    verify: at('etc/plenum/server.pem'),
  })
  await expect(shell(review)).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/gaps\]\n.*does not start until.*\n.*add the/),
  })
  expect((await shell(monitor)).stderr).toMatch(/no alerts\n$/)

  // The timer has neither the root token nor the operator's session.
  rmSync(at('.vault-token'))
  const [service = '', ...others] = readdirSync(at('hub/schedule')).sort()
  expect(others).toEqual(['plenum-backup-my-hub-prod.timer', 'plenum-monitor-my-hub-prod.service'])
  const command = /^ExecStart=(.*)/m.exec(readFileSync(at(`hub/schedule/${service}`), 'utf8'))?.[1]
  expect((await shell(command)).stderr).toContain('stored')
})
