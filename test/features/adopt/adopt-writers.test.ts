/** Start scripts and DAGs that write connections and variables, which Airflow refuses for an entry in Vault. */
import { expect, it } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { dagWith, filesOf, IMAGE, idsOf, project, SMALL, useProjects, YES } from '../../support/adopt.helper.ts'

useProjects()

const withInit = (command: string): string =>
  `${SMALL['compose.yaml']}  init:\n    ${IMAGE}\n    env_file: .env\n    entrypoint: bash\n    command: [-c, '${command}']\n`

/** Adopts the project, and returns the warnings that came before the confirmation. */
async function adopted(files: Record<string, string>) {
  const [folder, told] = [project(files), [] as string[]]
  let warnings: string[] = []
  const observer = { tell: (one) => void (one.kind === 'warning' && told.push(`${one.text}\n${one.hint}`)) }
  const approve = async (): Promise<boolean> => {
    warnings = told.filter((one) => one.includes('which Airflow reads from Vault'))
    return true
  }
  const adoption = await adopt(folder, { ...YES, observer, approve })
  expect(adoption.left).toEqual([])
  return { ...adoption, files: filesOf(folder), warnings }
}

it.each(['$$PG_PASSWORD', '${PG_PASSWORD}'])(
  'warns of an init container that adds a connection, and leaves it its %s',
  async (password) => {
    const { files, warnings } = await adopted({
      '.env': 'PG_PASSWORD=kanary-1\nAIRFLOW_CONN_PG=postgres://etl:kanary-1@db/etl\n',
      'compose.yaml': withInit(`airflow connections add pg --conn-type postgres --conn-password ${password}`),
    })
    expect(files['.env']).toBe('PG_PASSWORD=kanary-1\n')
    expect(warnings).toEqual([
      expect.stringMatching(
        /^compose.yaml:9 writes connection pg, .* fails .* after `plenum edit connection:pg`\ndelete that command/,
      ),
    ])
  },
)

it('leaves the variables that a script imports, and does not warn of connections that leave the imported file', async () => {
  const variables = '{"seed_token": "kanary-1"}\n'
  const adoption = await adopted({
    '.env': '',
    'compose.yaml': withInit('airflow variables import variables.json && airflow connections import connections.json'),
    'variables.json': variables,
    'connections.json': '{"pg": {"conn_type": "postgres", "password": "kanary-2"}}\n',
  })
  expect([idsOf(adoption), adoption.warnings]).toEqual([['connection:pg'], []])
  expect(adoption.files).toMatchObject({ 'variables.json': variables, 'connections.json': '{}\n' })
  expect(adoption.notes.map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/seed_token.*compose.yaml:9 writes/),
  )
})

it('makes no entry of an environment variable that a DAG writes by name', async () => {
  const adoption = await adopted({
    ...SMALL,
    '.env': 'AIRFLOW_VAR_GATE_TOKEN=kanary-1\nAIRFLOW_VAR_PIT_TOKEN=kanary-2\n',
    'dags/pit.py': dagWith('Variable.set("gate_token", renew())\nVariable.set(pick(), 1)'),
  })
  expect(idsOf(adoption)).toEqual(['variable:pit_token'])
  expect(adoption.warnings).toEqual([
    expect.stringMatching(
      /^dags\/pit.py:11 may write variable pit_token[^]*`plenum remove variable:pit_token --to-database`/,
    ),
  ])
})
