/** Tests that real shells and the libraries of compose and systemd read back every value from `plenum env` exactly. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it, type TestContext } from 'vitest'
import { type EnvFormat, envText } from '../../src/core/env-files/env-text.ts'
import { variablesOf } from '../../src/core/env-files/variables.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { prepareCompose } from './programs.helper.ts'

const cwd = mkdtempSync(join(tmpdir(), 'plenum-env-formats-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const PIECES = ['', '\\', '"', "'", '$', '{HOME}', '`', '\n', '\r', ' #', '\t', 'n', '0123', 'ä😀\u001B%=']
const values = PIECES.flatMap((a) => PIECES.flatMap((b) => PIECES.map((c) => a + b + c)))
const variables = variablesOf(
  values.map((value, index) => ({ secret: 'v', field: String(index), value: sensitive(value), isBinary: false })),
)
const wanted = Object.fromEntries(variables.map(({ name, value }) => [name, value.reveal()]))

function readBack(format: EnvFormat, program: string, args: readonly string[]): unknown {
  writeFileSync(join(cwd, 'vars'), envText(variables, format).reveal())
  return JSON.parse(execFileSync(program, args, { cwd, encoding: 'utf8' }))
}

function skip(context: TestContext, reason: string): void {
  process.stderr.write(`skip  plenum env for ${context.task.name}: ${reason}\n`)
  context.skip(reason)
}

it.each(['sh', 'bash'])('%s', (shell) => {
  expect(
    readBack('shell', shell, ['-c', '. ./vars; "$0" -p "JSON.stringify(process.env)"', process.execPath]),
  ).toMatchObject(wanted)
})

it('compose', async (context) => {
  const compose = await prepareCompose()
  if (compose.kind === 'unavailable') return skip(context, compose.reason)
  writeFileSync(join(cwd, 'compose.yaml'), 'services: { a: { image: x, env_file: vars } }')
  expect(readBack('compose', compose.command, [...compose.args, cwd])).toEqual({ a: wanted })
})

const LOAD = `import ctypes, glob, itertools, json
load = ctypes.CDLL(glob.glob("/usr/lib/*/systemd/libsystemd-shared-*.so")[0]).load_env_file`
const READ = `${LOAD}
lines = ctypes.POINTER(ctypes.c_char_p)()
assert load(None, b"vars", ctypes.byref(lines)) >= 0
print(json.dumps(dict(line.decode().split("=", 1) for line in itertools.takewhile(bool, lines))))`

it('systemd', (context) => {
  if (spawnSync('python3', ['-c', LOAD]).status !== 0)
    return skip(context, "needs Python and Debian's libsystemd-shared")
  expect(readBack('systemd', 'python3', ['-c', READ])).toEqual(wanted)
})
