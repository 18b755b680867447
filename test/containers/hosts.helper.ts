/**
 * Hosts that boot systemd, in containers on a network of their own with no route out. `.ci/host-image` builds the image.
 *
 *     skip(NO_HOSTS !== undefined, NO_HOSTS)
 *     const site = newSite()
 *     onTestFinished(site.remove)
 *     const [laptop, server] = await site.start({ laptop: ['operator'], vault: [], airflow: ['airflow'] })
 *     await laptop.run('ssh root@vault.example.com plenum --version')
 *
 * Every host has sshd, Node in /opt/node, age, logrotate, bubblewrap, and this checkout's build of Plenum in /usr/local.
 */
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { cache, root } from '../../scripts/setup.mjs'
import { NO_ENGINE } from './engine.helper.ts'

const IMAGE = 'plenum-test-host'

export const NO_HOSTS: string | undefined =
  NO_ENGINE ??
  (spawnSync('docker', ['image', 'inspect', IMAGE]).status === 0
    ? undefined
    : `needs the image ${IMAGE}: run .ci/host-image`)

/** The password of the database user `postgres`, on a host with that role. */
export const POSTGRES_PASSWORD = 'made-up-superuser-password'

const AIRFLOW_UNIT = `[Unit]
Description=Airflow scheduler

[Service]
User=airflow
Environment=AIRFLOW__CORE__LOAD_EXAMPLES=false AIRFLOW__CORE__PARALLELISM=1
Environment=AIRFLOW_HOME=/home/airflow/airflow PATH=/home/airflow/.local/bin:/usr/local/bin:/usr/bin:/bin:$PATH
EnvironmentFile=-/etc/default/airflow
ExecStart=/home/airflow/.local/bin/airflow scheduler
Restart=always

[Install]
WantedBy=multi-user.target`

/** What each role adds to a host, as a script for root. */
const ROLES = {
  /** The user `operator`, who is root on the other hosts through SSH. Commands run as this user, in `~/hub`. */
  operator: `useradd --create-home --shell /bin/bash --gid users operator
    install -d -o operator -m 700 ~operator/.ssh
    install -d -o operator ~operator/hub
    install -o operator -m 600 /root/operator-key ~operator/.ssh/id_ed25519
    echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts`,
  vault: 'ln -s /opt/programs/vault /usr/bin/vault',
  openbao: 'ln -s /opt/programs/bao /usr/bin/bao',
  /** The folder /mnt/backups, which all hosts with this role share. */
  backups: 'mountpoint --quiet /mnt/backups',
  /** Root can use the tests' own engine. */
  docker: 'ln -s /opt/docker.sock /run/docker.sock',
  /** Enabled with Debian's configuration, as after `apt-get install`. */
  haproxy: 'systemctl enable --now haproxy',
  postgres: `echo "listen_addresses = '*'" >>/etc/postgresql/15/main/postgresql.conf
    echo 'host all all all scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
    systemctl enable --now postgresql postgresql@15-main
    cd / && runuser -u postgres -- psql -qc "ALTER ROLE postgres PASSWORD '${POSTGRES_PASSWORD}'"`,
  /** A scheduler that runs as the user `airflow`, under `airflow.service`. */
  airflow: `echo '${AIRFLOW_UNIT}' >/etc/systemd/system/airflow.service
    systemctl enable --now airflow`,
} as const

export type Role = keyof typeof ROLES

export interface Ran {
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  /** Default: `operator` on a host with that role, otherwise root. */
  readonly user?: string
  readonly stdin?: string
}

/** Gets what a terminal has shown since the last answer. Returns the keys to press, or undefined to wait. */
export type Answer = (shown: string) => string | undefined

export interface Host {
  /** Such as `vault.example.com`. */
  readonly name: string
  readonly container: string
  /** Runs a Bash script with `-e -o pipefail`. Rejects unless the exit status is 0. */
  run(this: void, script: string, options?: RunOptions): Promise<Ran>
  /** Like `run`, but returns any exit status. */
  attempt(this: void, script: string, options?: RunOptions): Promise<Ran>
  /** Runs a script in a terminal, and returns what the terminal showed. Rejects unless the exit status is 0. */
  type(this: void, script: string, answer: Answer, user?: string): Promise<string>
  /** Runs a script as Airflow's user, with the environment of the running `airflow.service`. */
  asAirflow(this: void, script: string): Promise<Ran>
  /** The journal of all boots, for one unit or pattern, or for the whole host. */
  journal(this: void, unit?: string): Promise<string>
  reboot(this: void): Promise<void>
  delete(this: void): Promise<void>
}

