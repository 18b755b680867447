import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { VaultError, type VaultErrorCode } from './errors.ts'
import { LoginGuard, refusalFolderOf } from './login-guard.ts'

const MINUTE = 60_000

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-guard-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const vault = { now: Date.UTC(2026, 0, 1), logins: 0, code: 'vault-bad-request' as VaultErrorCode }
  /** Resolves to whether the login was sent. */
  const sends = async (guard: LoginGuard, secretId = 'planted', address = 'https://vault.example.com') => {
    const before = vault.logins
    const login = async (path: string) => {
      vault.logins += 1
      throw new VaultError(vault.code, 'refused', { method: 'POST', path, address })
    }
    const credentials = { mount: 'approle', roleId: sensitive('role'), secretId: sensitive(secretId) }
    await expect(guard.logIn({ address, login }, credentials)).rejects.toMatchObject({ code: vault.code })
    return vault.logins > before
  }
  return { folder, vault, sends, guard: (where?: string) => new LoginGuard(() => vault.now, where) }
}

it.each(['memory', 'file', 'missing folder'])('waits for the failed login count to reset (%s)', async (kind) => {
  const { folder, vault, sends, guard } = setUp()
  const one = guard(kind === 'memory' ? undefined : kind === 'file' ? folder : join(folder, 'absent'))
  const sentAt: number[] = []
  for (let minute = 0; minute < 40; minute += 1, vault.now += MINUTE) if (await sends(one)) sentAt.push(minute)
  expect(sentAt).toEqual([0, 16, 32])
  vault.now -= 600 * MINUTE
  expect(await sends(one)).toBe(true)
  expect([await sends(one, 'new'), await sends(one, 'new', 'https://other.example.com')]).toEqual([true, true])
})

it.each(['vault-denied', 'vault-sealed', 'vault-unreachable'] as const)('retries after %s', async (code) => {
  const { folder, vault, sends, guard } = setUp()
  vault.code = code
  const one = guard(folder)
  expect([await sends(one), await sends(one)]).toEqual([true, true])
})

it('remembers a refusal across restarts in an empty file, until the file is deleted', async () => {
  const { folder, sends, guard } = setUp()
  const first = guard(folder)
  expect([await sends(first), await sends(guard(folder))]).toEqual([true, false])
  const [name = ''] = readdirSync(folder)
  expect(`${name}:${readFileSync(join(folder, name), 'utf8')}`).toMatch(/^plenum-refused-[\da-f]{32}:$/)
  rmSync(join(folder, name))
  expect(await sends(first)).toBe(true)
})

it('neither trusts nor writes through a symlink in a shared folder', async () => {
  const { folder, vault, sends, guard } = setUp()
  vault.now = Date.now()
  await sends(guard(folder))
  const [name = ''] = readdirSync(folder)
  rmSync(join(folder, name))
  symlinkSync('target', join(folder, name))
  expect([await sends(guard(folder)), readdirSync(folder)]).toEqual([true, [name]])
})

it("prefers systemd's state directory to a private /tmp", () => {
  expect(refusalFolderOf({ STATE_DIRECTORY: '/var/lib/a:/var/lib/b', TMPDIR: '/tmp' })).toBe('/var/lib/a')
})
