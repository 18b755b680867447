/**
 * An ordinary user who has `plenum` and can use Docker. Root would hide permission faults, so tests that run as root
 * switch to another user ID, with its own copies of what it could not read in root's folders.
 */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { root } from '../../scripts/setup.mjs'

const isRoot = process.getuid() === 0
const uid = isRoot ? 1500 : process.getuid()

/** Waits for the end of its input, so it also cleans up when the tests are interrupted or killed. */
const GUARD = 'cat; exec "$@"'
const CLEAN_UP = `docker compose down -v -t 0 >down.log 2>&1 || grep -q "no configuration file" down.log || failed=1
[ ! -f plenum.yaml ] || plenum down >>down.log 2>&1 || failed=1
[ -z "$failed" ] && rm -rf "$0"`

export interface User {
  readonly uid: number
  /** Runs a shell command in the project and returns its output. Rejects unless the exit status is 0. */
  run(line: string): Promise<{ stdout: string; stderr: string }>
  /** Removes the project's containers and volumes, stops its Vault, and deletes the user's files. */
  remove(): Promise<void>
}

/**
 * Creates a user who owns a copy of `project`, in a folder called `name`. `wrapper` runs a command where the engine is,
 * for a test that must outlive the engine.
 */
export function userWith(project: string, name: string, wrapper: string[] = []): User {
  const home = mkdtempSync(join(tmpdir(), 'plenum-user-'))
  const [bin, cwd] = [join(home, 'bin'), join(home, name)]
  cpSync(project, cwd, { recursive: true })
  mkdirSync(bin)
  const { through, settings } = isRoot ? asOtherUser(home, wrapper) : asCurrentUser(home)
  const env = { ...settings, HOME: home, PATH: `${bin}${delimiter}${process.env['PATH']}` }
  const [program, ...shell] = [...wrapper, ...through, 'sh']
  const guard = spawn('sh', ['-c', GUARD, 'guard', program, ...shell, '-c', CLEAN_UP, home], {
    cwd,
    env,
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const removed = once(guard, 'exit')
  return {
    uid,
    async remove() {
      guard.stdin.end()
      const [status] = await removed
      if (status !== 0) throw new Error(`cannot remove ${cwd}: see down.log there`)
    },
    run(line) {
      const running = promisify(execFile)(program, [...shell, '-ec', line], { cwd, env, maxBuffer: 2 ** 26 })
      running.child.stdin.end()
      return running
    },
  }
}

function asCurrentUser(home: string) {
  symlinkSync(join(root, 'bin/plenum.js'), join(home, 'bin/plenum'))
  symlinkSync(process.execPath, join(home, 'bin/node'))
  const own = Object.entries(process.env).filter(([name]) => name.startsWith('DOCKER_'))
  return { through: [], settings: { DOCKER_CONFIG: join(homedir(), '.docker'), ...Object.fromEntries(own) } }
}

function asOtherUser(home: string, wrapper: string[]) {
  const [program, ...before] = [...wrapper, 'env']
  const output = (...args: string[]) => execFileSync(program, [...before, ...args], { encoding: 'utf8' }).trim()
  const docker = (...args: string[]) => JSON.parse(output('docker', ...args))
  const copy = (from: string, to: string) => cpSync(from, join(home, to), { recursive: true, dereference: true })
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))
  const needed = Object.keys(packages).filter((path) => path && !packages[path].dev && existsSync(join(root, path)))
  for (const path of ['bin', 'dist', 'package.json', ...needed]) copy(join(root, path), join('plenum', path))
  symlinkSync(join(home, 'plenum/bin/plenum.js'), join(home, 'bin/plenum'))
  copy(process.execPath, 'bin/node')
  for (const { Name, Path } of docker('info', '--format', '{{json .ClientInfo.Plugins}}'))
    if (Name === 'compose' || Name === 'buildx') copy(Path, `.docker/cli-plugins/docker-${Name}`)
  execFileSync('chown', ['-R', `${uid}:${uid}`, home])

  const host = docker('context', 'inspect', '--format', '{{json .Endpoints.docker.Host}}')
  const groups = host.startsWith('unix:')
    ? `--groups=${output('stat', '-Lc%g', new URL(host).pathname)}`
    : '--clear-groups'
  return {
    through: ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, groups, 'env', '-u', 'DOCKER_CONFIG'],
    settings: { DOCKER_HOST: host },
  }
}
