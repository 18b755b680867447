import { expect, it } from 'vitest'
import { Draft } from '../draft.ts'
import { listGenerated } from './generated-file.ts'

const argo = (files) => `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: airflow }
spec:
  sources:
    - { repoURL: https://example.com/repository, ref: own }
    - chart: airflow
      helm:
        valueFiles:${files}
`
const kustomize = (more) => `helmCharts:\n  - valuesFile: values.yaml${more}\n    name: airflow\n`
const helmfile = (more) =>
  `releases:\n  - name: airflow\n    chart: apache/airflow\n    values:\n      - ./values.yaml # ours${more}\n`

function listed(path, text) {
  const files = new Map([
    ['deploy/values.yaml', 'executor: CeleryExecutor\n'],
    ['deploy/dev.yaml', ''],
    [path, text],
  ])
  const read = (one) => files.get(one)
  const draft = new Draft(read, (one) => one, '.env')
  const lacking = listGenerated(draft, { paths: [...files.keys()], read }, 'deploy/values.yaml')
  return { text: draft.read(path), lacking }
}

it.each([
  [
    'up.sh',
    'helm upgrade a a/airflow \\\n --values=deploy/values.yaml\n',
    'helm upgrade a a/airflow \\\n --values=deploy/values.yaml --values=deploy/values.plenum.yaml\n',
  ],
  [
    'app.yaml',
    argo('\n          - $own/deploy/values.yaml'),
    argo('\n          - $own/deploy/values.yaml\n          - $own/deploy/values.plenum.yaml'),
  ],
  [
    'app.yaml',
    argo(' ["$own/deploy/values.yaml"]'),
    argo(' ["$own/deploy/values.yaml", "$own/deploy/values.plenum.yaml"]'),
  ],
  ['deploy/helmfile.yaml', helmfile(''), helmfile('\n      - ./values.plenum.yaml')],
  ['deploy/kustomization.yaml', kustomize(''), kustomize('\n    additionalValuesFiles: [values.plenum.yaml]')],
])('lists the generated file once in %s', (path, before, after) => {
  for (const text of [before, after]) expect(listed(path, text)).toEqual({ text: after, lacking: [] })
  expect(listed(path, before.replaceAll('\n', '\r\n')).text).toBe(after.replaceAll('\n', '\r\n'))
})

it('leaves other releases and other commands alone', () => {
  const text =
    'kubectl diff -f deploy/values.yaml\nhelm upgrade dev a/airflow -f deploy/values.yaml -f deploy/dev.yaml\n'
  expect(listed('up.sh', `${text}helm install prod a/airflow -f deploy/values.yaml\n`).text).toBe(
    `${text}helm install prod a/airflow -f deploy/values.yaml -f deploy/values.plenum.yaml\n`,
  )
})

it('names a declaration that it cannot edit', () => {
  const text = 'helm upgrade a a/airflow -f deploy/dev.yaml,deploy/values.yaml\n'
  expect(listed('up.sh', text)).toEqual({ text, lacking: ['up.sh'] })
})
