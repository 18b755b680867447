import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { type HubValues, readHub, resolveHub } from './hub-source.ts'

const HUB = `version: 1
hub: tested
airflow: { version: "3.3", provider: "4.8" }
projects:
  trading:
    secrets:
      files:
        keytab: { file: keytab, encoding: base64 }
        text: { file: text }
`

function values(given: HubValues): unknown {
  const [entry] = resolveHub(readHub(HUB), given)
  return [...(entry?.fields.values() ?? [])].map((field) => (field.kind === 'value' ? field.value.reveal() : field))
}

it('a test can provide files as strings or bytes', () => {
  expect(values({ files: { keytab: Buffer.from([5, 2, 0xff]), text: 'ä\n' } })).toEqual(['BQL/', 'ä'])
  expect(values({ files: { text: Buffer.from('ä') } })).toEqual([btoa('placeholder-keytab'), 'ä'])
})

it('provided bytes that are not valid text cause an error instead of a placeholder', () => {
  expect(() => values({ files: { text: Buffer.from([0xff]) } })).toThrow(/text:1 is not valid UTF-8 text/)
})

it('a connection without a provided URI gets a valid placeholder URI', () => {
  const text = `${HUB}    connections:\n      shop: { uri: { env: SHOP_URL } }\n`
  const [shop] = resolveHub(readHub(text), {})
  const fields = [...(shop?.fields ?? [])].map(([name, field]) => [
    name,
    field.kind === 'value' && field.value.reveal(),
  ])
  expect(Object.fromEntries(fields)).toEqual({ conn_type: 'generic', host: 'placeholder-shop_url', schema: '' })
})

it('a plenum.yaml that is not valid UTF-8 is rejected', () => {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-testing-'))
  try {
    writeFileSync(join(folder, 'plenum.yaml'), Buffer.from(`${HUB}# \xfc\n`, 'latin1'))
    expect(() => readHub(folder)).toThrow(expect.objectContaining({ code: 'testing-hub' }))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

it("a project's own file is read with plenum.yaml", () => {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-own-file-'))
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text)
  write('plenum.yaml', HUB.replace(/trading:[^]*/, 'trading: { file: trading.yaml }\n'))
  write('trading.yaml', 'owner: me\nvariables: { a: { file: never-read } }\n')
  expect(readHub(folder).entries.map(({ id }) => id)).toEqual(['a'])
  rmSync(folder, { recursive: true })
})
