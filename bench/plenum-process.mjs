/**
 * Runs only the embedded server, as `plenum up` does. Reads the folder for the store and key, and the port, from argv.
 * Prints the server's address.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { keepHeapModest } from '../dist/terminal/heap.js'
import { startServer } from '../dist/server/index.js'

keepHeapModest()
const [folder, port] = process.argv.slice(2)
const keyFile = join(folder, 'key.json')
const server = await startServer({
  storage: { kind: 'lmdb', folder: join(folder, 'vault') },
  port: Number(port),
  auditFolders: [folder],
})
if (!existsSync(keyFile)) {
  const { keys, rootToken } = await server.core.initialize({ shares: 1, threshold: 1 })
  writeFileSync(keyFile, JSON.stringify({ key: keys[0].toString('hex'), token: rootToken }), { mode: 0o600 })
}
await server.core.unsealWithKey(Buffer.from(JSON.parse(readFileSync(keyFile, 'utf8')).key, 'hex'))
process.stdout.write(`${server.address}\n`)
process.once('SIGTERM', () => void server.close().then(() => process.exit(0)))
