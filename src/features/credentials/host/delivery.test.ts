import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { deliver, parseDetails, readDelivery } from './delivery.ts'

it('delivers from a stored sample of format 1, for one user only', () => {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-delivery-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const sample = String.raw`{ "version": 1, "folder": ${JSON.stringify(folder)}, "uid": ${process.getuid?.()}, "files": [
    { "name": "backend_kwargs.json", "text": "{\"url\": \"u\", \"secret_id\": \"SECRET_ID\"}", "role": "airflow" },
    { "name": "page_login.json", "text": null }] }`
  writeFileSync(join(folder, 'delivery.json'), sample)
  deliver(readDelivery(join(folder, 'login.json')), () => ({ roleId: 'r', secretId: sensitive('made-up') }))
  const kwargs = join(folder, 'backend_kwargs.json')
  expect(JSON.parse(readFileSync(kwargs, 'utf8'))).toEqual({ url: 'u', role_id: 'r', secret_id: 'made-up' })
  expect(statSync(kwargs).mode & 0o777).toBe(0o400)
})

it("delivers from a stored sample of format 3, with the API server's own folder", () => {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-delivery-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const sample = `{ "version": 3, "folder": "/etc/plenum", "uid": 1, "files": [], "server": { "folder": ${JSON.stringify(folder)},
    "uid": ${process.getuid?.()}, "files": [{ "name": "writer_login.json", "text": "{}", "role": "airflow-writer" }] } }`
  writeFileSync(join(folder, 'delivery.json'), sample)
  deliver(readDelivery(join(folder, 'login.json')), () => ({ roleId: 'r', secretId: sensitive('made-up') }))
  expect(statSync(join(folder, 'writer_login.json'))).toMatchObject({ mode: 0o100400, uid: process.getuid?.() })
})

it.each(['../x', '/x', 'a/../..', '..', ''])("rejects the file name '%s'", (name) => {
  expect(() => parseDetails({ files: [{ name, text: null }], lookups: [] })).toThrow('cannot read the settings')
})
