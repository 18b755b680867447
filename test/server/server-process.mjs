/**
 * Runs an embedded server in its own process, so that tests can kill it: `node server-process.mjs FOLDER KEYFILE
 * [OPTIONS]`. Prints the address on one line and serves until it is killed. An empty store is initialised and unsealed.
 * The key is written to KEYFILE before the store is initialised, so a kill never leaves a store without its key.
 * OPTIONS is JSON: `{"sealed": true}` leaves the store as it is, and `{"clock": FILE}` advances the clock by the
 * milliseconds in FILE, which is read at startup and on SIGUSR2.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { keepHeapModest } from '../../dist/terminal/heap.js'
import { startServer } from '../../dist/server/index.js'

keepHeapModest()
const [folder, keyFile, text = '{}'] = process.argv.slice(2)
const options = JSON.parse(text)

/** Writes the key file atomically. */
function keep(content) {
  writeFileSync(`${keyFile}.new`, JSON.stringify(content), { mode: 0o600 })
  renameSync(`${keyFile}.new`, keyFile)
}

const offsetNow = () => (options.clock === undefined ? 0 : Number(readFileSync(options.clock, 'utf8')))
let offset = offsetNow()
process.on('SIGUSR2', () => {
  offset = offsetNow()
})

const server = await startServer({
  storage: { kind: 'lmdb', folder },
  port: 0,
  now: () => Date.now() + offset,
  auditFolders: [dirname(keyFile)],
  onInternalError: (error) => process.stderr.write(`internal: ${error.stack}\n`),
})
const { core } = server
if (!core.initialized && options.sealed !== true) {
  await core.initialize({
    shares: 1,
    threshold: 1,
    beforeCommit: async (keys) => keep({ key: keys[0].toString('hex') }),
  })
}
if (options.sealed !== true) {
  if (!existsSync(keyFile)) throw new Error('initialised without a key file')
  const known = JSON.parse(readFileSync(keyFile, 'utf8'))
  const key = () => Buffer.from(known.key, 'hex')
  await core.unsealWithKey(key())
  if (known.token === undefined) keep({ ...known, token: await core.generateRootToken(key()) })
}
process.stdout.write(`${server.address}\n`)
process.once('SIGTERM', () => void server.close().then(() => process.exit(0)))
