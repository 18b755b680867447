import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { beforeEach, expect, it } from 'vitest'
import { findLogs, readAuditLogs } from './index.ts'

let log: string
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-log-'))
  log = join(folder, 'audit.log')
  return () => rmSync(folder, { recursive: true })
})

const line = (time: number, path = 'ä') =>
  `${JSON.stringify({ time: new Date(time), type: 'response', request: { operation: 'read', path, data: { type: 'request' } } })}\n`

async function read(options: Parameters<typeof readAuditLogs>[2] = {}) {
  const times: number[] = []
  return { times, ...(await readAuditLogs(findLogs(log), ({ time }) => void times.push(time), options)) }
}

it('reads rotated files oldest first, and reads a file that is being compressed only once', async () => {
  const many = Array.from({ length: 9000 }, (_, time) => time)
  writeFileSync(`${log}.2.gz`, gzipSync(many.map((time) => line(time)).join(''), { level: 0 }))
  writeFileSync(`${log}.1`, line(9000, 'ä'.repeat(400_000)))
  writeFileSync(`${log}.1.gz`, gzipSync(line(9000, 'ä'.repeat(400_000))))
  writeFileSync(log, `\uFEFFprefix ${line(9001).trim()}\r\n\r\n`)
  expect(await read()).toMatchObject({ times: [...many, 9000, 9001], damaged: [] })
  expect(await read({ since: 9001 })).toMatchObject({ times: [9001], first: 0 })
})

it('resumes after a partial line, and after rotation', async () => {
  writeFileSync(log, line(1) + line(2).slice(0, 30))
  const first = await read()
  expect(first).toMatchObject({ times: [1], damaged: [] })
  appendFileSync(log, line(2).slice(30))
  const second = await read({ from: first.position })
  expect(second.times).toEqual([2])
  writeFileSync(`${log}.1.gz`, gzipSync(line(1) + line(2) + line(3)))
  writeFileSync(log, line(4))
  const third = await read({ from: second.position })
  expect(third.times).toEqual([3, 4])
  expect((await read({ from: third.position })).times).toEqual([])
})

it.each([
  ['1.gz', gzipSync(line(1) + line(2)).subarray(0, -12)],
  ['1', line(1).slice(0, 30)],
  ['1', `null\n${line(1)}`],
  ['1.zst', Buffer.from([0x28, 0xb5, 0x2f, 0xfd])],
])('reports damage in audit.log.%s, and continues reading', async (end, content) => {
  writeFileSync(`${log}.${end}`, content)
  writeFileSync(log, line(9))
  expect(await read()).toMatchObject({ last: 9, damaged: [{ file: `${log}.${end}`, lines: 1 }] })
})

it('reports no damage in a file that gzip is still writing', async () => {
  writeFileSync(`${log}.1`, line(1) + line(2))
  writeFileSync(`${log}.1.gz`, gzipSync(line(1) + line(2)).subarray(0, -12))
  expect(await read()).toMatchObject({ times: [1, 2], damaged: [] })
})

it('decompresses a file only once if it was read before being compressed', async () => {
  writeFileSync(log, line(1))
  const first = await read()
  writeFileSync(`${log}.1.gz`, gzipSync(line(1)))
  writeFileSync(log, '')
  const { position: from } = await read({ from: first.position })
  const bytes: number[] = []
  await read({ from, progress: (count) => void bytes.push(count) })
  expect(bytes).toEqual([])
})
