/** Sets up a real Airflow with one DAG per team, and defines the values that each team's DAG must get. */
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { silent } from '../../src/api/index.ts'
import { type AirflowConfigOptions, configureAirflow } from '../../src/features/lifecycle/airflow-config.ts'
import type { TeamsHub } from '../support/teams.helper.ts'
import { type AirflowLine, environmentOf, inTurn, pythonOf, run } from './airflow.helper.ts'
import { STARTERS } from './database.helper.ts'

export const TEAMS = ['trading', 'analytics'] as const
export const NO_CONNECTION = expect.stringContaining("isn't defined")
const NO_VARIABLE = expect.stringMatching(/not found|does not exist/)
const SHARED = { prices: 'prices', logs: 'logs', region: 'north' }
export const GETS = {
  trading: { ...SHARED, broker: 'broker', symbols: 'AAPL', warehouse: NO_CONNECTION, day: NO_VARIABLE },
  analytics: { ...SHARED, broker: NO_CONNECTION, symbols: NO_VARIABLE, warehouse: 'warehouse', day: 'monday' },
}

type Commands = readonly (readonly string[])[]

/** Sets up an Airflow on an empty PostgreSQL database, with `team_dag.py` in a folder for each team. */
export async function makeAirflow(line: AirflowLine, hub: TeamsHub) {
  const home = join(hub.folder, 'home')
  const database = await STARTERS.postgres()
  onTestFinished(() => database?.stop())
  await database?.makeHome(home, 'teams')
  for (const team of TEAMS) {
    mkdirSync(join(home, 'dags', team), { recursive: true })
    copyFileSync(join(import.meta.dirname, 'team_dag.py'), join(home, 'dags', team, `${team}.py`))
  }
  const { _AIRFLOW_PROCESS_CONTEXT: _, ...base } = environmentOf(home)
  const config = async (options: Omit<AirflowConfigOptions, 'observer'>) =>
    parse((await configureAirflow(hub.open(), { ...options, observer: silent })).text)
  const airflow = async (commands: Commands, env: Record<string, string>) => {
    const { status, out, errors } = await run(pythonOf(line), inTurn(...commands), {
      cwd: home,
      env: { ...base, ...env },
    })
    expect(status, out + errors).toBe(0)
  }
  const got = (name: string): unknown =>
    existsSync(join(home, name)) ? JSON.parse(readFileSync(join(home, name), 'utf8')) : undefined
  /** Runs the commands in `first`, then runs the team's DAG processor once. */
  const parseDags = async (project: (typeof TEAMS)[number], env: Record<string, string>, first: Commands = []) => {
    const { command, environment } = await config({ format: 'compose', project, process: 'dag-processor' })
    const words = [...command.map((word: string) => word.replace('/opt/airflow', home)), '--num-runs', '1']
    await airflow([...first, words], {
      ...env,
      ...environment,
    })
    expect(got(`${project}.parsed`)).toMatchObject(GETS[project])
  }
  return { home, base, config, airflow, got, parseDags }
}
