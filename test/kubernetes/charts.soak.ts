/** Renders releases of the official chart with adopt's values. `npm run soak -- charts` runs this file. */
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { env, useRepositories } from './repository.helper.ts'

const { address, NEW, repository, token } = useRepositories()

const CHARTS = (process.env['PLENUM_TEST_CHARTS'] ?? '').split(',')
const CASES = CHARTS.flatMap((chart, index) =>
  ['CeleryExecutor', 'KubernetesExecutor'].map((executor) => ({
    chart,
    executor,
    name: `chart${index}-${executor[0]}`,
  })),
)

it.for(CASES)(
  'gives every pod of $chart a login and the package, with $executor',
  async ({ chart, executor, name }) => {
    const hub = name.toLowerCase()
    const { cwd, adopt } = repository(hub, {
      'values.yaml': `airflowVersion: "3.4.1"\nexecutor: ${executor}\n${env('key')}`,
    })
    expect(await adopt(...NEW, '--release', 'airflow', '--namespace', 'airflow')).toMatchObject({ status: 0 })
    const template = ['template', 'airflow', chart, '-n', 'airflow', '-f', 'values.yaml', '-f', 'values.plenum.yaml']
    const rendered = execFileSync('helm', template, { cwd, encoding: 'utf8', maxBuffer: 2 ** 26 })
    const objects = parseAllDocuments(rendered).flatMap((one) => one.toJS() ?? [])
    const taskPods = objects
      .flatMap(({ data }) => data?.['pod_template_file.yaml'] ?? [])
      .map((text) => parse(text).spec)
    const others = objects
      .filter(
        ({ kind, metadata }) => ['Deployment', 'StatefulSet'].includes(kind) && !/redis|statsd/.test(metadata.name),
      )
      .map(({ spec }) => spec.template.spec)
    expect([taskPods.length > 0, others.length > 3]).toEqual([executor === 'KubernetesExecutor', true])

    const role = `${address}/v1/auth/kubernetes/role/plenum-${hub}-airflow`
    const { data } = await (await fetch(role, { headers: { 'x-vault-token': token } })).json()
    for (const { serviceAccountName, containers } of [...taskPods, ...others]) {
      expect(data.bound_service_account_names).toContain(serviceAccountName)
      const mounts = containers[0].volumeMounts.map(({ mountPath }) => mountPath)
      expect(mounts, serviceAccountName).toContainEqual(expect.stringContaining('/python3.15/site-packages'))
    }
  },
)
