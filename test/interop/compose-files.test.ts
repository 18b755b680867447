/**
 * Tests that Plenum reads the same compose files in a folder as docker compose does. The expected values come from
 * docker compose's own library.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { renderComposeService } from '../../src/airflow/index.ts'
import { diskFilesWith, openText } from '../../src/features/import/files.ts'
import { filesOfFolder } from '../../src/features/import/folder.ts'
import { readCompose } from '../../src/sources/read/index.ts'
import { run } from '../airflow/airflow.helper.ts'
import { prepareCompose, type Prepared } from './programs.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-compose-files-'))

let compose: Prepared
beforeAll(async () => {
  compose = await prepareCompose()
  if (compose.kind === 'unavailable') process.stderr.write(`skip  choice of compose files: ${compose.reason}\n`)
})
afterAll(() => rmSync(work, { recursive: true, force: true }))

/**
 * Returns a compose file with one service, whose variable FROM contains the file's name and the value of X from `.env`.
 */
const fileOf = (name: string): string => `services: { a: { image: x, environment: { FROM: '${name} $\{X:-}' } } }`

it.for([
  ['docker-compose.yml', 'docker-compose.yaml'],
  ['compose.yml', 'docker-compose.yml', 'docker-compose.override.yaml'],
  ['compose.yaml', 'compose.override.yaml', 'compose.override.yml'],
  ['docker-compose.yml', 'docker-compose.prod.yml', 'COMPOSE_FILE=docker-compose.yml:docker-compose.prod.yml'],
  ['compose.yml', 'deploy/base.yml', 'COMPOSE_PATH_SEPARATOR=;\nCOMPOSE_FILE=compose.yml;deploy/base.yml'],
  ['compose.yml', 'deploy/base.yml', 'COMPOSE_FILE=deploy/base.yml\nX=1'],
])('%j', async (files, context) => {
  if (compose.kind === 'unavailable') return context.skip(compose.reason)
  const folder = mkdtempSync(join(work, 'hub-'))
  for (const name of files) {
    const [path, text] = name.includes('=') ? ['.env', name] : [name, fileOf(name)]
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  const { status, out, errors } = await run(compose.command, [...compose.args, folder], { env: { HOME: work } })
  expect(status, errors).toBe(0)

  const { texts, calledIn } = filesOfFolder(folder, { environment: 'dev' })
  const chosen = texts.find(({ source }) => source === 'compose')?.files ?? []
  const env = { get: () => undefined }
  const { found } = readCompose(chosen.map(openText), { env, files: diskFilesWith(new Map()), calledIn })
  expect({ a: Object.fromEntries(found.map(({ id, data }) => [id, data.reveal()['value']])) }).toEqual(JSON.parse(out))
})

it('docker compose reads the service settings that Plenum prints unchanged', async (context) => {
  if (compose.kind === 'unavailable') return context.skip(compose.reason)
  const folder = mkdtempSync(join(work, 'hub-'))
  const mounted = join(folder, 'a $HOME "b"')
  mkdirSync(mounted)
  const command = `cat '${mounted}/kwargs.json'`
  const text = renderComposeService({
    settings: { settings: [{ section: 'secrets', key: 'backend_kwargs_cmd', value: command }], warnings: [] },
    user: 1000,
    mounts: [mounted],
    sharesNetwork: false,
  })
  const service = text.replaceAll(/^(?=.)/gm, '    ')
  writeFileSync(join(folder, 'compose.yaml'), `services:\n  airflow:\n    image: apache/airflow:3.3.2\n${service}`)
  const { status, out, errors } = await run(compose.command, [...compose.args, folder], { env: { HOME: work } })
  expect(status, errors).toBe(0)
  expect(JSON.parse(out)).toEqual({ airflow: { AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: command } })
})
