/** Tests the built CLI in a real terminal provided by tmux: prompts, hidden input, Ctrl-C and colour. */
import { spawnSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { startServer } from '../../src/server/index.ts'
import { isRunning } from '../support/is-running.helper.ts'
import { PLENUM_MAIN, runPlenum } from '../support/plenum.helper.ts'
import { useDocker } from '../support/docker/docker.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-terminal-'))
const sharedHub = join(work, 'hub')
let hub = sharedHub
useDocker()
const env = { PATH: process.env['PATH'] ?? '', HOME: join(work, 'home'), XDG_CONFIG_HOME: join(work, 'home/config') }
const socket = join(work, 'tmux')

const why = spawnSync('tmux', ['-V']).status === 0 ? undefined : 'needs tmux'

function tmux(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('tmux', ['-S', socket, '-f', '/dev/null', ...args], {
    env: { ...env, LC_ALL: 'C.UTF-8' },
    encoding: 'utf8',
  })
  if (status !== 0) throw new Error(`tmux ${args[0] ?? ''}: ${stderr}`)
  return stdout
}

const plenum = (...args: readonly string[]) => runPlenum(args, { cwd: hub, env })

const PATIENCE_MS = 40_000
let sessions = 0

/** Runs a command in its own terminal, and prints its exit status as the last line on the screen. */
class Terminal {
  readonly #name: string
  constructor(command: string, columns = 100) {
    sessions += 1
    this.#name = `s${sessions}`
    // Ctrl-C must stop only the command, so that the shell continues and prints the exit status.
    const script = `trap : INT; ${command.replaceAll('plenum', '"$NODE" "$MAIN"')}; echo "status $?"; exec sleep 300`
    const size = ['-x', String(columns), '-y', '50']
    const variables = ['-e', `NODE=${process.execPath}`, '-e', `MAIN=${PLENUM_MAIN}`]
    tmux('new-session', '-d', '-s', this.#name, ...size, '-c', hub, ...variables, 'sh', '-c', script)
  }
  /** Returns all terminal output, including scrollback. Pass `-e` to keep colours. */
  text(...options: readonly string[]): string {
    return tmux('capture-pane', '-p', '-J', '-S', '-', ...options, '-t', this.#name)
  }
  /** Waits until the terminal output matches `wanted`. On timeout, fails with the actual output. */
  async shows(wanted: RegExp, look: (text: string) => void = () => undefined): Promise<void> {
    const deadline = Date.now() + PATIENCE_MS
    for (;;) {
      const text = this.text()
      look(text)
      if (wanted.test(text)) return
      if (Date.now() > deadline) throw new Error(`no ${String(wanted)} on the terminal:\n${text}`)
      await sleep(30)
    }
  }
  press(...keys: readonly string[]): void {
    tmux('send-keys', '-t', this.#name, ...keys)
  }
  /** Waits until the prompt is the last thing on the screen, and answers it. */
  async answer(question: string, text = ''): Promise<void> {
    await this.shows(new RegExp(`${question}[^\\n]*\\n│ *\\s*$`))
    if (text !== '') this.press('-l', text)
    this.press('Enter')
  }
  /**
   * Pastes text. `-p` uses bracketed paste if the program enabled it. tmux sends each LF as CR unless `-r` is passed.
   */
  paste(text: string, ...options: readonly string[]): void {
    writeFileSync(join(work, 'paste'), text)
    tmux('load-buffer', join(work, 'paste'))
    tmux('paste-buffer', ...options, '-t', this.#name)
  }
}

const PEM = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs8', format: 'pem' })
const KEY_FILE = JSON.stringify({ type: 'service_account', client_id: 'planted-é', private_key: PEM }, null, '\t')
/** Shell commands that print whether terminal echo is on, and then the first unread line of input. */
const AFTERWARDS = 'stty -a | grep -o -- "-\\?echo "; read -r rest; echo "rest=$rest."'

function declare(variables: string): void {
  const head = 'version: 1\nhub: demo\nairflow: { version: "3.3", provider: "4.8" }\n'
  const environments = 'environments: { dev: { vault: embedded } }\n'
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `${head}${environments}projects:\n  trading:\n    variables:\n      ${variables}\n`,
  )
}

describe('a terminal', () => {
  beforeEach(({ skip }) => {
    if (why !== undefined) skip(why)
    mkdirSync(hub, { recursive: true })
    declare('project_trading_day: monday')
  })
  afterAll(async () => {
    if (sessions > 0) {
      await plenum('down')
      tmux('kill-server')
    }
    rmSync(work, { recursive: true, force: true })
  })

  it('Ctrl-C stops `up` cleanly, with status 0 and no data loss', async () => {
    const terminal = new Terminal('plenum up --port 0 --foreground')
    await terminal.shows(/Press Ctrl-C to stop the server\. Its data will not be deleted\./)
    expect((await plenum('plan')).stdout).toMatch(/^no changes/)
    terminal.press('C-c')
    await terminal.shows(/stopping\nstatus 0/)
    expect((await plenum('verify')).stderr).toContain('is not running')
  })

  it('`up` asks for each environment variable without a value, and saves each at once', async ({ onTestFinished }) => {
    // `up` would keep this secret and its policy rule, which the other tests would then find in their plans.
    hub = mkdtempSync(join(work, 'variables-'))
    onTestFinished(async () => {
      await plenum('down')
      hub = sharedHub
    })
    const listed = '{ A_KEY: { external: true }, KEY_FILE: { external: true, as: file } }'
    declare(`project_trading_day: monday\n    env_vars: ${listed}`)
    writeFileSync(join(hub, 'key'), 'of-file')
    const first = new Terminal('plenum up --port 0', 200)
    await first.shows(/Enter the values now/)
    first.press('Enter')
    await first.shows(/value of A_KEY/)
    first.press('typed', 'Enter')
    await first.shows(/Path of the file for KEY_FILE/)
    first.press('C-c')
    await first.shows(/status 1/)
    const second = new Terminal('plenum up', 200)
    await second.shows(/Enter the values now/)
    second.press('Enter')
    await second.shows(/Path of the file for KEY_FILE/)
    second.press('key', 'Enter')
    await second.shows(/status 0/)
    expect((await plenum('exec', '--', 'sh', '-c', 'echo $A_KEY $(cat $KEY_FILE)')).stdout).toBe('typed of-file\n')
  })

  it('plain `up` returns, and leaves the server running', async () => {
    await new Terminal('plenum up --port 0', 200).shows(/running in the background[^]*status 0/)
    expect((await plenum('verify')).status).toBe(0)
    await plenum('down')
  })

  it('`plan` asks once before it uses the address in plenum.yaml', async () => {
    const file = join(hub, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace('embedded', '{ address: "http://127.0.0.1:9" }'))
    const no = new Terminal('plenum plan', 200)
    await no.shows(/Trust the files in \S+ and connect to Vault at http:\/\/127\.0\.0\.1:9 with your Vault token\?/)
    no.press('n')
    await no.shows(/\[address-untrusted\][^]*status 1/)
    const stopped = new Terminal('plenum plan', 200)
    await stopped.shows(/Trust the files/)
    stopped.press('C-c')
    await stopped.shows(/\[interrupted\][^]*status 1/)
    const yes = new Terminal('plenum plan; plenum plan', 200)
    await yes.shows(/Trust the files/)
    yes.press('y')
    await yes.shows(/\[token-missing\][^]*\[token-missing\][^]*status 1/)
    expect((await plenum('trust', 'list')).stdout).toContain('Vault at http://127.0.0.1:9')
  })

  it('Ctrl-C cancels a confirmation prompt and changes nothing', async () => {
    expect((await plenum('up', '--port', '0', '--detach', '-q')).status).toBe(0)
    declare('project_trading_day: tuesday')
    const terminal = new Terminal('plenum apply')
    await terminal.shows(/Apply 1 change to environment dev at http:\/\/127\.0\.0\.1:/)
    terminal.press('C-c')
    await terminal.shows(/nothing was changed\nstatus 1/)
    expect((await plenum('plan', '--exit-code')).status).toBe(3)
  })

  it('Ctrl-C at an optional question of `adopt` ends the command', async () => {
    const project = mkdtempSync(join(work, 'project-'))
    const compose = 'services:\n  scheduler:\n    image: apache/airflow:3.3.2\n    command: scheduler\n'
    writeFileSync(join(project, 'compose.yaml'), compose)
    const terminal = new Terminal('cd ../project-* && plenum adopt')
    await terminal.shows(/Trust the files/)
    terminal.press('n')
    await terminal.shows(/Show the diff first/)
    terminal.press('C-c')
    await terminal.shows(/nothing was changed\nstatus 1/)
    expect(readFileSync(join(project, 'compose.yaml'), 'utf8')).toBe(compose)
  })

  it('`apply` asks for confirmation: n changes nothing, y applies', async () => {
    declare('project_trading_day: tuesday')
    const no = new Terminal('plenum apply')
    await no.shows(/Apply 1 change/)
    no.press('n')
    await no.shows(/nothing was changed\nstatus 1/)
    expect((await plenum('plan', '--exit-code')).status).toBe(3)
    const yes = new Terminal('plenum apply')
    await yes.shows(/Apply 1 change/)
    yes.press('y')
    await yes.shows(/1 of 1 changed: 1 variable \(.* s\)\nstatus 0/)
    expect((await plenum('plan', '--exit-code')).status).toBe(0)
  })

  it('the answer to a `prompt` is not shown, and reaches Vault', async () => {
    declare('project_trading_code: { prompt: "Exchange code?" }')
    const terminal = new Terminal('plenum apply --yes')
    await terminal.shows(/Exchange code\?/)
    terminal.press('-l', 'planted-typed-answer')
    terminal.press('Enter')
    await terminal.shows(/status 0/)
    expect(terminal.text()).not.toContain('planted')
    expect((await plenum('plan', '--exit-code')).stdout).toMatch(/^no changes/)
    const before = await plenum('verify')
    expect([before.status, before.stdout]).toEqual([
      0,
      expect.stringMatching(/^1 of 1 lookups succeeded from this machine /),
    ])
  })

  it('stores a whole paste, bracketed or not, and leaves no input for the next prompt or the shell', async () => {
    const pastes = [
      { id: 'marked', text: KEY_FILE, sent: `${KEY_FILE}\n`, options: ['-p'] },
      { id: 'unmarked', text: PEM, sent: PEM, options: [] },
      { id: 'windows', text: KEY_FILE, sent: KEY_FILE.replaceAll('\n', '\r\n'), options: ['-r'] },
    ]
    declare(pastes.map(({ id }) => `project_trading_${id}: { prompt: "Key ${id}?" }`).join('\n      '))
    const terminal = new Terminal(`plenum apply --yes --all; ${AFTERWARDS}`)
    for (const { id, text, sent, options } of pastes) {
      await terminal.shows(new RegExp(`Key ${id}\\?`))
      terminal.paste(sent, ...options)
      await terminal.shows(new RegExp(`Key ${id}\\?\n.*${text.trim().split('\n').length} lines pasted \\(`))
      terminal.press('Enter')
    }
    await terminal.shows(/^echo/m)
    terminal.paste('end\n')
    await terminal.shows(/rest=end\./)
    expect(terminal.text()).not.toMatch(/planted|PRIVATE/)
    for (const { id, text } of pastes) {
      const { stdout } = await plenum('show', `project_trading_${id}`, '--reveal', 'value', '--json')
      expect(JSON.parse(stdout).value).toBe(text)
    }
  })

  it('Ctrl-C at a prompt skips the remaining prompts, writes nothing and restores the terminal', async () => {
    declare('project_trading_one: { prompt: "One?" }\n      project_trading_two: { prompt: "Two?" }')
    const terminal = new Terminal(`plenum apply --yes --all; ${AFTERWARDS}`)
    await terminal.shows(/One\?/)
    terminal.paste('planted\n\u0003planted\nplanted\n')
    await terminal.shows(/interrupted[^]*^echo/m)
    terminal.paste('end\n', '-p')
    await terminal.shows(/rest=end\./)
    expect(terminal.text()).not.toMatch(/Two\?|planted/)
    expect((await plenum('history', 'project_trading_marked')).stdout).not.toContain('deleted')
  })

  it('`add connection` asks again after a bad answer, retries after a failure, and saves on Enter', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(
      join(hub, 'key.p8'),
      privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'planted' }),
    )
    const terminal = new Terminal('plenum add connection snow')
    for (const [question = '', text] of [
      ['Connection type', 'Snowflake'],
      ['Schema', 'public'],
      ['Login', 'app'],
      ['private key PEM file', 'nowhere.p8'],
      ['does not exist[^]*private key PEM file', 'key.p8'],
      ['Passphrase', 'planted-wrong'],
      ['Wrong passphrase', 'planted'],
      ['Account', 'acme'],
      ['Warehouse'],
      ['Database', 'sales'],
      ['Role'],
    ])
      await terminal.answer(question, text)
    await terminal.shows(/Add connection snow in dev at .*\?/)
    declare('project_trading_day: sunday')
    terminal.press('Enter')
    await terminal.shows(/changed on disk while this command was running[^]*Try again with what you typed\?/)
    terminal.press('Enter')
    await terminal.shows(/Try again[^]*Add connection snow in dev at .*\?/)
    terminal.press('Enter')
    await terminal.shows(/`plenum test snow`[^]*status 0/)
    expect(terminal.text()).not.toContain('planted')
    expect((await plenum('show', 'snow')).stdout).toMatch(/conn_type +snowflake[^]*extra.database +sales/)
    expect((await plenum('remove', 'snow', '--yes')).status).toBe(0)
  })

  it('Enter neither overwrites a value despite a warning, nor discards the new one', async () => {
    declare(
      'project_trading_eve: monday\n      project_trading_same: { vault: { path: airflow/variables/project_trading_eve, field: value } }',
    )
    const terminal = new Terminal('plenum set project_trading_eve')
    await terminal.answer('value of variable', 'friday')
    await terminal.shows(/also uses this value[^]*Change variable/)
    terminal.press('Enter')
    await terminal.shows(/Discard what you typed\?/)
    terminal.press('Enter')
    await terminal.shows(/Discard[^]*Change variable/)
    terminal.press('y')
    await terminal.shows(/saved as version[^]*status 0/)
    expect((await plenum('show', 'project_trading_eve', '--reveal', 'value')).stdout).toContain('friday')
  })

  it('Ctrl-C at a yes-or-no field cancels the form', async () => {
    const terminal = new Terminal('plenum add connection cluster --type kubernetes')
    await terminal.shows(/In cluster\?/)
    terminal.press('C-c')
    await terminal.shows(/nothing was changed\nstatus 1/)
    expect(terminal.text()).not.toContain('Namespace')
  })

  it('`exec --restart` gives the program the terminal, and Ctrl-C stops all of its processes', async () => {
    declare('project_trading_day: monday\n    secrets:\n      radio: { key: { generate: {} } }')
    expect((await plenum('apply', '--yes', '--all')).status).toBe(0)
    // A shell's background job ignores SIGINT.
    const script = 'sleep 300 & echo $! >job; echo "ready $RADIO_KEY"; read -r line </dev/tty; echo "got $line"; wait'
    const terminal = new Terminal(`plenum exec --interval 200ms -- sh -c '${script}'`)
    await terminal.shows(/ready \w{32}/)
    await runPlenum(['set', 'trading/radio', 'key', '--yes'], { cwd: hub, env, input: 'second' })
    await terminal.shows(/ready second/)
    terminal.press('typed', 'Enter')
    await terminal.shows(/got typed/)
    const job = Number(readFileSync(join(hub, 'job'), 'utf8'))
    expect(isRunning(job)).toBe(true)
    terminal.press('C-c')
    await terminal.shows(/status 130/)
    expect(isRunning(job)).toBe(false)
  })

  it('prompts once for each unseal share without echoing it, and Ctrl-C creates no token', async () => {
    const data = join(work, 'store')
    const server = await startServer({ storage: { kind: 'lmdb', folder: data }, port: 0 })
    const shares = (await server.core.initialize({ shares: 2, threshold: 2 })).keys.map((key) => key.toString('base64'))
    await server.close()
    const given = new Terminal(`plenum server generate-root --data ../store`)
    const type = (text: string) => {
      given.press('-l', text)
      given.press('Enter')
    }
    await given.shows(/Unseal share 1 of 2/)
    type('planted-no-share')
    await given.shows(/warning: share 1: not a valid unseal share/)
    type(shares[0] ?? '')
    await given.shows(/Unseal share 2 of 2/)
    type(shares[0] ?? '')
    await given.shows(/warning: that share was already entered/)
    type(shares[1] ?? '')
    await given.shows(/^hvs\.\w{24}\n[^]*status 0/m)
    for (const secret of ['planted', ...shares.map((share) => share.slice(0, 20))])
      expect(given.text()).not.toContain(secret)
    const called = new Terminal(`plenum server generate-root --data ../store --shares -`)
    await called.shows(/Unseal share 1 of 2/)
    called.press('C-c')
    await called.shows(/interrupted[^]*status 1/)
    expect(called.text()).not.toContain('hvs.')
  })

  it('shows colours, except with NO_COLOR, with --no-color or in a pipe', async () => {
    declare('project_trading_code: { prompt: "Exchange code?" }')
    const colour = '\u001b[3'
    const shown = async (command: string) => {
      const terminal = new Terminal(command)
      await terminal.shows(/status/)
      return terminal.text('-e')
    }
    expect(await shown('plenum plan')).toContain(colour)
    expect(await shown('NO_COLOR=1 plenum plan')).not.toContain(colour)
    expect(await shown('plenum plan --no-color')).not.toContain(colour)
    expect(await shown('plenum plan | cat')).not.toContain(colour)
    expect(await shown('plenum plam')).toContain("unknown command 'plam'  \u001b[2m[call-wrong]")
  })

  it('`login --invite` hides the link and the password, and Ctrl-C does not consume the link', async () => {
    await plenum('up', '--port', '0', '--detach', '-q')
    const link = (await plenum('people', 'add', 'pat', '--role', 'read', '--all-projects', '--yes')).stdout.trim()
    const terminal = new Terminal('plenum login --invite; stty -a | grep -o -- "-\\?echo "; plenum login --invite')
    await terminal.shows(/Invite link/)
    terminal.press(link, 'Enter')
    await terminal.shows(/New password/)
    terminal.press('planted-password', 'C-c')
    await terminal.shows(/nothing was changed\necho[^]*Invite link/)
    terminal.press(link, 'Enter')
    await terminal.shows(/New password[^]*New password/)
    terminal.press('planted-password', 'Enter')
    await terminal.shows(/Confirm password/)
    terminal.press('planted-password', 'Enter')
    await terminal.shows(/Logged in to dev as pat: read in all projects[^]*status 0/)
    expect(terminal.text()).not.toMatch(/planted|wrap=/)
    expect((await plenum('logout')).status).toBe(0)
  })

  it('`up` asks for exactly the recorded fields of a missing entry', async () => {
    await plenum('down')
    const comment = '# plenum: postgres (host, password, extra.pin, extra.wait as number)'
    declare(`project_trading_day: monday\n    connections:\n      cloned: { external: true } ${comment}`)
    const terminal = new Terminal('plenum up --port 0 --detach')
    await terminal.shows(/Enter the values now/)
    terminal.press('Enter')
    await terminal.answer('Host', 'db')
    await terminal.answer('Password', 'planted')
    await terminal.answer('extra.pin', '007')
    await terminal.answer('extra.wait', 'planted')
    await terminal.answer('Expected a number', '5')
    await terminal.shows(/status 0/)
    expect(terminal.text()).not.toContain('planted')
    expect(JSON.parse((await plenum('show', 'cloned', '--reveal', 'extra')).stdout)).toEqual({ pin: '007', wait: 5 })
    await plenum('remove', 'cloned', '--yes')
  })

  it('fits the whole progress bar on one line when it is narrow', async () => {
    declare(Array.from({ length: 1500 }, (_, n) => `project_trading_v${n}: value`).join('\n      '))
    const terminal = new Terminal('plenum apply --yes --all', 60)
    const bars = new Set<string>()
    await terminal.shows(/status 0/, (text) => {
      for (const line of text.match(/^(?:apply|read Vault) .*$/gm) ?? []) bars.add(line)
    })
    expect([...bars].filter((bar) => !/^[\w ]+ {2}\[=*-*\] {2}\d+\/\d+ {2}\d+\/s {2}\d+:\d\d left$/.test(bar))).toEqual(
      [],
    )
    expect(terminal.text()).not.toMatch(/\d left/)
  })
})
