/** Runs the upgrade commands of docs/reference/servers.md on a local test cluster, then `plenum cluster renew`. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { expect, it, onTestFinished } from 'vitest'
import { stopRehearsal } from '../../src/features/cluster/local-cluster.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { freeNodes } from '../support/nodes.helper.ts'

const root = resolve(import.meta.dirname, '../..')

it('a cluster keeps its data when it is upgraded as documented', { timeout: 400_000 }, async () => {
  const hub = mkdtempSync(join(tmpdir(), 'plenum-upgrade-'))
  onTestFinished(async () => {
    await stopRehearsal({ hub, environment: 'local' })
    rmSync(hub, { recursive: true })
  })
  const write = (name: string, text: string) => writeFileSync(join(hub, name), text, { mode: 0o700 })
  const env = {
    PATH: `${hub}:${process.env['PATH']}`,
    HOME: hub,
    PLENUM_OPENBAO: PROGRAMS.openbao,
    NEW_BAO: join(hub, 'new-bao'),
  }
  let said = ''
  const shell = async (script: string): Promise<string> => {
    const { stdout, stderr } = await promisify(execFile)('sh', ['-ec', script], { cwd: hub, env })
    said += stdout + stderr
    return stdout
  }
  const identity = await generateX25519Identity()
  write('plenum', `#!/bin/sh\nexec "${process.execPath}" "${root}/dist/cli/main.js" "$@"\n`)
  write(
    'new-bao',
    `#!/bin/sh\n[ "$1" = server ] && basename "$PWD" >>"${hub}/upgraded"\nexec "${PROGRAMS.openbao}" "$@"\n`,
  )
  write('plenum.yaml', 'version: 1\nhub: upgrade\nairflow: { version: "3.3", provider: "4.8" }\nprojects: { a: {} }\n')
  write('holder.key', identity)
  write('password', 'canary-of-the-administrator')
  await shell(`
    plenum cluster config -e local --node ${(await freeNodes(3)).join(' --node ')} >>plenum.yaml
    plenum cluster up -e local
    plenum cluster init -e local --holder ${await identityToRecipient(identity)}
    plenum cluster harden -e local --identity holder.key --password-file password --yes`)

  const sections = readFileSync(join(root, 'docs/reference/servers.md'), 'utf8').split(/^## /m)
  const page = sections.find((section) => section.startsWith('Upgrade a cluster')) ?? ''
  for (const [, commands = ''] of page.matchAll(/```sh\n([^`]+)```/g)) await shell(commands)
  expect(readFileSync(join(hub, 'upgraded'), 'utf8')).toBe('bao-3\nbao-2\nbao-1\n')

  expect(JSON.parse(await shell('plenum cluster renew -e local --force --json'))).toMatchObject({
    certificates: [{ renewed: true }, { renewed: true }, { renewed: true }],
    credentials: { issued: [], kept: expect.arrayContaining(['airflow']) },
  })
  for (const secret of ['canary', 'PRIVATE KEY', readFileSync(join(hub, 'cluster/local/seal.key'), 'utf8')])
    expect(said).not.toContain(secret)
})
