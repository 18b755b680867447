/**
 * Follows docs/operate/cluster.md and the scripts in docs/reference/servers.md with the example hub. The operator, the
 * three nodes, the balancer and a real Airflow each run on a machine that shares no folder with the others. Between
 * steps, the leader is killed in the middle of a command while Airflow is reading. `npm run soak -- production` kills
 * it at more points, and also runs HashiCorp Vault.
 */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Agent, fetch } from 'undici'
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { parse, parseDocument } from 'yaml'
import { environmentOf, pythonOf } from '../airflow/airflow.helper.ts'
import { type Backend, backendOf } from '../airflow/backend.helper.ts'
import { airflowImage } from '../airflow/container.helper.ts'
import { freePort } from '../ports.helper.ts'
import { type AirflowTables, endWriters, sqliteTables } from '../support/airflow-edits.helper.ts'
import { usePlaces, work } from '../support/hub-place.helper.ts'
import { type Machine, machinesIn, machinesProblem } from '../support/machines.helper.ts'
import { PLENUM_IN_SHELL, runPlenum } from '../support/plenum.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'

usePlaces()

vi.setConfig({ testTimeout: 400_000 })
const PATIENT = { timeout: 120_000, interval: 200 }
const SOAK = process.env['PLENUM_TEST_PRODUCTION']
const SERVER = SOAK === 'vault' ? 'vault' : 'openbao'
const root = join(import.meta.dirname, '../..')
const home = join(work, 'operator/home')
const hub = join(home, 'hub')
const env = { HOME: home, PLENUM_OPENBAO: PROGRAMS.openbao, PLENUM_VAULT: PROGRAMS.vault }
const problem = machinesProblem(['age-keygen', 'haproxy', 'rrsync', 'logrotate', pythonOf('3.3')])
const SHARES =
  SERVER === 'vault' ? ` --identity ${home}/plenum-safe/platform.key --identity ${home}/plenum-safe/security.key` : ''

/** Adapts the commands for HashiCorp Vault, as the docs describe. Returns them unchanged for OpenBao. */
function forServer(commands: string): string {
  if (SERVER === 'openbao') return commands
  return commands
    .replaceAll('openbao', 'vault')
    .replaceAll('bao-', 'vault-')
    .replaceAll(/^cp .*seal\.key.*\n| \S+seal\.key$/gm, '')
    .replaceAll(/--prove|backup restore/g, `$&${SHARES}`)
}

