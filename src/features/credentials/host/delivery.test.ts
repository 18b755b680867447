import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { FILES } from '../../../core/hosts/order.ts'
import { deliver, readDelivery } from './delivery.ts'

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

it('opens a stored sample of format 4, with the order that it follows', () => {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-delivery-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const sample = `{ "version": 4, "folder": "/etc/plenum", "uid": 1, "files": [{ "name": "plenum_airflow/backend.py", "text": "" }],
    "followed": { "at": 5, "changedAt": 6, "refused": { "at": 7, "why": "no" }, "starters": [{ "isServer": false }] } }`
  writeFileSync(join(folder, 'delivery.json'), sample)
  expect(readDelivery(join(folder, 'login.json'))).toEqual(JSON.parse(sample))
})

it.each(['../x', '/x', 'a/../..', '..', ''])("rejects the file name '%s'", (name) => {
  expect([
    FILES.safeParse([{ name, text: null }]).success,
    FILES.safeParse([{ name: 'a/b', text: null }]).success,
  ]).toEqual([false, true])
})
