/**
 * Types the commands of docs/start/quickstart.md into a terminal, in an empty folder, with real Airflow and PostgreSQL.
 * Skips only the first section, which installs the programs.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { readProcFile } from '../../src/base/system/proc.ts'
import { freePort } from '../ports.helper.ts'
import { useFolder } from '../support/folder.helper.ts'
import { startPostgres } from '../support/postgres.helper.ts'
import { AIRFLOW_LINES, pythonOf } from './airflow.helper.ts'

const root = join(import.meta.dirname, '../..')
/**
 * The `plenum` executable to test. PLENUM_TEST_INSTALLED selects an installed package. The default is the script that
 * `npm link` points to.
 */
const PLENUM = process.env['PLENUM_TEST_INSTALLED'] ?? join(root, 'bin/plenum.js')
const page = readFileSync(join(root, 'docs/start/quickstart.md'), 'utf8')
const blocks = [...page.slice(page.indexOf('## 2.')).matchAll(/```(\w+)\n([^]*?)```/g)]
const COMMANDS = blocks.flatMap(([, language, text]) => (language === 'sh' ? text.trim().split('\n') : []))
const [, , DAG] = blocks.find(([, language]) => language === 'python')

const work = mkdtempSync(join(tmpdir(), 'plenum-quickstart-'))
useFolder(work)
let database
beforeAll(async () => {
  database = await startPostgres()
})
afterAll(() => database?.stop())

function openTerminal(cwd, env) {
  const tmux = (...args) => execFileSync('tmux', ['-u', '-S', `${cwd}.socket`, ...args], { env, encoding: 'utf8' })
  const shell = `PS1='[status $?] ' exec bash --norc`
  tmux('set', '-g', 'history-limit', '50000', ';', 'new-session', '-d', '-x', '200', '-y', '50', '-c', cwd, shell)
  onTestFinished(() => void tmux('kill-server'))
  const text = () => tmux('capture-pane', '-p', '-J', '-S', '-')
  let start = 0
  const shown = () => text().slice(start)
  const until = (pattern) =>
    vi.waitFor(() => expect(shown()).toMatch(pattern), { timeout: 300_000, interval: 250 }).then(shown)
  const type = (line) => tmux('send-keys', '-l', line, ';', 'send-keys', 'Enter')
  const finish = async () => {
    const output = await until(/\[status \d+\] *\n*$/)
    return { output, status: Number(/\[status (\d+)\] *\n*$/.exec(output)[1]) }
  }
  const begin = async (command) => {
    await finish()
    start = text().trimEnd().length
    type(command)
  }
  return { begin, type, until, finish, text, press: (key) => tmux('send-keys', key) }
}

/** Returns the names of the processes whose working directory is `folder`. */
const processesIn = (folder) =>
  readdirSync('/proc')
    .filter((pid) => /^\d+$/.test(pid))
    .filter((pid) => spawnSync('readlink', [`/proc/${pid}/cwd`], { encoding: 'utf8' }).stdout.trim() === folder)
    .map((pid) => readProcFile(Number(pid), 'comm').trim())

it.for(AIRFLOW_LINES)(
  'ends with a DAG that queries PostgreSQL, on Airflow %s',
  { timeout: 900_000 },
  async (line, { skip }) => {
    skip(spawnSync('tmux', ['-V']).status !== 0, 'tmux is not installed')
    const [folder, home] = [join(work, line, 'shop'), join(work, line, 'home')]
    for (const one of [folder, home]) mkdirSync(one, { recursive: true })
    symlinkSync(PLENUM, join(home, 'plenum'))
    const port = String(await freePort())
    const terminal = openTerminal(folder, {
      PATH: [home, dirname(pythonOf(line)), dirname(process.execPath), process.env['PATH']].join(':'),
      HOME: home,
      LANG: 'C.UTF-8',
      // Use free ports and few workers, because other tests run at the same time.
      AIRFLOW__API__HOST: '127.0.0.1',
      AIRFLOW__API__PORT: port,
      AIRFLOW__WEBSERVER__WEB_SERVER_HOST: '127.0.0.1',
      AIRFLOW__WEBSERVER__WEB_SERVER_PORT: port,
      AIRFLOW__WEBSERVER__WORKERS: '1',
      AIRFLOW__CORE__PARALLELISM: '1',
      AIRFLOW__LOGGING__WORKER_LOG_SERVER_PORT: String(await freePort()),
      AIRFLOW__LOGGING__TRIGGER_LOG_SERVER_PORT: String(await freePort()),
    })
    const answer = async (answers) => {
      for (const [question, text] of Object.entries(answers)) {
        await terminal.until(new RegExp(`◆ +${question}`))
        terminal.type(String(text))
      }
    }
    const outputs = new Map()
    for (const command of COMMANDS) {
      if (command.includes('dags test')) {
        mkdirSync(join(folder, 'dags'))
        writeFileSync(join(folder, 'dags/hello.py'), DAG)
      }
      await terminal.begin(command)
      if (command.includes('add connection')) {
        const { host: Host, port: Port, user: Login, password: Password } = database
        await answer({
          'Connection type': 'postgres',
          Host,
          Port,
          Database: 'postgres',
          Login,
          Password,
          'Add connection': '',
        })
      }
      if (command.startsWith('plenum test')) {
        await terminal.until(/◆ +Trust the files/)
        terminal.press('y')
      }
      if (command.includes('standalone')) {
        await terminal.until(/Airflow is ready/)
        terminal.press('C-c')
      }
      const { status, output } = await terminal.finish()
      expect(status, output.slice(-4000)).toBe(0)
      outputs.set(command, output)
    }
    expect(outputs.get('plenum init')).toContain(line)
    expect(outputs.get('plenum test warehouse')).toMatch(/ok +warehouse[^]*PostgresHook/)
    expect(outputs.get('plenum run -- airflow dags test hello')).toContain(`connected as ${database.user}`)
    expect(outputs.get('plenum run -- airflow standalone')).toMatch(/standalone \| Complete/)
    expect(processesIn(folder).filter((name) => name !== 'bash' && !name.startsWith('tmux'))).toEqual([])

    await terminal.begin('echo wrong | plenum set warehouse password --yes && plenum test warehouse')
    expect(await terminal.finish()).toMatchObject({
      status: 1,
      output: expect.stringMatching(/failed +warehouse +login/),
    })
    expect(terminal.text()).not.toContain(database.password)
  },
)
