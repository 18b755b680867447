/**
 * Puts a stand-in for `docker` on PATH, so that a quick test gets the Vault service as users do. The program is a shell
 * script, and the engine runs in the test's process, so the test must not block while Plenum runs.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, vi } from 'vitest'
import { COMPOSE_SERVICE_FILE } from '../../../src/core/runtime/service/names.ts'
import { Engine } from './engine.helper.ts'

/** A compose file without which the service would stop after each command. */
export const SERVICE_COMPOSE: string = JSON.stringify({
  services: { openbao: { extends: { file: `.plenum/compose/${COMPOSE_SERVICE_FILE}`, service: 'openbao' } } },
})

/** The PATH of a machine whose Docker is not running. */
export const pathWithoutEngine = (): string =>
  [join(import.meta.dirname, '../no-engine'), process.env['PATH']].join(delimiter)

/** Call it at the top of a test file. */
export function useDocker(): { failedLogins(): number } {
  const [folder, engine] = [mkdtempSync(join(tmpdir(), 'plenum-docker-')), new Engine()]
  copyFileSync(join(import.meta.dirname, 'docker'), join(folder, 'docker'))
  execFileSync('mkfifo', [join(folder, 'calls')])
  // Opened for writing too, a named pipe neither blocks nor ends.
  const calls = new Socket({ fd: openSync(join(folder, 'calls'), 'r+'), writable: false })
  const reply = async (id: string) => {
    const call = join(folder, id)
    const [cwd = '', ...args] = readFileSync(`${call}.args`, 'utf8').split('\0').slice(0, -1)
    const [status, output] = await engine.answer(id, cwd, args).then(
      (text) => [0, text] as const,
      (error: Error) => [1, `${error.message}\n`] as const,
    )
    if (!existsSync(folder)) return
    writeFileSync(`${call}.out`, output)
    writeFileSync(`${call}.reply`, `${status}\n`, { flag: 'r+' })
  }
  createInterface(calls).on('line', (id) => void reply(id))
  vi.stubEnv('PATH', [folder, process.env['PATH']].join(delimiter))
  afterAll(async () => {
    vi.unstubAllEnvs()
    calls.destroy()
    await engine.close()
    rmSync(folder, { recursive: true })
  })
  return { failedLogins: () => engine.openbao.failedLogins }
}
