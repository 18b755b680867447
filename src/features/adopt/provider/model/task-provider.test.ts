import { expect, it } from 'vitest'
import { readDagCode } from '../../../../sources/dags/index.ts'
import { type Files, outcomeOf } from '../../model/draft.helper.ts'
import { PROVIDER } from '../../model/provider.ts'
import { provideTasks } from './task-provider.ts'

const RERUN_ADOPT = 'plenum adopt --allow-dirty'
async function provided(text: string, others: Files = {}, editsCode = true): Promise<Files | string> {
  const files = { 'dags/a.py': text, ...others }
  const { taskPythons } = await readDagCode(Object.entries(files).map(([path, code]) => ({ path, text: code })))
  expect(JSON.stringify(taskPythons)).not.toContain('kanary')
  const { result, draft } = outcomeOf(files, (one) =>
    provideTasks(one, taskPythons, { paths: Object.keys(files), editsCode }),
  )
  return draft.remarks.some((remark) => remark.text.includes('will fail')) ? 'note' : result
}

const isolated = (rest: string): string =>
  `@task.virtualenv(system_site_packages=False, ${rest})\ndef run():\n    pass\n`
const AIRFLOW = '"apache-airflow==3.2.1"'

it.each([
  isolated(`requirements=["six", ${AIRFLOW}¶]`),
  isolated(`requirements=(f"apache-airflow-task-sdk=={version}"¶,)`),
  `A = [${AIRFLOW}¶]\n${isolated('requirements=A')}${isolated('requirements=A')}${isolated(`requirements=[${AIRFLOW}¶]`)}`,
  `BranchPythonVirtualenvOperator(requirements=[\n  ${AIRFLOW}¶,  # core\n], system_site_packages=False)`,
  `OWN = dict(requirements=[${AIRFLOW}¶])\nPythonVirtualenvOperator.partial(**OWN)`,
])('adds the provider to the list in %j, once', async (marked) => {
  const edited = marked.replaceAll('¶', `, "${PROVIDER}"`)
  expect(await provided(marked.replaceAll('¶', ''))).toEqual({ 'dags/a.py': edited })
  expect(await provided(edited)).toEqual({})
})

it.each([
  ['"own.txt"', 'dags/own.txt'],
  ['["own.txt"]', 'include/own.txt'],
  ['["six", "-r /opt/airflow/dags/own.txt"]', 'dags/own.txt'],
])('adds the provider to the file in %s', async (requirements, path) => {
  expect(await provided(isolated(`requirements=${requirements}`), { [path]: 'apache-airflow\n' })).toEqual({
    [path]: `apache-airflow\n${PROVIDER}\n`,
  })
})

it.each<[string, Files | string]>([
  [isolated('requirements=["pandas", "git+https://u:kanary@example.invalid/a.git"]'), {}],
  [isolated(''), {}],
  [isolated('requirements=["apache-airflow[hashicorp]"]'), {}],
  [isolated(`requirements=[${AIRFLOW}], inherit_env=False`), {}],
  [isolated('requirements=load(), env_vars={"AIRFLOW__SECRETS__BACKEND": ""}'), {}],
  [isolated(`requirements=load() + ["${PROVIDER}"]`), {}],
  [isolated('requirements=load()'), RERUN_ADOPT],
  [isolated('**options()'), RERUN_ADOPT],
  [isolated('requirements="missing.txt"'), RERUN_ADOPT],
  [isolated(`requirements=${AIRFLOW}`), RERUN_ADOPT],
  ['PythonVirtualenvOperator(requirements=load())', {}],
  ['ExternalPythonOperator(python="/opt/other/bin/python")', 'note'],
  ['import sys\ntask.external_python(python=sys.executable)', {}],
])('judges %j', async (text, expected) => {
  expect(await provided(text)).toEqual(expected)
})

it('refuses if the file is generated, or if code may not be edited', async () => {
  const locked = { 'dags/own.txt': 'apache-airflow==3.2.1 --hash=sha256:0\n' }
  expect(await provided(isolated('requirements="own.txt"'), locked)).toBe(RERUN_ADOPT)
  expect(await provided(isolated(`requirements=[${AIRFLOW}]`), {}, false)).toBe(RERUN_ADOPT)
})
