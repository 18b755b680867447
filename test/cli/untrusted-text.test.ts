/**
 * Tests how commands handle untrusted files: names are escaped in the output, and size limits are checked before a file
 * is read.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { newPlace, type Place, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { useDocker } from '../support/docker/docker.helper.ts'

usePlaces()
useDocker()

const NAME = 'n\u001b[31m\u009b\u202e\rCR\nLF\n::error::x ##[error]y'
const KEY = JSON.stringify(NAME)
const HUB = 'version: 1\nhub: quay\nairflow: { version: "3.3", provider: "4.8" }\n'

function placeWith(files: Record<string, string>): Place {
  const place = newPlace()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(place.hub, name)), { recursive: true })
    writeFileSync(join(place.hub, name), text)
  }
  return place
}

async function output(place: Place, call: string, env: Record<string, string> = {}): Promise<string> {
  const { stdout, stderr } = await plenum(place, call.split(' '), { env })
  return `${stdout}${stderr}`
}

describe('a name with control characters and CI commands', () => {
  const project = {
    'compose.yaml': `services:
  ${KEY}:
    image: apache/airflow:3.1.0
    command: scheduler
    env_file: [${JSON.stringify(`${NAME}.env`)}]
    environment:
      ${JSON.stringify(`AIRFLOW_VAR_${NAME}`)}: x
      AIRFLOW_CONN_DB: ${JSON.stringify(JSON.stringify({ conn_type: 'http', extra: { [NAME]: 'x' } }))}
`,
    [`${NAME}.env`]: 'AIRFLOW_CONN_API=http://me:Zx81kq02mv@api.example.com\n',
    [`dags/${NAME}.py`]: `from airflow.models import Variable\nVariable.get(${KEY})\nVariable.get("a")\n`,
    'variables.json': JSON.stringify({ [NAME]: 'x' }),
  }
  const valid = `${HUB}projects:\n  cranes:\n    connections:\n      db: { conn_type: http, extra: { ${KEY}: x } }\n`
  const invalid = `${HUB}${KEY}: 1\nprojects:\n  cranes:\n    variables:\n      ${KEY}: { file: ${KEY} }\n`

  it.each([
    ['plan', invalid],
    ['plan --json', invalid],
    ['ci plan --base HEAD --offline', invalid],
    ['ci plan --base HEAD --offline', valid],
    ['doctor', undefined],
    ['doctor --json', undefined],
    ['uses', undefined],
    ['uses a', undefined],
    ['adopt --dry-run --all', undefined],
    ['import compose compose.yaml --dry-run', valid],
    ['import airflow-export variables.json --dry-run', valid],
  ])('is escaped by %s (%#)', async (call, hub) => {
    const place = placeWith({ ...project, ...(hub === undefined ? {} : { 'plenum.yaml': hub }) })
    if (hub === undefined) rmSync(join(place.hub, 'plenum.yaml'))
    if (call.startsWith('ci')) {
      const commit = 'git init -q; git add -A; git -c user.name=a -c user.email=a@example.com commit -qm a'
      execFileSync('sh', ['-c', `${commit}; sed -i 's/: x }/: y }/' plenum.yaml`], { cwd: place.hub })
    }
    const text = await output(place, call, { GITHUB_ACTIONS: 'true' })
    expect(text).toMatch(/\[31m/i)
    expect(text).not.toMatch(/(?!\n)[\p{Cc}\p{Cf}]|^\s*LF/imu)
    const lines = text.split('\n').filter((line) => !/^::(?:error|warning) file=[^:]*title=plenum /.test(line))
    expect(lines.filter((line) => /^\s*::|##\[/.test(line))).toEqual([])
  })
})

it.each(['plan', 'import env-file .env --dry-run'])('%s shows no part of a password with a "?"', async (call) => {
  const uri = 'postgres://etl:12?canary@db/sales'
  const entry = call === 'plan' ? 'connections: { db: { uri: { env: AIRFLOW_CONN_DB } } }' : ''
  const place = placeWith({
    '.env': `AIRFLOW_CONN_DB=${uri}\n`,
    'plenum.yaml': `${HUB}env_files: [.env]\nprojects:\n  cranes: { ${entry} }\n`,
  })
  const text = await output(place, call)
  expect(text).toContain('%3F')
  expect(text).not.toContain('canary')
})

it('doctor finds a committed password with a "/", and shows no part of it', async () => {
  const text = await output(
    placeWith({ 'prod.env': 'AIRFLOW_CONN_DB=postgres://etl:12/canary@db.corp.net/sales\n' }),
    'doctor',
  )
  expect(text).toContain('AIRFLOW_CONN_DB contains a plaintext password')
  expect(text).not.toContain('canary')
})

it.each(['env-file .env', 'compose compose.yaml'])(
  'import %s shows no line of an unquoted multi-line value',
  async (source) => {
    const place = placeWith({
      'plenum.yaml': `${HUB}projects: { cranes: {} }\n`,
      'compose.yaml': 'services:\n  web: { image: "apache/airflow:3.1.0", env_file: .env }\n',
      '.env': `A_KEY=-----BEGIN KEY-----\nCANARY=\nB_KEY=${'a'.repeat(76)}\ncaNary=\nC_KEY=${'a'.repeat(64)}\nEMPTY=\n`,
    })
    const text = await output(place, `import ${source} --dry-run`)
    expect(text.match(/looks like the end of an unquoted multi-line value/g)).toHaveLength(2)
    expect(text).not.toMatch(/canary/i)
  },
)

describe('a file over its size limit', () => {
  const BACKUP = 'backups/quay-dev-20260101T000000.000Z.json'
  const hub = { 'plenum.yaml': `${HUB}projects: { cranes: {} }\n` }

  it.each([
    ['doctor', 'plenum-baseline.json', '64 MiB'],
    ['cluster up', 'cluster/dev/cluster.json', '1 MiB'],
    ['backup list --from backups', BACKUP, '1 MiB'],
  ])('is rejected by %s: %s', async (call, file, limit) => {
    const place = placeWith({ ...hub, 'dags/a.py': 'import airflow\n', [file]: '' })
    truncateSync(join(place.hub, file), 2 ** 36)
    expect(await output(place, call)).toContain(`is larger than ${limit}`)
  })

  it('is rejected when it is a symlink to a device', async () => {
    const place = placeWith({ ...hub, 'cluster/dev/ca.pem': '' })
    symlinkSync('/dev/zero', join(place.hub, 'cluster/dev/cluster.json'))
    expect(await output(place, 'cluster up')).toContain('cluster.json is not a regular file')
  })
})
