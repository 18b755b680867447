/** Plenum's own server in the place of OpenBao with a static seal. Its stores are in memory. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import { writeDurably } from '../../../src/base/system/private-files.ts'
import { DATA_FILES } from '../../../src/core/runtime/service/definition.ts'
import { type EmbeddedServer, startServer } from '../../../src/server/index.ts'

export class OpenBaoStandIn {
  failedLogins = 0
  /** By the ID in the store's data files, which Plenum moves to another folder. */
  readonly #stores = new Map<string, EmbeddedServer>()

  /** Serves the store in `folder`, and returns a function that frees the port. */
  async serve(folder: string, port: number): Promise<() => Promise<void>> {
    const store = await this.#open(folder)
    const serve = async (request, response) => {
      const { status, text } = await answer(store, request)
      if (status >= 400 && request.url?.endsWith('/login')) this.failedLogins += 1
      response.writeHead(status, { 'content-type': 'application/json' }).end(text)
    }
    const front = createServer((request, response) => void serve(request, response))
    await once(front.listen(port, '127.0.0.1'), 'listening')
    return async () => {
      const closed = once(front.close(), 'close')
      front.closeAllConnections()
      await closed
    }
  }

  async close(): Promise<void> {
    for (const store of this.#stores.values()) await store.close()
  }

  async #open(folder: string): Promise<EmbeddedServer> {
    const files = DATA_FILES.map((name) => join(folder, name))
    const known = files.every(existsSync) && this.#stores.get(readFileSync(files[0], 'utf8'))
    if (known) return known
    const [id, store] = [randomUUID(), await startServer({ storage: { kind: 'memory' }, userLockout: false })]
    this.#stores.set(id, store)
    for (const file of files) writeDurably(file, id)
    return store
  }
}

async function answer(store: EmbeddedServer, request: IncomingMessage): Promise<{ status: number; text: string }> {
  const { method = 'GET', url: path = '' } = request
  const body = (await textOf(request)) || undefined
  if (path !== '/v1/sys/init' || method === 'GET')
    return store.answer({ method, path, headers: request.headers as Record<string, string>, body })
  const { keys, rootToken } = await store.core.initialize({ shares: 1, threshold: 1 })
  const recovery = keys.map((key) => key.toString('base64'))
  await store.core.unsealWithKey(keys[0])
  return {
    status: 200,
    text: JSON.stringify({ recovery_keys: recovery, root_token: rootToken }),
  }
}
