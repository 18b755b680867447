/**
 * Simulates separate machines. Each is an SSH server in a sandbox with its own files, users, processes and loopback
 * address. The machines share the network and, read-only, the host's programs. Stopping a machine stops everything
 * running on it.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { vi } from 'vitest'
import { type Ran, run } from '../airflow/airflow.helper.ts'
import { type Child, startChild } from '../airflow/child.helper.ts'
import { bwrapArguments, containerProblem, IS_ROOT, type Mount } from '../airflow/container.helper.ts'
import { freePort } from '../ports.helper.ts'

const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** Returns the reason why machines with these programs cannot run on this host, or undefined if they can. */
export function machinesProblem(programs: readonly string[]): string | undefined {
  const isMissing = (name: string) => spawnSync('sh', ['-c', 'command -v "$0"', name], { env: { PATH } }).status !== 0
  const missing = ['sshd', 'ssh', ...programs].filter(isMissing)
  if (missing.length > 0) return `not installed: ${missing.join(', ')}`
  return IS_ROOT ? containerProblem() : 'only root can run machines that have several users'
}

export interface MachineOptions {
  /** Files and folders of the host to mount read-only. */
  readonly programs?: readonly Pick<Mount, 'source' | 'target'>[]
  /** Shell scripts for /usr/local/bin, by name. */
  readonly scripts?: Readonly<Record<string, string>>
}

export interface Machine {
  readonly address: string
  /** Root's home folder, which has the same path on the host. */
  readonly home: string
  /** The host path of the machine's /opt. */
  readonly opt: string
  /** Runs a shell script as root. */
  run(script: string): Promise<Ran>
  /** Starts a command whose stdin and stdout the test controls. */
  start(command: string): Child
  stop(): Promise<unknown>
}

const USERS = { sshd: 101, openbao: 102, vault: 103, airflow: 104 }

/** Returns a function that starts a machine. Only the first machine has the SSH key for logging in to the others. */
export async function machinesIn(
  folder: string,
): Promise<(name: string, options?: MachineOptions) => Promise<Machine>> {
  const port = await freePort()
  const [key, hostKey] = [join(folder, 'key'), join(folder, 'host-key')]
  for (const file of [key, hostKey]) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file])
  const knownHosts = `* ${readFileSync(`${hostKey}.pub`, 'utf8')}`
  // The default key exchange takes ten times the CPU time.
  const settings = `Port ${port}\nKexAlgorithms curve25519-sha256\n`
  writeFileSync(join(folder, 'known_hosts'), knownHosts)
  const client = `IdentityFile ${key}\nIdentitiesOnly yes\nUserKnownHostsFile ${folder}/known_hosts\nBatchMode yes\n`
  writeFileSync(join(folder, 'ssh_config'), settings + client)
  let count = 0

  return async (name, { programs = [], scripts = {} } = {}) => {
    count += 1
    // The address is derived from the port, which no other test uses, so the address is unique too.
    const address = `127.${port >> 8}.${port & 255}.${count}`
    const disk = join(folder, name)
    const home = join(disk, 'home')
    const users = Object.entries(USERS)
    const files = {
      'etc/passwd': `root:*:0:0::${home}:/bin/sh\n${users.map(([user, id]) => `${user}:*:${id}:${id}::/:/bin/false\n`).join('')}`,
      'etc/group': `root:*:0:\n${users.map(([user, id]) => `${user}:*:${id}:\n`).join('')}`,
      'etc/ssh/ssh_config': settings,
      'etc/ssh/ssh_known_hosts': knownHosts,
      'etc/ssh/sshd_config': `${settings}ListenAddress ${address}\nHostKey /etc/ssh/host-key\nStrictModes no\n`,
      'home/.ssh/authorized_keys': readFileSync(`${key}.pub`, 'utf8'),
      'bin/systemctl': readFileSync(join(import.meta.dirname, 'systemctl.sh'), 'utf8'),
      ...Object.fromEntries(Object.entries(scripts).map(([script, text]) => [`bin/${script}`, `#!/bin/sh\n${text}\n`])),
    }
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(disk, file)), { recursive: true })
      writeFileSync(join(disk, file), text)
      chmodSync(join(disk, file), file.startsWith('bin/') ? 0o755 : 0o644)
    }
    mkdirSync(join(disk, 'opt'))
    for (const inner of ['opt', 'bin']) chmodSync(join(disk, inner), 0o755)
    copyFileSync(hostKey, join(disk, 'etc/ssh/host-key'))
    if (count === 1) copyFileSync(key, join(home, '.ssh/id_ed25519'))

    const own = ['etc/passwd', 'etc/group', 'etc/ssh', 'opt'].map((path) => [join(disk, path), `/${path}`] as const)
    const mounts = [...own, [join(disk, 'bin'), '/usr/local/bin'] as const, [home, home] as const]
    const root = { uid: 0, gid: 0 }
    const container = {
      image: {
        environment: { PATH },
        user: root,
        workingDir: '/',
        programs: programs.map((one) => ({ ...one, readOnly: true })),
        writable: [],
      },
      environment: {},
      user: root,
      workingDir: '/',
      mounts: mounts.map(([source, target]) => ({ source, target, readOnly: false })),
      hosts: [],
    }
    const boot =
      'umask 022; mkdir -p /run/sshd /etc/systemd/system /etc/logrotate.d /etc/haproxy; exec "$(command -v sshd)" -D -e'
    const server = startChild('bwrap', bwrapArguments(container, ['sh', '-ec', boot], disk))
    await vi.waitFor(
      () => {
        if (!server.said().includes('Server listening')) throw new Error(`${name} did not start: ${server.said()}`)
      },
      { timeout: 60_000 },
    )
    const ssh = ['-F', join(folder, 'ssh_config'), `root@${address}`]
    return {
      address,
      home,
      opt: join(disk, 'opt'),
      run: (script) => run('ssh', [...ssh, `set -e\n${script}`]),
      start: (command) => startChild('ssh', [...ssh, command], { reads: true }),
      stop: () => server.stop(),
    }
  }
}
