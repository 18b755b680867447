/** The last step of an adoption: what doctor still finds, Airflow's look-ups replayed, and the DAGs in a real Airflow. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { DOTENV } from '../../adopt/draft.ts'
import { settingsIn } from '../../adopt/settings.ts'
import { BACKEND } from '../../airflow/settings.ts'
import type { DoctorFinding } from '../../doctor/rule.ts'
import { accessOf, centralReader, roleOf } from '../../hub/index.ts'
import { writtenKwargs } from '../airflow-files.ts'
import { examine } from '../doctor/examine.ts'
import { CommandError } from '../failure.ts'
import { verifyWithCredentials } from '../verify-roles.ts'
import { withVault } from '../with-vault.ts'
import type { Planned, PlanOptions } from './plan.ts'
import type { Project } from './project.ts'

export interface AdoptionProof {
  readonly findings: readonly DoctorFinding[]
  readonly lookups: number
  readonly isVerified: boolean
  /** Undefined without an Airflow. */
  readonly dags: LoadedDags | undefined
}

interface LoadedDags {
  readonly loaded: number
  /** The files that do not import. Their errors are not passed on, because they may quote a value. */
  readonly broken: readonly string[]
}

export async function prove(
  { project, hub }: Planned,
  options: PlanOptions & { readonly airflow?: string | undefined },
): Promise<AdoptionProof> {
  const { observer, signal, airflow } = options
  const { findings } = await examine({ folder: project.folder })
  const access = accessOf(hub.hub, hub.target)
  return withVault({
    hub,
    port: 0,
    observer,
    isLook: airflow === undefined,
    async work(endpoint) {
      const { ok, lookups } = await verifyWithCredentials(hub, { access, endpoint, observer, signal })
      const kwargs = { ...writtenKwargs(hub, roleOf(access, centralReader(hub.hub))).reveal(), url: endpoint.address }
      const dags = airflow === undefined ? undefined : await loadDags(project, airflow, kwargs, signal)
      return { findings, lookups: lookups.length, isVerified: ok, dags }
    },
  })
}

/** The Python of the virtual environment that is active, if that has Airflow. */
export function activeAirflow(): string | undefined {
  const { VIRTUAL_ENV: folder = '' } = process.env
  return folder !== '' && existsSync(join(folder, 'bin/airflow')) ? join(folder, 'bin/python') : undefined
}

const LOAD_DAGS = `
import json, os, sys
folder = os.environ["AIRFLOW__CORE__DAGS_FOLDER"]
sys.path.append(folder)
try:
    from airflow.dag_processing.dagbag import DagBag
except ImportError:
    from airflow.models.dagbag import DagBag
bag = DagBag(folder)
print("\\nPLENUM", json.dumps({"loaded": len(bag.dags), "broken": sorted(bag.import_errors)}), file=sys.__stdout__)
`

/** Airflow gets a home of its own and none of the project's settings, so that it touches no database. */
async function loadDags(project: Project, python: string, kwargs: object, signal: AbortSignal): Promise<LoadedDags> {
  const given = [...settingsIn(project.draft, DOTENV), ...Object.entries(process.env)]
  const home = mkdtempSync(join(tmpdir(), 'plenum-dags-'))
  const env = {
    ...Object.fromEntries(given.filter(([name]) => !/^AIRFLOW_(?:_|CONFIG$)/.test(name))),
    AIRFLOW_HOME: home,
    AIRFLOW__CORE__DAGS_FOLDER: project.at(existsSync(project.at('dags')) ? 'dags' : 'airflow/dags'),
    AIRFLOW__CORE__PLUGINS_FOLDER: project.at('plugins'),
    AIRFLOW__CORE__LOAD_EXAMPLES: 'False',
    AIRFLOW__SECRETS__BACKEND: BACKEND,
    AIRFLOW__SECRETS__BACKEND_KWARGS: JSON.stringify(kwargs),
    PYTHONDONTWRITEBYTECODE: '1',
  }
  const program = python.includes('/') ? resolve(python) : python
  const out = await new Promise<string>((done) => {
    execFile(program, ['-c', LOAD_DAGS], { cwd: project.folder, env, signal, maxBuffer: 2 ** 28 }, (_, text) =>
      done(text),
    )
  }).finally(() => rmSync(home, { recursive: true, force: true }))
  signal.throwIfAborted()
  const answer = /^PLENUM (.*)/m.exec(out)?.[1]
  if (answer !== undefined) return JSON.parse(answer) as LoadedDags
  throw new CommandError('python-not-started', `the project is adopted, but ${python} did not load its DAGs`, {
    hint: 'run it again with --airflow and a Python that has Airflow and its HashiCorp provider, or with --skip proof',
  })
}