/** Returns the shell blocks of a page, or only those of the section with this heading. */
function blocksOf(page: string, heading = ''): string[] {
  const sections = readFileSync(join(root, 'docs', page), 'utf8').split(/^## /m)
  const text = sections.filter((section) => section.startsWith(heading)).join('')
  return [...text.matchAll(/```sh\n([^`]+)```/g)].map(([, commands = '']) => forServer(commands))
}

const [names = '', keys, install, harden, move, backups, checks = '', destroy, restore, ...others] =
  blocksOf('operate/cluster.md')
const [fetchScript = '', setUpFetch, drill, ...moreOnLogs] = blocksOf('reference/servers.md', 'Copy the audit logs')
const review = checks.replace('# exits with status 1', '&& exit 9')
/** The commands of `checks` that are repeated later. */
const [fetchLogs = '', , , shortReview = '', monitor = ''] = checks.split('\n')
const scriptWith = (text: string) => blocksOf('reference/servers.md').find((block) => block.includes(text)) ?? ''

let machines: Machine[] = []
let operator: Machine
let balancer: Machine
let worker: Machine
let nodes: Machine[]
/** The variables of the operator's shell. */
let variables: string
let token: string
let agent: Agent | undefined
let airflow: Backend | undefined
let tables: AirflowTables
/** The values of the variables that a command has reported as written, by ID. */
const acknowledged = new Map<string, string>()

beforeEach(({ skip }) => skip(problem !== undefined, problem))
beforeAll(async () => {
  if (problem !== undefined) return
  const start = await machinesIn(work)
  const inPlace = (path: string) => ({ source: path, target: path })
  const server = { source: PROGRAMS[SERVER], target: `/usr/local/bin/${SERVER === 'vault' ? 'vault' : 'bao'}` }
  const plenumFiles = ['dist', 'node_modules', 'package.json'].map((name) => join(root, name))
  operator = await start('operator', {
    programs: [server, ...[process.execPath, ...plenumFiles].map(inPlace)],
    scripts: {
      plenum: `exec ${PLENUM_IN_SHELL} "$@"`,
      crontab: 'if [ "$1" = - ]; then cat > ~/crontab; else exit 1; fi',
    },
  })
  nodes = await Promise.all([1, 2, 3].map((n) => start(`node-${n}`, { programs: [server] })))
  balancer = await start('balancer')
  worker = await start('airflow', { programs: [...airflowImage('3.3').programs, inPlace(join(root, 'test/airflow'))] })
  machines = [operator, ...nodes, balancer, worker]
  const addresses = machines.slice(1).map(({ address }) => address)
  variables = names.replaceAll(/[\w-]+\.example\.com/g, () => addresses.shift() ?? '')
  tables = await sqliteTables(mkdtempSync(join(work, 'airflow-')))
  for (const name of ['plenum.yaml', '.env.example']) cpSync(join(root, 'examples/hub', name), join(hub, name))
  writeFileSync(join(hub, 'install-node.sh'), scriptWith('install-node.sh'))
  writeFileSync(join(hub, 'send-certificate.sh'), scriptWith('PLENUM_NODE_HOST'))
  writeFileSync(join(hub, 'fetch-audit-logs.sh'), fetchScript)
})
afterAll(async () => {
  endWriters()
  await Promise.all([airflow?.stop(), agent?.destroy()])
  await Promise.all(machines.map((machine) => machine.stop()))
})

const read = (name: string) => readFileSync(join(hub, name), 'utf8')

/** Runs commands on the operator's machine and returns their stdout and stderr. */
async function shell(script = 'false', expected = 0): Promise<string> {
  const { status, out, errors } = await operator.run(`cd hub\n${variables}${script}`)
  expect(out + errors).not.toContain('canary')
  expect(status, `${script}\n${out}${errors}`).toBe(expected)
  return `${out}\n${errors}`
}

async function on(machine: Machine | undefined, script: string): Promise<string | undefined> {
  const ran = await machine?.run(script)
  expect(ran?.status, ran?.errors).toBe(0)
  return ran?.out
}

/** Runs a Plenum command that is not from the docs. This is faster than `shell` and uses the same operator files. */
async function plenum(words: string): Promise<void> {
  const { status, stdout, stderr } = await runPlenum(words.split(' '), { cwd: hub, env })
  expect(stdout + stderr).not.toContain('canary')
  expect(status, `plenum ${words}: ${stdout}${stderr}`).toBe(0)
}

function declare(path: string[], value: unknown): void {
  const document = parseDocument(read('plenum.yaml'))
  document.setIn(path, value)
  writeFileSync(join(hub, 'plenum.yaml'), String(document))
}

/** Reads a path through the balancer, using a plain HTTP client instead of Plenum's. */
function get(path: string): Promise<Record<string, never>> {
  const dispatcher = (agent ??= new Agent({ connect: { ca: read('cluster/prod/ca.pem') }, connections: 4 }))
  return vi.waitFor(async () => {
    const answer = await fetch(`https://${balancer.address}:8200/v1/${path}`, {
      dispatcher,
      headers: { 'X-Vault-Token': token },
    })
    const text = await answer.text()
    if (answer.status >= 500) throw new Error(text)
    return JSON.parse(text)
  }, PATIENT)
}

async function expectEverything(): Promise<void> {
  const history = [1, 2, 3].map((n) => [`project_market_feed_token?version=${n}`, `canary-${n}`])
  for (const [id, value] of [...history, ...acknowledged])
    expect(await get(`secret/data/airflow/variables/${id}`), id).toMatchObject({ data: { data: { value } } })
}

const ask = async () => airflow?.ask('variable', 'project_market_feed_token')

it('takes the example hub from config to a hardened cluster, with all its versions', async () => {
  expect([...others, ...moreOnLogs]).toEqual([])
  for (const n of [1, 2, 3]) {
    writeFileSync(join(hub, '.env'), `FEED_TOKEN=canary-${n}\n`)
    await shell(n === 1 ? `plenum up --detach --port ${await freePort()}` : 'plenum apply --yes')
  }
  await shell(keys)
  const printed = /^environments:\n(?: .*\n)+/m.exec(await shell(install))?.[0] ?? ''
  const { vault } = parse(printed).environments.prod
  declare(['environments', 'prod'], { vault: { ...vault, airflow_credentials_dir: '/etc/plenum' } })
  await shell(harden)
  await shell(move)
  const login = await shell('plenum login --admin -e prod --password-file "$SAFE/admin.password" --print-token')
  token = login.slice(0, login.indexOf('\n'))
  await expectEverything()
  const settings = Object.entries(environmentOf('/tmp')).map(([name, value]) => `${name}=${value}`)
  const python = join(realpathSync(join(pythonOf('3.3'), '../..')), 'bin/python')
  const script = `set -a; . /etc/plenum/airflow/airflow.env; ${settings.join(' ')} exec ${python} ${root}/test/airflow/ask_backend.py`
  airflow = await backendOf(
    '3.3',
    worker.start(`setpriv --reuid=airflow --regid=airflow --clear-groups sh -c '${script}'`),
  )
  expect(await ask()).toEqual({ str: 'canary-3' })
})

