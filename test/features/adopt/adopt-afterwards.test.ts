/** Tests what the record of the moves gives a clone and the undo. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { commit, filesOf, IMAGE, plenumIn, project, SMALL, useProjects, work, YES } from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

const FILES = {
  '.gitignore': '.env\nkeys\n',
  '.env':
    'SEA_HOST=test\nSEA_PASSWORD=kanary-old-1\nCRANE_TOKEN=kanary-old-2\nTUG_TOKEN=kanary-old-2\nNEXT_TOKEN=kanary-new-3\n',
  'keys/gcp.json': '{"private_key": "kanary-old-4"}',
  'compose.yaml': `services:
  scheduler:
    ${IMAGE}
    volumes: [./keys/gcp.json:/key.json]
    environment:
      AIRFLOW_CONN_SEA: ftp://u:\${SEA_PASSWORD}@\${SEA_HOST}:\${SEA_PORT:-21}
      API_TOKEN: \${CRANE_TOKEN}
      TUG_TOKEN: \${TUG_TOKEN}
      NEXT_TOKEN: \${NEXT_TOKEN}
      GCP_KEY: /key.json
`,
  'dags/project_quay/a.py': '',
}

async function adopted(files = FILES) {
  const folder = project(files)
  commit(folder)
  await adoptAssumingTrial(folder, { ...YES, skip: ['database'] })
  expect(JSON.stringify(filesOf(folder))).not.toContain('kanary')
  return folder
}

async function run(cwd, line, { input, env } = {}) {
  const { status, stdout, stderr } = await runPlenum(line.split(' '), { cwd, input, env: { HOME: work, ...env } })
  expect(status, stderr).toBe(0)
  return stdout.trim()
}

async function valuesAfterUp(cwd, env, ...fields) {
  try {
    await run(cwd, 'up --detach --port 0', { env })
    return await Promise.all(fields.map((one) => run(cwd, `show ${one.replace(' ', ' --reveal ')}`)))
  } finally {
    await plenumIn(cwd, 'down')
  }
}

const OWN = { SEA_HOST: 'live', SEA_PASSWORD: 'own-1', CRANE_TOKEN: 'own$2', TUG_TOKEN: 'own-3', NEXT_TOKEN: 'own-4' }

it.each([
  [
    'its own .env',
    Object.entries(OWN)
      .map(([name, value]) => `${name}=${value.replace('$', '$$$$')}\n`)
      .join(''),
    {},
  ],
  ["CI's variables", '', { ...OWN, API_TOKEN: 'for-another-step' }],
])('fills a clone without history from %s', async (_, dotenv, env) => {
  const key = '{"private_key": "own-5"}'
  const clone = project({ ...filesOf(await adopted()), '.env': dotenv, 'keys/gcp.json': key })
  const listed = ['API_TOKEN', 'TUG_TOKEN', 'GCP_KEY'].map((name) => `${name} value`)
  expect(await valuesAfterUp(clone, env, 'sea host', 'sea password', ...listed)).toEqual([
    'live',
    'own-1',
    'own$2',
    'own-3',
    key,
  ])
})

const hub = (entries, comment = '') =>
  `${comment}version: 1\nhub: quay\nairflow: { version: "3.3", provider: "4.8" }\nenvironments: { dev: { vault: embedded } }\nprojects:\n  quay:\n${entries}`

it('reads a stored record, but no key file outside the project', async () => {
  const outside = join(project({ 'key.json': '{"private_key": "kanary"}' }), 'key.json')
  const entries =
    '    secrets: { keys: { external: true } }\n    env_vars: { A_URL: { secret: keys }, KEY: { secret: keys, as: file } }\n'
  const folder = project({
    'plenum.yaml': hub(entries, `# plenum: A_URL was "ftp://u:\${P}@h"\n# plenum: KEY was "${outside}"\n`),
  })
  const { stdout, stderr } = await runPlenum(['up', '--dry-run', '--port', '0'], {
    cwd: folder,
    env: { HOME: work, P: 'own' },
  })
  expect(stdout + stderr).toContain('fill secret:quay/keys from A_URL')
  expect(stderr).toContain('has no value for KEY')
})

async function undoAfterChanges(files) {
  const folder = await adopted(files)
  await run(folder, 'set sea password --yes', { input: 'kanary-new-1' })
  await run(folder, 'set API_TOKEN --yes', { input: 'kanary-new-3' })
  await run(folder, 'set TUG_TOKEN --yes', { input: 'kanary-new-3' })
  await run(folder, 'set GCP_KEY --yes', { input: '{"private_key": "kanary-new-4"}' })
  await run(folder, 'adopt --undo --yes')
  return filesOf(folder)
}

it('undoes with each current value under its old name, even if another variable has that value', async () => {
  const expected = JSON.stringify(FILES).replaceAll('old-2', 'new-3').replaceAll('old', 'new')
  expect(await undoAfterChanges(FILES)).toEqual(JSON.parse(expected))
})

it('leaves replaced secrets empty in files that git tracks', async () => {
  const files = { ...FILES, '.gitignore': '' }
  expect(await undoAfterChanges(files)).toMatchObject(
    JSON.parse(JSON.stringify(files).replaceAll(/kanary-old-\d/g, '')),
  )
})

it('keeps the compose line that builds a URI if the new password needs encoding', async () => {
  const folder = await adopted()
  await run(folder, 'set sea password --yes', { input: 'new@a/b' })
  await run(folder, 'adopt --undo --yes')
  expect(filesOf(folder)).toMatchObject({
    'compose.yaml': FILES['compose.yaml'],
    '.env': expect.stringContaining('new%40a%2Fb'),
  })
})

it('leaves a replaced secret empty although a later adoption moved it', async () => {
  const folder = project({
    '.env': 'A_TOKEN=kanary-1\nB_TOKEN=kanary-2\n',
    'dags/project_quay/a.py': '',
    'compose.yaml': SMALL['compose.yaml'],
  })
  commit(folder)
  await adoptAssumingTrial(folder, { ...YES, except: ['B_TOKEN'] })
  writeFileSync(join(folder, 'plenum.yaml'), filesOf(folder)['plenum.yaml'].replace(/^adopt_except:.*\n/m, ''))
  await adoptAssumingTrial(folder, { ...YES, allowDirty: true })
  await run(folder, 'set B_TOKEN --yes', { input: 'kanary-new' })
  await run(folder, 'adopt --undo --yes')
  expect(filesOf(folder)['.env']).toBe('A_TOKEN=kanary-1\nB_TOKEN=\n')
})

it.each(['0', '!', '@2', ' x'])('keeps a new value that is the old one followed by %j', async (more) => {
  const folder = await adopted()
  await run(folder, 'set NEXT_TOKEN --yes', { input: `kanary-new-3${more}` })
  await run(folder, 'adopt --undo --yes')
  expect(filesOf(folder)['.env']).toContain(`kanary-new-3${more}`)
})

it('starts a clone that leaves a variable empty, and fills it later', async () => {
  const compose = `${SMALL['compose.yaml']}  app: { image: shop, env_file: .env }\n`
  const folder = await adopted({
    '.gitignore': '.env\n',
    '.env': 'A_TOKEN=kanary-1\n',
    'dags/project_quay/a.py': '',
    'compose.yaml': compose,
  })
  const clone = project({ ...filesOf(folder), '.env': 'A_TOKEN=\n' })
  expect(await plenumIn(clone, 'up', '--detach', '--port', '0')).toMatchObject({
    status: 0,
    text: expect.stringContaining('has no value for A_TOKEN'),
  })
  expect((await plenumIn(clone, 'exec', '--', 'printenv', 'A_TOKEN')).status).toBe(0)
  expect(await valuesAfterUp(clone, { A_TOKEN: 'own' }, 'A_TOKEN value')).toEqual(['own'])
})

it('remembers COMPOSE_ENV_FILES for the undo', async () => {
  const folder = project({
    '.env': 'A_TOKEN=kanary-1\n',
    'dags/project_quay/a.py': '',
    'docker/compose.yaml': `services:\n  scheduler: { ${IMAGE}, environment: [A_TOKEN] }\n`,
  })
  await adoptAssumingTrial(folder, { ...YES, processEnv: { ...process.env, COMPOSE_ENV_FILES: join(folder, '.env') } })
  await run(folder, 'set A_TOKEN --yes', { input: 'kanary-new' })
  await run(folder, 'adopt --undo --yes')
  expect(filesOf(folder)['.env']).toBe('A_TOKEN=kanary-new\n')
})
