import { expect, it } from 'vitest'
import { parseDotenv } from '../../hub/index.ts'
import { readEnvFiles } from './env-file/index.ts'
import { composeReading, composeWith, textFile } from './files.helper.ts'

const lines = (count: number, line: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => `${line(at + 1)}\n`).join('')
const DOUBLING = `V0=kanary\n${lines(40, (at) => `V${at}=\${V${at - 1}}\${V${at - 1}}`)}`
const LARGE = `V0=${'kanary..'.repeat(2 ** 17)}\n`
const WITH_ENV_FILE = 'services:\n  scheduler:\n    env_file: a.env\n'

const envFile = (text: string) => readEnvFiles([textFile('a.env', text)], { env: new Map() })
const tooLargeAt = (where: string) =>
  expect.objectContaining({ code: 'import-too-large', message: expect.stringMatching(`^${where}: (?!.*kanary)`) })

it.each([
  ['a chain that doubles', DOUBLING, 22],
  ['a chain that grows slowly', `V0=x\n${lines(7000, (at) => `V${at}=\${V${at - 1}}x`)}`, 5794],
  ['many references to one large value', LARGE + lines(600, (at) => `V${at}=\${V0}`), 18],
])('rejects %s in an env file, and names the line', (_, text, line) => {
  expect(() => envFile(text)).toThrow(tooLargeAt(`a.env:${line}`))
  expect(() => composeReading({ 'c.yml': WITH_ENV_FILE, 'a.env': text })).toThrow(tooLargeAt(`a.env:${line}`))
  expect(() => composeReading({ 'c.yml': WITH_ENV_FILE, '.env': text })).toThrow(tooLargeAt(`.env:${line}`))
})

it.each([
  ['an Airflow setting', composeWith(`AIRFLOW__A__B: ${'${V0}'.repeat(600)}`), 'c.yml:4:7'],
  ['an image', `services:\n  a:\n    image: ${'${V0}'.repeat(600)}\n`, 'c.yml:3:5'],
])('rejects too many references in %s of a compose file', (_, compose, where) => {
  expect(() => composeReading({ 'c.yml': compose, '.env': LARGE })).toThrow(tooLargeAt(where))
})

it('reports a chain that doubles in a Dockerfile', () => {
  const { findings } = composeReading({ Dockerfile: `FROM scratch\n${DOUBLING.replaceAll(/^V/gm, 'ENV V')}` })
  expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([{ where: 'Dockerfile:23:1' }])
})

it('does not import a value that depends on too many shell variables', () => {
  const text = `V0=a\n${lines(101, (at) => `V${at}=\${V${at - 1}}\${U${at}:-a}`)}`
  for (const { found, findings } of [envFile(text), composeReading({ 'c.yml': WITH_ENV_FILE, 'a.env': text })]) {
    expect(found.at(-1)?.fromShell).toHaveLength(100)
    expect(findings).toMatchObject([{ code: 'import-too-large', id: 'V101' }])
  }
})

it('reads a name that refers to its own earlier value 100,000 times', () => {
  const value = parseDotenv(`V=a\n${'V=${V}\n'.repeat(100_000)}`, new Map()).values.get('V')
  expect([value?.value.reveal(), value?.earlier.length]).toEqual(['a', 100_000])
})
