/**
 * Simulates a container without a Docker engine: a plain process in a mount namespace (bubblewrap) that sees only the
 * system's programs, its image's folders and its mounts. It uses the host's network, so ports are not mapped. Only root
 * can switch users. For other users, the process reports the container's user ID but has the file permissions of the
 * user who runs the tests.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { type AirflowLine, pythonOf } from './airflow.helper.ts'

export interface Mount {
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
}

export interface User {
  readonly uid: number
  readonly gid: number
}

/** The settings and files that a real image would provide. */
export interface Image {
  readonly environment: Readonly<Record<string, string>>
  readonly user: User
  readonly workingDir: string
  readonly programs: readonly Mount[]
  /** Writable folders, which are empty at each start. */
  readonly writable: readonly string[]
}

export interface Container {
  readonly image: Image
  readonly environment: Readonly<Record<string, string>>
  readonly user: User
  readonly workingDir: string
  readonly mounts: readonly Mount[]
  /** Host names that resolve to 127.0.0.1. */
  readonly hosts: readonly string[]
}

export const IS_ROOT: boolean = process.getuid?.() === 0

const SYSTEM_PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/**
 * The system paths to mount. Mounting all of /usr and /etc read-only would prevent mounts at targets such as
 * /usr/local/airflow.
 */
const SYSTEM = [
  ...['bin', 'sbin', 'lib', 'lib64'].flatMap((name) => [`/${name}`, `/usr/${name}`]),
  '/usr/share',
  '/etc/alternatives',
  '/etc/ld.so.cache',
  '/etc/ssl/certs',
].flatMap((path) => ['--ro-bind-try', path, path])

const NAMESPACES = ['--unshare-pid', '--die-with-parent', '--proc', '/proc', '--dev', '/dev']

/**
 * Returns a simulated Airflow image. The virtual environment and its base interpreter keep their host paths, because
 * their symlinks and scripts refer to those paths.
 */
export function airflowImage(line: AirflowLine, home = '/opt/airflow'): Image {
  const venv = realpathSync(join(pythonOf(line), '../..'))
  const base = dirname(/^home = (.*)/m.exec(readFileSync(join(venv, 'pyvenv.cfg'), 'utf8'))?.[1] ?? '/usr/bin')
  const folders = ['/', '/usr'].includes(base) ? [venv] : [venv, base]
  return {
    environment: { AIRFLOW_HOME: home, HOME: '/home/airflow', LANG: 'C.UTF-8', PATH: `${venv}/bin:${SYSTEM_PATH}` },
    user: { uid: 50_000, gid: 0 },
    workingDir: home,
    programs: folders.map((path) => ({ source: path, target: path, readOnly: true })),
    writable: [home, '/home/airflow'],
  }
}

export function openBaoImage(): Image {
  return {
    environment: { HOME: '/home/openbao', PATH: SYSTEM_PATH },
    user: { uid: 100, gid: 1000 },
    workingDir: '/',
    programs: [{ source: PROGRAMS.openbao, target: '/usr/local/bin/bao', readOnly: true }],
    writable: ['/home/openbao'],
  }
}

/** Returns the reason containers cannot run on this machine, or `undefined` if they can. */
export function containerProblem(): string | undefined {
  const { error, status, stderr } = spawnSync('bwrap', [
    ...NAMESPACES,
    ...SYSTEM,
    ...asUser({ uid: 1, gid: 1 }),
    'true',
  ])
  if (error !== undefined) return 'bwrap (bubblewrap) is not on PATH'
  return status === 0 ? undefined : `bwrap cannot create a mount namespace here: ${String(stderr).trim()}`
}

/** Returns the `bwrap` arguments that run `argv` in the container. Writes the files for /etc under `scratch`. */
export function bwrapArguments(container: Container, argv: readonly string[], scratch: string): string[] {
  const { image, user, workingDir } = container
  const environment = { ...image.environment, ...container.environment }
  const etc = mkdtempSync(join(scratch, 'etc-'))
  const files = Object.entries({
    hosts: ['localhost', ...container.hosts].map((name) => `127.0.0.1 ${name}\n`).join(''),
    'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files\n',
    // The entrypoint of Airflow's image also adds such a line for an unknown user ID.
    passwd: `default:x:${user.uid}:${user.gid}::${environment['HOME']}:/bin/sh\n`,
  }).map(([name, text]) => {
    writeFileSync(join(etc, name), text, { mode: 0o644 })
    return { source: join(etc, name), target: `/etc/${name}`, readOnly: true }
  })
  // Mount parent folders before their children.
  const mounts = [...image.programs, ...files, ...container.mounts].sort((a, b) => a.target.length - b.target.length)
  const folders = ['/usr', '/etc/ssl', workingDir, ...image.writable, ...mounts.map(({ target }) => dirname(target))]
  return [
    ...NAMESPACES,
    ...['/tmp', ...image.writable].flatMap((path) => ['--perms', '1777', '--tmpfs', path]),
    // Create the parent folders explicitly, because the ones that bwrap creates can be inaccessible to other users.
    ...folders.flatMap((path) => ['--perms', '0755', '--dir', path]),
    ...SYSTEM,
    ...mounts.flatMap(({ source, target, readOnly }) => [readOnly ? '--ro-bind' : '--bind', source, target]),
    '--chdir',
    workingDir,
    ...asUser(user),
    'env',
    '-i',
    ...Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    ...argv,
  ]
}

function asUser({ uid, gid }: User): string[] {
  if (!IS_ROOT) return ['--unshare-user', '--uid', String(uid), '--gid', String(gid)]
  const setpriv = existsSync('/usr/bin/setpriv') ? '/usr/bin/setpriv' : '/bin/setpriv'
  // Drop all capabilities: in a real container, root cannot remount a read-only folder.
  return [setpriv, `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--inh-caps=-all', '--bounding-set=-sys_admin']
}
