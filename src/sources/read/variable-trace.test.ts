import { describe, expect, it } from 'vitest'
import { readEnvFiles } from './env-file/index.ts'
import { composeReading, composeWith, type Texts, textFile } from './files.helper.ts'
import type { Reading } from './found.ts'

function compose(entry: string, dotenv = '', env: Texts = {}): Reading {
  return composeReading({ 'compose.yml': composeWith(entry), '.env': dotenv }, env)
}

function serviceEnvFile(text: string, env: Texts = {}, format = ''): Reading {
  const file = `services:\n  scheduler:\n    env_file: [{ path: a.env${format} }]\n`
  return composeReading({ 'compose.yml': file, 'a.env': text }, env)
}

function envFile(text: string, env: Texts = {}): Reading {
  return readEnvFiles([textFile('.env', text)], { env: new Map(Object.entries(env)) })
}

function dockerfile(lines: string): Reading {
  return composeReading({ Dockerfile: `FROM apache/airflow\n${lines}\n` })
}

const SECRET = 'secrets:\n  ferry:\n    environment: K\n'

describe('a value that refers to an empty variable', () => {
  it.each<[string, Reading, string]>([
    ['${K:-}', compose('AIRFLOW_VAR_A: ${K:-}'), 'warning'],
    ['${K-} in a list', compose('- AIRFLOW_VAR_A=${K-}'), 'warning'],
    ['nested defaults', compose('AIRFLOW_VAR_A: ${K:-${L:-}}'), 'warning'],
    ['${K:+a}', compose('- AIRFLOW_VAR_A=${K:+a}'), 'warning'],
    ['empty in .env', compose('AIRFLOW_VAR_A: ${K}', 'K=\n'), 'warning'],
    ['empty in the shell', compose('AIRFLOW_VAR_A: $K', '', { K: '' }), 'warning'],
    ['a bare name', compose('- AIRFLOW_VAR_A', 'AIRFLOW_VAR_A=\n'), 'warning'],
    ['a whole connection', compose('AIRFLOW_CONN_A: ${K:-}'), 'warning'],
    ['a secret', compose('FERRY_PASSWORD: ${K:-}'), 'warning'],
    ['a part of a URI', compose('AIRFLOW_CONN_A: ftp://u:${K:-}@h'), 'error'],
    ['through .env', compose('AIRFLOW_CONN_A: ${URI}', 'URI=ftp://u:${K:-}@h\n'), 'error'],
    ['a bare name through .env', compose('- AIRFLOW_CONN_A', 'AIRFLOW_CONN_A=ftp://u:${K:-}@h\n'), 'error'],
    ['env_file', serviceEnvFile('AIRFLOW_VAR_A=${K:-}\n'), 'warning'],
    ['a raw env_file', serviceEnvFile('AIRFLOW_VAR_A\n', { AIRFLOW_VAR_A: '' }, ', format: raw'), 'warning'],
    ['a compose secret', composeReading({ 'compose.yml': SECRET }, { K: '' }), 'warning'],
    ['env-file: ${K:-}', envFile('AIRFLOW_VAR_A=${K:-}\n'), 'warning'],
    ['env-file: ${K}', envFile('AIRFLOW_CONN_A=ftp://u:${K}@h\n'), 'error'],
    ['env-file: through an earlier line', envFile('K=\nAT=u:${K}@h\nAIRFLOW_CONN_A=ftp://${AT}\n'), 'error'],
    [
      'devcontainer.json',
      composeReading({ 'devcontainer.json': '{"containerEnv": {"AIRFLOW_VAR_A": "${localEnv:K:}"}}' }),
      'warning',
    ],
  ])('is not imported: %s', (_, { found, findings }, severity) => {
    expect(found.filter(({ id }) => !['K', 'AT'].includes(id))).toEqual([])
    expect(findings).toMatchObject([{ code: 'import-compose-variable', severity }])
  })

  it.each(['ARG K\nENV AIRFLOW_VAR_A=$K', 'ARG K=""\nENV AIRFLOW_VAR_A=$K', 'ENV AIRFLOW_VAR_A=${K:-}'])(
    'is not imported from a Dockerfile: %j',
    (lines) => {
      expect(dockerfile(lines)).toMatchObject({
        found: [],
        findings: [{ code: 'import-dockerfile-value', id: 'AIRFLOW_VAR_A' }],
      })
    },
  )

  it.each(['_PIP_ADDITIONAL_REQUIREMENTS: ${K:-}', 'JAVA_OPTS: -Xmx1g ${K:-}', 'AIRFLOW_VAR_A: ""'])(
    'is imported if it is configuration or a literal empty string: %s',
    (entry) => {
      expect(compose(entry)).toMatchObject({ found: [{}], findings: [] })
    },
  )
})

describe('fromShell', () => {
  it.each<[string, Reading, string[] | undefined]>([
    ['a literal', compose('AIRFLOW_VAR_A: x'), undefined],
    ['a variable from .env', compose('AIRFLOW_VAR_A: ${K:-d}', 'K=x\n'), undefined],
    ['a bare name from .env', compose('- AIRFLOW_VAR_A', 'AIRFLOW_VAR_A=x\n'), undefined],
    ['a default', compose('AIRFLOW_VAR_A: ${K:-d}'), ['K']],
    ['nested defaults', compose('AIRFLOW_VAR_A: ${K:-${L:-d}}'), ['K', 'L']],
    ['the shell', compose('- AIRFLOW_VAR_A=$K$L', 'L=y\n', { K: 'x' }), ['K']],
    ['the shell overriding .env', compose('AIRFLOW_VAR_A: $K', 'K=y\n', { K: 'x' }), ['K']],
    ['a conditional expansion', compose('AIRFLOW_VAR_A: a${K:+b}${L:+c}', '', { K: 'x' }), ['K', 'L']],
    ['a bare name', compose('AIRFLOW_VAR_A:', '', { AIRFLOW_VAR_A: 'x' }), ['AIRFLOW_VAR_A']],
    ['through .env', compose('AIRFLOW_VAR_A: $L', 'L=${K:-d}\n'), ['K']],
    ['env_file', serviceEnvFile('L=$K\nAIRFLOW_VAR_A=$L\n', { K: 'x' }), ['K']],
    ['a bare name in env_file', serviceEnvFile('AIRFLOW_VAR_A\n', { AIRFLOW_VAR_A: 'x' }), ['AIRFLOW_VAR_A']],
    ['a compose secret', composeReading({ 'compose.yml': SECRET }, { K: 'x' }), ['K']],
    ['env-file', envFile('L=${K:-d}\nAIRFLOW_VAR_A=${L}${M}\n', { M: 'x' }), ['K', 'M']],
  ])('%s', (_, { found }, names) => {
    expect(found).not.toEqual([])
    expect(found.at(-1)?.fromShell).toEqual(names)
  })
})