it("isolates each machine's files from the other machines", async () => {
  for (const machine of machines) {
    const elsewhere = machines.filter((other) => other !== machine).flatMap((other) => [other.home, other.opt])
    const tried = [machine.home, ...elsewhere].join(' ')
    expect(await on(machine, `for path in ${tried}; do [ ! -e $path ] || echo $path; done`)).toBe(`${machine.home}\n`)
  }
  expect(await on(worker, 'ls /etc/plenum')).toBe('airflow\n')
})

it('backs up, renews certificates, reviews access and monitors without an alert', async () => {
  variables += /^STARTED=.*\n/m.exec(await shell(`${backups}echo STARTED=$STARTED`))?.[0]
  expect(read('schedule/plenum-backup-example-hub-prod.service')).toMatch(
    /^ExecStart=.* backup -e prod .*backup\.pub$/m,
  )
  await shell("plenum cluster renew -e prod --only certificates --force --deploy 'sh send-certificate.sh'")
  await shell(`set +e\n${setUpFetch}`)
  await shell(read('../crontab').replace('* * * * * ', ''))
  expect(readdirSync(join(home, 'plenum-audit-logs'))).toHaveLength(3)
  await shell(review)
  expect(read('schedule/plenum-monitor-example-hub-prod.service')).toContain('plenum-audit-logs')
})

it('restricts the SSH key for the audit logs to reading them', async () => {
  const rsync = "rsync -r -e 'ssh -i ../.ssh/audit-logs -o IdentitiesOnly=yes'"
  expect(await shell(`! ${rsync} root@$NODE_1:../node.key .`)).toContain('rrsync error')
  expect(await shell(`! ${rsync} plenum.yaml root@$NODE_1:/`)).toContain('rrsync error')
  expect(await shell('! ssh -i ../.ssh/audit-logs -o IdentitiesOnly=yes root@$NODE_1 id')).toContain('rrsync error')
})

it('keeps the log copies complete through rotation, and reports a log that could not be fetched', async () => {
  for (const node of nodes)
    for (const _ of ['renames', 'compresses']) await on(node, `logrotate -f -s /run/rotated /etc/logrotate.d/${SERVER}`)
  await shell(`${fetchLogs}\n${shortReview}`)
  const copies = readdirSync(join(home, 'plenum-audit-logs'), { recursive: true })
  expect(copies).toContainEqual(expect.stringMatching(/audit\.log\.2\.gz$/))

  await on(nodes[2], 'sed -i.before /audit-logs/d .ssh/authorized_keys')
  await shell(fetchLogs, 1)
  const marker = `${nodes[2]?.address}/audit.log.0 has unreadable lines`
  for (const check of [shortReview, monitor]) expect(await shell(check, 1)).toContain(marker)
  const report = await shell(`set +e\n${drill}`)
  expect(report).toContain(marker)
  expect(report).toContain('project_market_feed_token')

  await on(nodes[2], 'mv .ssh/authorized_keys.before .ssh/authorized_keys')
  // Without the audit log key, ssh falls back to the operator's key.
  expect(await shell(`HOME=/nowhere ${fetchLogs}`, 1)).toContain('not restricted to the audit logs')
  await shell(`${fetchLogs}\n${monitor}`)
})

function fresh(): [string, string][] {
  const first = acknowledged.size
  const made = Array.from({ length: 40 }, (_, n): [string, string] => [`bulk_${first + n}`, `canary-${first + n}`])
  for (const [id, value] of made) acknowledged.set(id, value)
  return made
}

function declareFresh(): void {
  for (const [id, value] of fresh()) declare(['projects', 'trading', 'variables', id], value)
}

