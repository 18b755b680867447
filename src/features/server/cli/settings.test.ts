import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { resolveServerSettings } from './settings.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-settings-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const file = join(folder, 'server.hcl')
const CONFIG = 'log_level = "warn"\nstorage "file" {\n  path = "/srv/köln"\n}\n'

it.each([
  ['UTF-8', Buffer.from(CONFIG)],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${CONFIG}`)],
  ['UTF-16 from Windows PowerShell', Buffer.from(`\uFEFF${CONFIG}`, 'utf16le')],
])('reads a configuration file: %s', (_, bytes) => {
  writeFileSync(file, bytes)
  expect(resolveServerSettings({ config: [file] })).toMatchObject({
    storage: { folder: '/srv/köln' },
    logLevel: 'warn',
  })
})

it.each([
  [
    'a legacy code page, which would corrupt the folder name',
    Buffer.from(CONFIG, 'latin1'),
    `${file}:3 is not valid UTF-8 text`,
  ],
  ['a file that is too large', Buffer.alloc(1024 * 1024 + 1, '#'), `${file} is larger than 1 MB`],
])('rejects a configuration file: %s', (_, bytes, message) => {
  writeFileSync(file, bytes)
  expect(() => resolveServerSettings({ config: [file] })).toThrow(
    expect.objectContaining({ code: 'server-config', message }),
  )
})
