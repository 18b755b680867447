/** Reads paths with a plain HTTP client, as the baseline for commands that must read them. */
import { Pool } from 'undici'
import { mapBounded } from '../dist/base/concurrency/index.js'
import { CONNECTIONS } from './load.mjs'

/** Returns the duration in seconds. */
export async function bareReads({ address, token }, paths) {
  const pool = new Pool(address, { connections: CONNECTIONS })
  const began = performance.now()
  await mapBounded(paths, CONNECTIONS, async (path) => {
    const answer = await pool.request({ method: 'GET', path: `/v1/${path}`, headers: { 'x-vault-token': token } })
    await answer.body.text()
    if (answer.statusCode !== 200) throw new Error(`GET ${path}: ${answer.statusCode}`)
  })
  const seconds = (performance.now() - began) / 1000
  await pool.close()
  return seconds
}
