/**
 * Runs one server process from start to exit, and sends requests to it.
 *
 * Invariant: a request that is cut off because the test stopped the process throws `Gone`, and its outcome is unknown.
 * A request that fails while the process is running throws an ordinary error.
 */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Pool } from 'undici'

const script = join(import.meta.dirname, '../test/server/server-process.mjs')

/** Thrown when the test stopped the process before it responded. */
export class Gone extends Error {}

/** Thrown when the server responds with an error status. */
export class Refused extends Error {
  constructor(status, text) {
    super(text)
    this.status = status
  }
}

/** @typedef {{ status: number, body: any }} Answer */

export class Life {
  #child
  #pool
  #ended = false
  #killed = false
  /** The root token, which is sent unless a request specifies another token. */
  token = ''
  said = ''

  constructor(place, options = {}) {
    this.place = place
    const args = [script, place.store, place.keyFile, JSON.stringify(options)]
    this.#child = spawn(place.command?.[0] ?? process.execPath, [...(place.command?.slice(1) ?? []), ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let out = ''
    this.ready = new Promise((resolve, reject) => {
      this.#child.stdout.on('data', (chunk) => {
        out += chunk
        const end = out.indexOf('\n')
        if (end === -1 || this.#pool !== undefined) return
        this.#pool = new Pool(out.slice(0, end), { connections: 64, pipelining: 1 })
        if (options.sealed !== true) this.token = JSON.parse(readFileSync(place.keyFile, 'utf8')).token
        this.address = out.slice(0, end)
        resolve(this)
      })
      this.#child.stderr.on('data', (chunk) => {
        this.said = (this.said + chunk).slice(-20_000)
      })
      this.gone = new Promise((done) => {
        this.#child.once('close', (code, signal) => {
          this.#ended = true
          reject(
            this.#killed
              ? new Gone()
              : new Error(`the server exited unexpectedly with ${code ?? signal}: ${this.said}`),
          )
          done({ code, signal })
        })
      })
    })
    // Callers that await `ready` still get the error. This handler only prevents an unhandled rejection.
    this.ready.catch(() => undefined)
  }

  get pid() {
    return this.#child.pid
  }

  /** Makes the server reload its clock file. */
  readClock() {
    this.#child.kill('SIGUSR2')
  }

  /**
   * Kills the process as a power cut would, except that the kernel still flushes its buffers. Resolves when the process
   * has exited.
   */
  async kill() {
    this.#killed = true
    this.#child.kill('SIGKILL')
    await this.gone
    await this.#pool?.destroy()
  }

  async stop() {
    this.#killed = true
    this.#child.kill('SIGTERM')
    await this.gone
    await this.#pool?.destroy()
  }

  /** @returns {Promise<Answer>} */
  async ask(method, path, body, { token = this.token, headers = {} } = {}) {
    if (this.#killed || this.#ended) throw new Gone()
    try {
      const answer = await this.#pool.request({
        method,
        path: `/v1/${path}`,
        headers: { ...(token === '' ? {} : { 'x-vault-token': token }), ...headers },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      })
      const text = await answer.body.text()
      return { status: answer.statusCode, body: text === '' ? undefined : JSON.parse(text) }
    } catch (error) {
      if (this.#killed) throw new Gone()
      // The process may have crashed without its exit being reported yet.
      await Promise.race([this.gone, new Promise((resolve) => setTimeout(resolve, 200))])
      throw new Error(
        `${method} ${path} failed ${this.#ended ? 'when the server exited' : 'while the server was running'}: ${this.said}`,
        {
          cause: error,
        },
      )
    }
  }

  /** Sends a request that must succeed. */
  async must(method, path, body, options) {
    const answer = await this.ask(method, path, body, options)
    if (answer.status >= 300)
      throw new Refused(answer.status, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`)
    return answer.body
  }
}