export interface Site {
  /** This machine's address on the hosts' network. */
  readonly gateway: string
  /** Boots hosts, and returns them in the given order. The key `vault` names the host `vault.example.com`. */
  start(this: void, hosts: Record<string, readonly Role[]>): Promise<Host[]>
  remove(this: void): Promise<void>
}

/** Waits for the end of its input, so it also cleans up when the tests are interrupted or killed. */
const GUARD = `cat
docker ps --all --quiet --filter "label=plenum-test-site=$0" | xargs -r docker rm --force --volumes
docker network rm "$0" && rm -rf "$1"`

export function newSite(id: string = `plenum-site-${randomBytes(4).toString('hex')}`): Site {
  const folder = join(cache, id)
  const subnet = `10.${randomInt(128, 256)}.${randomInt(256)}`
  execFileSync('docker', ['network', 'create', '--internal', `--subnet=${subnet}.0/24`, id])
  const guard = spawn('sh', ['-c', GUARD, id, folder], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
  const removed = once(guard, 'exit')
  // As with real DNS, a name resolves while its host is down, and to the same address after a reboot.
  const addresses = new Map<string, string>()

  async function boot(short: string, roles: readonly Role[]): Promise<Host> {
    const name = `${short}.example.com`
    const installed = join(folder, short)
    const host = hostIn(`${id}-${short}`, name, roles.includes('operator') ? 'operator' : 'root')
    placePackage(root, installed)
    await succeed([
      ...'run --detach --cgroupns=private --cap-add=SYS_ADMIN --cap-add=IPC_LOCK --cap-drop=MKNOD'.split(' '),
      ...'--security-opt=seccomp=unconfined --tmpfs=/run --tmpfs=/run/lock'.split(' '),
      `--name=${host.container}`,
      `--hostname=${name}`,
      `--label=plenum-test-site=${id}`,
      `--network=${id}`,
      `--ip=${addresses.get(name)}`,
      ...[...addresses].map(([other, address]) => `--add-host=${other}:${address}`),
      `--volume=${installed}:/usr/local/lib/node_modules/plenum:ro`,
      ...(roles.includes('backups') ? [`--volume=${join(folder, '.backups')}:/mnt/backups`] : []),
      ...(roles.includes('docker') ? engineVolumes() : []),
      IMAGE,
    ])
    await booted(host)
    await host.run(roles.map((role) => ROLES[role]).join('\n'), { user: 'root' })
    return host
  }

  return {
    gateway: `${subnet}.1`,
    start(hosts) {
      for (const name of Object.keys(hosts).map((short) => `${short}.example.com`))
        if (!addresses.has(name)) addresses.set(name, `${subnet}.${addresses.size + 10}`)
      return Promise.all(Object.entries(hosts).map(([short, roles]) => boot(short, roles)))
    },
    async remove() {
      guard.stdin.end()
      const [status] = await removed
      if (status !== 0) throw new Error(`cannot remove the containers, the network or the folder of ${id}`)
    },
  }
}

function engineVolumes(): string[] {
  const script = 'command -v docker; docker context inspect --format {{.Endpoints.docker.Host}}'
  const [program, socket] = execFileSync('sh', ['-ec', script], { encoding: 'utf8' }).split('\n')
  return [`--volume=${program}:/usr/bin/docker:ro`, `--volume=${socket.replace('unix://', '')}:/opt/docker.sock`]
}

const IN_AIRFLOW_SERVICE = `mapfile -d '' settings </proc/"$(systemctl show --value -p MainPID airflow)"/environ
exec env -i "\${settings[@]}" bash -e -o pipefail`

function hostIn(container: string, name: string, usualUser: string): Host {
  const exec = (script: string, user: string = usualUser): string[] => {
    const shell = ['bash', '-e', '-o', 'pipefail', '-c', `cd ~/hub 2>/dev/null || cd ~ 2>/dev/null || cd /\n${script}`]
    return ['exec', '--interactive', `--user=${user}`, `--env=USER=${user}`, container, ...shell]
  }
  const host: Host = {
    name,
    container,
    run: (script, { user, stdin } = {}) => succeed(exec(script, user), stdin, `${name}: ${script}`),
    attempt: (script, { user, stdin } = {}) => docker(exec(script, user), stdin),
    type: (script, answer, user) => converse(exec(inTerminal(script), user), answer, `${name}: ${script}`),
    asAirflow: (script) => docker(exec(IN_AIRFLOW_SERVICE, 'airflow'), script),
    async journal(unit) {
      const only = unit === undefined ? '' : `--unit='${unit}'`
      return (await host.run(`journalctl --no-pager --all ${only}`, { user: 'root' })).stdout
    },
    async reboot() {
      await succeed(['restart', '--time=120', container])
      await booted(host)
    },
    async delete() {
      await succeed(['rm', '--force', '--volumes', container])
    },
  }
  return host
}

/** A failed unit does not fail the boot: the tests look at the units that they care about. */
async function booted(host: Host): Promise<void> {
  const wait = `for _ in $(seq 600); do [ -S /run/dbus/system_bus_socket ] && break; sleep 0.1; done
    [[ $(timeout 240 systemctl is-system-running --wait) =~ running|degraded ]]`
  await host.run(wait, { user: 'root' })
}

/** Fills `to` with what npm would install: the package's files and its production dependencies. */
function placePackage(from: string, to: string): void {
  const read = (file: string) => JSON.parse(readFileSync(join(from, file), 'utf8'))
  const { packages } = read('package-lock.json')
  const needed = Object.keys(packages).filter((path) => path.lastIndexOf('node_modules/') === 0 && !packages[path].dev)
  const copy = (paths: string[], ...how: string[]) => {
    const present = paths.filter((path) => existsSync(join(from, path)))
    execFileSync('cp', ['--recursive', '--dereference', '--parents', ...how, ...present, to], { cwd: from })
  }
  mkdirSync(to, { recursive: true })
  for (const entry of readdirSync(to)) rmSync(join(to, entry), { recursive: true })
  // A new link changes a file's ctime, which the maintenance service would take for an upgrade.
  copy(['package.json', ...read('package.json').files])
  copy(needed, '--link')
}

function inTerminal(script: string): string {
  const quoted = `set -e -o pipefail; stty columns 200 rows 50\n${script}`.replaceAll("'", "'\\''")
  return `SHELL=/bin/bash TERM=xterm exec timeout 600 script --quiet --return --command '${quoted}' /dev/null`
}

async function converse(args: string[], answer: Answer, what: string): Promise<string> {
  const child = spawn('docker', args)
  let [output, answered] = ['', 0]
  let pause: NodeJS.Timeout | undefined
  const plain = (from: number) => stripVTControlCharacters(output.slice(from)).replaceAll('\r', '')
  const reply = () => {
    const keys = answer(plain(answered))
    if (keys === undefined) return
    answered = output.length
    child.stdin.write(keys)
  }
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text
      // A program may print its question before it turns the echo off.
      clearTimeout(pause)
      pause = setTimeout(reply, 500)
    })
  const [status] = await once(child, 'close')
  clearTimeout(pause)
  if (status !== 0) throw new Error(`${what}\nexit status ${status}\n${plain(0)}`)
  return plain(0)
}

function docker(args: string[], stdin: string = ''): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const child = execFile('docker', args, { maxBuffer: 2 ** 28 }, (error, stdout, stderr) => {
      const status = error === null ? 0 : error.code
      if (typeof status === 'number') resolve({ status, stdout, stderr })
      else reject(error)
    })
    // A script may end without reading its input.
    child.stdin.on('error', (error: NodeJS.ErrnoException) => error.code === 'EPIPE' || reject(error))
    child.stdin.end(stdin)
  })
}

async function succeed(args: string[], stdin?: string, what: string = `docker ${args.join(' ')}`): Promise<Ran> {
  const ran = await docker(args, stdin)
  if (ran.status !== 0) throw new Error(`${what}\nexit status ${ran.status}\n${ran.stdout}${ran.stderr}`)
  return ran
}
