/**
 * Rotates with the user's own program, which gets the stage as its last argument and the value on standard input. Its
 * output is dropped, because it may quote the value in any encoding.
 */
import { spawn } from 'node:child_process'
import { type Credential, ProviderError, type Rotator } from './rotator.ts'

const TIMEOUT_MS = 120_000

export function commandRotator(
  [program = '', ...args]: readonly string[],
  cwd: string,
  told: NodeJS.ProcessEnv,
): Rotator {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:VAULT|BAO)_/.test(name))
  const env = { ...Object.fromEntries(inherited), ...told }
  const run = (stage: string, { value }: Credential): Promise<void> =>
    new Promise((resolve, reject) => {
      const fail = (how: string): void => reject(new ProviderError(`${program} ${stage} ${how}`))
      const child = spawn(program, [...args, stage], { cwd, env, stdio: ['pipe', 'ignore', 'ignore'] })
      const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS)
      child.once('error', ({ code }: NodeJS.ErrnoException) => fail(`could not be started (${code})`))
      child.once('close', (status, signal) => {
        clearTimeout(timer)
        if (status === 0) resolve()
        else fail(child.killed ? 'took too long' : `ended with ${signal ?? `status ${status}`}`)
      })
      // A program that does not need the value may end before it is written.
      child.stdin.on('error', ({ code }: NodeJS.ErrnoException) => {
        if (code !== 'EPIPE') fail(`did not get its input (${code})`)
      })
      child.stdin.end(value.reveal())
    })
  return { set: ({ next }) => run('set', next), test: (one) => run('test', one), retire: (old) => run('retire', old) }
}
