/** Finds the path of a file that this process has open. */
import { existsSync, fstatSync, realpathSync, statSync } from 'node:fs'
import { run } from './run.ts'

/** Returns the file's real path, or undefined if no path is known to lead to that very file. */
export async function descriptorPath(
  descriptor: number,
  platform: NodeJS.Platform = process.platform,
): Promise<string | undefined> {
  const path = platform === 'darwin' ? await askLsof(descriptor) : `/proc/self/fd/${descriptor}`
  if (path === undefined || !existsSync(path)) return undefined
  const [open, named] = [fstatSync(descriptor, { bigint: true }), statSync(path, { bigint: true })]
  return open.dev === named.dev && open.ino === named.ino ? realpathSync(path) : undefined
}

/** On macOS, the entries of /dev/fd are not links, and Node does not offer `fcntl(F_GETPATH)`. */
async function askLsof(descriptor: number): Promise<string | undefined> {
  const args = ['-nP', '-a', '-p', String(process.pid), '-d', String(descriptor), '-Fn']
  const { stdout } = await run('lsof', args, { env: { PATH: '/usr/sbin:/usr/bin', LC_ALL: 'C' }, timeoutMs: 20_000 })
  // lsof prints each byte outside ASCII as \xNN.
  return /^n(\/.*)$/m
    .exec(stdout)?.[1]
    ?.replaceAll(/(?:\\x[\da-f]{2})+/g, (bytes) => Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString())
}
