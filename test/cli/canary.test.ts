/**
 * Tests invariant 1 of ARCHITECTURE.md: secret values may appear only in the encrypted store and in output that the
 * user requested. The test plants known values ("canaries"), runs a hub's commands, including failing ones, and
 * searches everything that was printed, written or left behind.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { searchFolder, searchFor } from '../support/canary.helper.ts'
import { type Ran, runPlenum, type RunOptions, startPlenum } from '../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-canary-'))
const hub = join(work, 'hub')
const said: string[] = []

afterAll(() => rmSync(work, { recursive: true, force: true }))

/**
 * A marker placed in each segment of a value between special characters, so that the search also detects partial leaks.
 */
const PIECE = 'canaryPiece7'
const CANARIES = {
  BROKER_PASSWORD: `canary-Pa55 "quoted" w/ord%41 $${PIECE}a \`${PIECE}b\`://${PIECE}c \${${PIECE}d #${PIECE}e`,
  EXTRA_TOKEN: 'canary-extra-t0ken',
  VARIABLE: 'canary-variable-value',
  PROJECT: 'canary-project-secret\nsecond line',
}
const search = searchFor([...Object.values(CANARIES), PIECE])

const manifest = (more = ''): string => `version: 1
hub: canary
airflow: { version: "3.3", provider: "4.8", backend: provider }
environments:
  dev: { vault: embedded }
projects:
  one:
    connections:
      broker:
        conn_type: http
        host: broker.invalid
        password: { env: BROKER_PASSWORD }
        extra: { api_token: { env: EXTRA_TOKEN }, other: 1 }
    variables:
      feed_token: { env: VARIABLE }
    secrets:
      keys: { main: { env: PROJECT } }
${more}`

/** YAML with secret values in the wrong fields, and with unquoted values that YAML splits into pieces. */
const MISPLACED = `  two:
    connections:
      comma: { conn_type: http, password: x,${PIECE} }
      key: { conn_type: http, ${PIECE}: x }
      type: { conn_type: ${PIECE}-x, password: { env: ${PIECE} }, login: { file: ${PIECE} } }
      kind: { conn_type: http, password: { ${PIECE}: x }, login: { env: BROKER_PASSWORD, ${PIECE}: x } }
    variables: { token: x,${PIECE} }
env_files: [.env]
`

function optionsWith(env: Record<string, string>): RunOptions {
  const home = join(work, 'home')
  return { cwd: hub, env: { HOME: home, XDG_CONFIG_HOME: join(home, '.config'), TMPDIR: join(work, 'tmp'), ...env } }
}

/** Records a command's output for the search. Returns the exit status. */
function keep(args: readonly string[], { status, stdout, stderr }: Ran): number | null {
  said.push(`$ plenum ${args.join(' ')}\n${stdout}\n${stderr}`)
  return status
}

async function plenum(args: readonly string[], env: Record<string, string> = CANARIES): Promise<number | null> {
  return keep(args, await runPlenum(args, optionsWith(env)))
}

/** Runs a server in a separate process, and stops it with SIGINT, as Ctrl-C does. */
async function serve(args: readonly string[]): Promise<number | null> {
  const { child, stdout, stderr, ended } = startPlenum(args, optionsWith(CANARIES))
  try {
    await expect.poll(() => stdout() + stderr(), { timeout: 60_000 }).toContain('Ctrl-C')
  } finally {
    child.kill('SIGINT')
  }
  return keep(args, await ended)
}

describe('canaries', () => {
  it('are found by the search in every encoding', () => {
    for (const value of Object.values(CANARIES)) {
      for (const before of ['', '.', '..']) {
        const text = `${before}${value} b`
        for (const form of ['base64', 'base64url', 'hex', 'utf8'] as const)
          expect(search('x', Buffer.from(text).toString(form)), form).not.toEqual([])
        for (const form of [encodeURIComponent(text), JSON.stringify(text), JSON.stringify(JSON.stringify(text))])
          expect(search('x', form)).not.toEqual([])
        expect(search('x', Buffer.from(text, 'utf16le'))).not.toEqual([])
      }
    }
    expect(search('x', 'canary')).toEqual([])
  })

  it('S35: appear in no output, log, audit file, temporary file or setting', async () => {
    for (const folder of [hub, join(work, 'home'), join(work, 'tmp')]) mkdirSync(folder, { recursive: true })
    writeFileSync(join(hub, 'plenum.yaml'), manifest())
    expect(await plenum(['up', '--detach', '--port', '0'])).toBe(0)
    const changed = { ...CANARIES, EXTRA_TOKEN: `${CANARIES.EXTRA_TOKEN}-2` }
    for (const flags of [[], ['--json']]) {
      expect(await plenum(['plan', ...flags], changed)).toBe(0)
      expect(await plenum(['verify', ...flags])).toBe(0)
      expect(await plenum(['test', '--all', '--no-airflow', '--debug', ...flags], changed)).toBe(1)
      expect(await plenum(['airflow', 'config', ...flags])).toBe(0)
      expect(await plenum(['airflow', 'dag', ...flags])).toBe(0)
    }
    for (const format of ['cfg', 'json']) expect(await plenum(['airflow', 'config', format])).toBe(0)
    expect(await plenum(['apply', '--yes'], changed)).toBe(0)
    // Error messages must not show the canaries either.
    expect(await plenum(['apply', '--yes', '--debug'], { ...CANARIES, VAULT_TOKEN: CANARIES.VARIABLE })).toBe(1)
    expect(
      await plenum(['plan', '--debug'], {
        ...CANARIES,
        VAULT_ADDR: 'http://127.0.0.1:1',
        VAULT_TOKEN: CANARIES.VARIABLE,
      }),
    ).toBe(1)
    expect(await plenum(['plan', '--wrong', '--debug'])).toBe(2)
    writeFileSync(
      join(hub, 'plenum.yaml'),
      manifest(
        `  two:\n    connections:\n      bad: { conn_type: http, password: ${CANARIES.EXTRA_TOKEN}, extra: ${CANARIES.VARIABLE} }\n`,
      ),
    )
    expect(await plenum(['plan', '--debug'])).toBe(1)
    writeFileSync(join(hub, 'plenum.yaml'), `${manifest()}    : ${CANARIES.EXTRA_TOKEN}\n  - [`)
    expect(await plenum(['plan', '--debug'])).toBe(1)
    writeFileSync(join(hub, 'plenum.yaml'), manifest(MISPLACED))
    writeFileSync(join(hub, '.env'), `OPEN="${PIECE}\n${PIECE}=x\n${PIECE}`)
    for (const flags of [[], ['--json']]) expect(await plenum(['plan', '--debug', ...flags])).toBe(1)
    rmSync(join(hub, '.env'))
    writeFileSync(join(hub, 'plenum.yaml'), manifest())
    expect(await plenum(['down'])).toBe(0)
    expect(await serve(['up', '--port', '0', '--debug'])).toBe(0)

    const found = [...searchFolder(search, work), ...said.flatMap((text) => search(text.split('\n')[0] ?? '', text))]
    expect(found).toEqual([])
    expect(said.length).toBeGreaterThan(15)
  }, 120_000)
})