/** Each function prepares work for its command and returns the command line. */
const COMMANDS = {
  apply: async () => (declareFresh(), 'apply -e prod --yes'),
  async promote() {
    declareFresh()
    await shell('plenum apply --yes')
    return `promote --from dev --to prod --yes ${[...acknowledged.keys()].slice(-40).join(' ')}`
  },
  async import() {
    const lines = fresh().map(([id, value]) => `AIRFLOW_VAR_${id.toUpperCase()}=${value}\n`)
    writeFileSync(join(hub, 'old.env'), lines.join(''))
    return 'import env-file old.env -e prod --yes'
  },
  async sync() {
    for (const [id, value] of fresh()) await tables.setVariable(id, value)
    return `sync -e prod --once ${tables.options.join(' ')}`
  },
  verify: async () => 'verify -e prod',
  backup: async () => 'backup -e prod --to ../plenum-backups --recipient backup.pub --prove' + SHARES,
}

/** Returns a pattern that matches a request in an audit log. */
const request = (operation: string, path: string) => new RegExp(`"operation":"(?:${operation})".*"path":"${path}`)
const DATA = 'secret/data/airflow/variables/bulk'
const MARKS = 'secret/metadata/airflow/variables/bulk'
const WRITE = 'create|update|patch'

/** Returns the PID of a node's server process, as seen from outside its machine. */
function serverOf({ opt }: Machine): number {
  const { dev, ino } = statSync(join(opt, SERVER))
  const runsThere = (pid: string): boolean => {
    try {
      const folder = statSync(`/proc/${pid}/cwd`)
      return folder.dev === dev && folder.ino === ino
    } catch {
      // The process has exited, or this entry of /proc is not a process.
      return false
    }
  }
  return Number(readdirSync('/proc').find(runsThere))
}

const MOMENTS = [
  ['apply', 'writes a value', request(WRITE, DATA)],
  ['sync', 'writes a mark', request(WRITE, MARKS)],
  ['backup', 'begins', request(WRITE, 'secret/data/plenum/example-hub/backup')],
  ['apply', 'writes a mark', request(WRITE, MARKS)],
  ['promote', 'writes a value', request(WRITE, DATA)],
  ['promote', 'writes a mark', request(WRITE, MARKS)],
  ['import', 'writes a value', request(WRITE, DATA)],
  ['sync', 'writes a value', request(WRITE, DATA)],
  ['verify', 'reads', request('read', DATA)],
  ['backup', 'proves', request('read', MARKS)],
] as const

it.each(SOAK === undefined ? MOMENTS.slice(0, 3) : MOMENTS)(
  'loses nothing when the leader is killed while %s %s',
  async (name, _, moment) => {
    const command = await COMMANDS[name]()
    const { hostname } = new URL(String((await get('sys/leader'))['leader_address']))
    const [leader] = nodes.filter(({ address }) => address === hostname)
    const pid = leader === undefined ? NaN : serverOf(leader)
    const logs = nodes.map(({ opt }) => join(opt, SERVER, 'logs/audit.log'))
    const logged = (log: string) => (existsSync(log) ? readFileSync(log) : Buffer.alloc(0))
    const starts = logs.map((log) => logged(log).length)
    const hasCome = () => logs.some((log, n) => moment.test(String(logged(log).subarray(starts[n]))))
    const state = { isRunning: true }
    const kill = async () => {
      while (state.isRunning && !hasCome()) await sleep(10)
      expect(state.isRunning).toBe(true)
      process.kill(pid, 'SIGKILL')
    }
    const reading = async () => {
      // A lookup may fail during an election, but it must never return a wrong value or no value.
      for (; state.isRunning; await sleep(200))
        expect(await ask()).toBeOneOf([{ str: 'canary-3' }, { error: expect.any(String) }])
    }
    const running = plenum(command).finally(() => (state.isRunning = false))
    const results = await Promise.allSettled([running, kill(), reading()])
    await expect.poll(ask, PATIENT).toEqual({ str: 'canary-3' })
    await on(leader, `systemctl start ${SERVER}`)
    if (SERVER === 'vault') await plenum(`cluster unseal -e prod${SHARES}`)
    await plenum('cluster status -e prod --wait 2m')
    for (const result of results) if (result.status === 'rejected') throw result.reason
    await expectEverything()
  },
)

it('reviews access and monitors without an alert after those failovers', async () => {
  await plenum('plan -e prod --exit-code')
  expect(await shell([fetchLogs, shortReview, monitor].join('\n'))).toContain('no alerts')
})

it('restores a verified backup after all nodes are lost, and Airflow keeps working', async () => {
  await shell(backups?.split('\n').find((line) => line.includes('--prove')))
  await shell(destroy)
  await shell(restore)
  await expectEverything()
  await expect.poll(ask, PATIENT).toEqual({ str: 'canary-3' })
})
