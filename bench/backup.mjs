/**
 * Measures `plenum backup`, with and without its restore test, for 10,000 secrets with 10 versions each. Runs on the
 * embedded server, and on OpenBao if `bao` is on PATH. `--objects=N` sets the number of secrets.
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { mapBounded } from '../dist/base/concurrency/index.js'
import { openHub, silent } from '../dist/api/index.js'
import { withVault } from '../dist/core/runtime/with-vault.js'
import { sensitive, VaultClient, writeSecret } from '../dist/vault/index.js'
import { bareReads } from './bare-reads.mjs'
import { PLENUM } from './generated-hub.mjs'
import { call, realVault } from './servers.mjs'

const VERSIONS = 10

export async function backup({ quick, objects = quick ? 1000 : 10_000, print, note }) {
  print(
    `\n| ${objects.toLocaleString('en')} secrets, ${VERSIONS} versions | Size, MB | Backup, s | With restore test, s | Bare reads, s | Ratio |`,
  )
  print('|---|---|---|---|---|---|')
  print(await measure(undefined, objects, note))
  const server = await realVault()
  if (server === undefined) note('backup: no row for OpenBao, because there is no bao on PATH')
  else print(await measure(server, objects, note))
}

function fill(client, objects) {
  return mapBounded([...Array(objects).keys()], 128, async (index) => {
    for (let cas = 0; cas < VERSIONS; cas += 1)
      await writeSecret(client, 'secret', `airflow/variables/v${index}`, sensitive({ value: crypto.randomUUID() }), cas)
  })
}

/**
 * Times the reads of a restore test: the metadata and every version of each secret, on two servers. The second pass
 * stands for the temporary server, so it runs without an audit log.
 */
async function readBothSides(server, objects) {
  const paths = Array.from({ length: objects }, (_, index) => `airflow/variables/v${index}`).flatMap((path) => [
    `secret/metadata/${path}`,
    ...Array.from({ length: VERSIONS }, (_, at) => `secret/data/${path}?version=${at + 1}`),
  ])
  const audited = await bareReads(server, paths)
  await call(server, 'DELETE', 'sys/audit/file')
  return audited + (await bareReads(server, paths))
}

/** Benchmarks a backup of `server`, then stops that server. Uses the embedded server if none is passed. */
async function measure(server, objects, note) {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-backup-'))
  const env = { PATH: process.env.PATH, HOME: folder, XDG_CONFIG_HOME: folder, VAULT_TOKEN: server?.token }
  const plenum = async (...args) => {
    const began = performance.now()
    const { stdout } = await promisify(execFile)(process.execPath, [PLENUM, ...args, '--json'], { cwd: folder, env })
    return { ...JSON.parse(stdout), seconds: (performance.now() - began) / 1000 }
  }
  const vault = server === undefined ? 'embedded' : `{ address: "${server.address}" }`
  const name = server?.name ?? 'embedded'
  try {
    writeFileSync(
      join(folder, 'plenum.yaml'),
      `version: 1\nhub: bench\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: ${vault} }\nprojects:\n  one: { variables: { one_name: text } }\n`,
    )
    const take = ['backup', '--to', 'backups', '--recipient', await identityToRecipient(await generateX25519Identity())]
    note(`backup: filling ${name}`)
    if (server === undefined) {
      await plenum('up', '--port', '0', '--detach')
      await plenum('down')
      const hub = openHub({ hub: folder, environment: 'dev', processEnv: env }, silent)
      await withVault({ hub, observer: silent, work: (_, client) => fill(client, objects) })
    } else {
      await plenum('apply', '--yes')
      const client = new VaultClient({ address: server.address, token: server.token, connections: 128 })
      await fill(client, objects)
      await client.close()
      writeFileSync(join(folder, 'share'), server.share, { mode: 0o600 })
      take.push('--shares', 'share')
    }
    const alone = await plenum(...take, '--prove-every', '0')
    const proven = await plenum(...take, '--prove')
    if (proven.backup.proof.versions < objects * VERSIONS) throw new Error('the restore test skipped some versions')
    const cells = [alone.backup.bytes / 1e6, alone.seconds, proven.seconds].map((one) => one.toFixed(1))
    const bare = server && (await readBothSides(server, objects))
    return `| ${name} | ${cells.join(' | ')} | ${bare ? `${bare.toFixed(1)} | ${(proven.seconds / bare).toFixed(2)}` : '- | -'} |`
  } finally {
    await server?.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}
