import { describe, expect, it } from 'vitest'
import { changeValues, chartValues } from './chart-files.ts'
import { chartsIn, chartsWith, CHOSEN_FILES } from './chart-search.ts'
import { Draft } from '../draft.ts'

const VALUES = 'executor: CeleryExecutor\n'
const treeOf = (files) => ({ paths: Object.keys(files), read: (path) => files[path] })
const environmentOf = (paths) =>
  new Map(paths.flatMap((path) => (/prod|dev/.test(path) ? [[path, path.includes('prod') ? 'ours' : 'other']] : [])))

function open(files, names?) {
  const found = chartsIn(treeOf(files), environmentOf, names)
  expect(found).toHaveLength(1)
  const [deployment] = found
  const draft = new Draft(
    (path) => files[path],
    (path) => path,
    '.env',
  )
  return { ...deployment.chart, deployment, draft, files: deployment.files, values: chartValues(draft, deployment) }
}

const argo = (helm: string, namespace = 'data') => `kind: Application
metadata: { name: flows, namespace: argocd }
spec:
  destination: { namespace: ${namespace} }
  sources:
    - { ref: git }
    - chart: airflow
      targetRevision: 1.19.0
      helm:
${helm.replaceAll(/^/gm, '        ')}
`
const flux = (spec: string) => `kind: HelmRelease
metadata: { name: flows, namespace: home }
spec:
  chart: { spec: { chart: airflow } }
${spec.replaceAll(/^/gm, '  ')}
`
const helmfile = (values: string) =>
  `releases:\n  - name: flows\n    namespace: data\n    chart: apache/airflow\n    values:\n      - ${values}\n`
const FROM_GIT = 'valueFiles: [$git/v.yaml]'
const INLINE = 'values: { executor: LocalExecutor }'
const CHARTS = 'helmCharts:\n  - name: airflow\n    valuesFile: v.yaml\n'
const SET = `kind: ApplicationSet
spec:
  template:
    metadata: { name: 'a-{{ env }}' }
    spec:
      destination: { namespace: data }
      source:
        chart: airflow
        helm:
          valuesObject: { executor: LocalExecutor }
`
const DEPLOYER = 'kind: Kustomization\nspec: { path: ./, targetNamespace: other, sourceRef: { name: flux-system } }'

it.each([
  ['an Application', { 'a.yaml': argo(FROM_GIT) }, 'flows', 'data'],
  ['releaseName', { 'a.yaml': argo(`${FROM_GIT}\nreleaseName: etl`) }, 'etl', 'data'],
  [
    'an Application, not a README',
    { 'a.yaml': argo(FROM_GIT), 'a.md': 'helm install x a/airflow -f v.yaml' },
    'flows',
    'data',
  ],
  [
    'an Application, not its template',
    { 'a.yaml': argo(FROM_GIT), 'a.tmpl.yaml': argo(FROM_GIT, 'x') },
    'flows',
    'data',
  ],
  ['a templated Application', { 'a.yaml': argo(FROM_GIT, '{{ .Values.ns }}') }, 'flows', undefined],
  [
    'a renamed Application',
    { 'a.yaml': argo(FROM_GIT), 'kustomization.yaml': 'resources: [a.yaml]\nnamePrefix: x-' },
    undefined,
    undefined,
  ],
  ['two Applications', { 'a.yaml': argo(FROM_GIT), 'b.yaml': argo(FROM_GIT, 'other') }, 'flows', undefined],
  ['an ApplicationSet', { 'a.yaml': SET }, undefined, 'data'],
  ['a HelmRelease', { 'a.yaml': flux(INLINE) }, 'flows', 'home'],
  ['targetNamespace', { 'a.yaml': flux(`${INLINE}\ntargetNamespace: data`) }, 'data-flows', 'data'],
  ["Flux's variables", { 'a.yaml': flux(`${INLINE}\ntargetNamespace: \${NS}`) }, undefined, undefined],
  [
    'a kustomization',
    { 'a.yaml': flux(INLINE), 'kustomization.yaml': 'namespace: data\nresources: [a.yaml, .]' },
    'flows',
    'data',
  ],
  ['a Flux Kustomization that disagrees', { 'a.yaml': flux(INLINE), 'b.yaml': DEPLOYER }, 'flows', undefined],
  [
    'this repository alone',
    { 'a.yaml': flux(INLINE), 'b.yaml': DEPLOYER.replace('flux-system', 'tool') },
    'flows',
    'home',
  ],
  ['a helmfile', { 'helmfile.yaml': helmfile('v.yaml') }, 'flows', 'data'],
  ["a helmfile's own namespace", { 'helmfile.yaml': `namespace: all\n${helmfile('v.yaml')}` }, 'flows', 'all'],
  ['helmCharts', { 'kustomization.yaml': `${CHARTS}    releaseName: flows\nnamespace: data` }, 'flows', 'data'],
  [
    'helmCharts with two namespaces',
    { 'kustomization.yaml': `${CHARTS}    namespace: a\nnamespace: b` },
    undefined,
    undefined,
  ],
  [
    'two commands',
    { 'a.sh': 'helm install x a/airflow -n a -f v.yaml\nhelm install x a/airflow -n b -f v.yaml' },
    'x',
    undefined,
  ],
  ['a command that starts with --set', { 'a.sh': 'helm install --set a=b x a/airflow -n a -f v.yaml' }, 'x', 'a'],
])('takes the names from %s', (_, files, release, namespace) => {
  expect(open({ 'v.yaml': VALUES, ...files })).toMatchObject({ release, namespace })
})

it("merges Argo CD's values in its order, and keeps no secret parameter", () => {
  const parameters = 'parameters: [{ name: nameOverride, value: set }, { name: redis.password, value: Lamp-71x }]'
  const helm = `${FROM_GIT}\nvalues: 'uid: 1'\nvaluesObject: { executor: LocalExecutor, nameOverride: own }\n${parameters}`
  const { values, deployment } = open({ 'v.yaml': `${VALUES}gid: 2\n`, 'a.yaml': argo(helm) })
  expect(values).toEqual({ executor: 'LocalExecutor', gid: 2, nameOverride: 'set' })
  expect(JSON.stringify(deployment)).not.toContain('Lamp')
})

it('reads an umbrella chart by its path', () => {
  const files = {
    'a.yaml': argo('valueFiles: [more.yaml]').replace('chart: airflow', 'path: platform'),
    'platform/Chart.yaml': 'dependencies: [{ name: airflow, version: 1.18.0 }]',
    'platform/values.yaml': `${VALUES}airflow: { uid: 1 }`,
    'platform/more.yaml': 'airflow: { gid: 2 }',
  }
  expect(open(files)).toMatchObject({ root: ['airflow'], version: '1.18.0', values: { uid: 1, gid: 2 } })
})

it.each([
  ['override', { executor: 'LocalExecutor', uid: 1, gid: 3 }],
  ['merge', { executor: 'CeleryExecutor', uid: 1, gid: 3 }],
  ['replace', { executor: 'LocalExecutor', gid: 3 }],
])("follows Kustomize's valuesMerge: %s", (how, values) => {
  const more = `    valuesInline: { executor: LocalExecutor, gid: 2 }\n    additionalValuesFiles: [w.yaml]\n    valuesMerge: ${how}`
  expect(open({ 'kustomization.yaml': CHARTS + more, 'v.yaml': `${VALUES}uid: 1`, 'w.yaml': 'gid: 3' }).values).toEqual(
    values,
  )
})

describe('a HelmRelease in overlays', () => {
  const base = {
    'base/a.yaml': `${flux('valuesFrom: [{ kind: ConfigMap, name: one }, { kind: ConfigMap, name: two, valuesKey: k }]')}---\nkind: ConfigMap\nmetadata: { name: two }\ndata:\n  k: |\n    uid: 2\n`,
    'base/v.yaml': `${VALUES}uid: 1\n`,
    'base/kustomization.yaml': 'resources: [a.yaml]\nconfigMapGenerator: [{ name: one, files: [values.yaml=v.yaml] }]',
    'dev/kustomization.yaml': 'resources: [../base]',
    'patch.yaml': `kind: HelmRelease\nmetadata: { name: flows }\nspec:\n  releaseName: etl\n  ${INLINE}`,
    'part/kustomization.yaml': 'kind: Component\npatches: [{ path: ../patch.yaml }]',
  }
  const withOverlay = (more: string) => open({ ...base, 'prod/kustomization.yaml': `resources: [../base/]\n${more}` })

  it.each(['patches: [{ path: ../patch.yaml }]', 'components: [../part]'])('gets values from %s', (more) => {
    expect(withOverlay(more)).toMatchObject({
      release: 'etl',
      files: ['base/v.yaml', 'base/a.yaml', 'patch.yaml'],
      shared: ['base/v.yaml', 'base/a.yaml'],
      values: { executor: 'LocalExecutor', uid: 2 },
      doubt: undefined,
    })
  })

  it('has no known name if a JSON patch may change it', () => {
    const patch = "patches: [{ target: { kind: HelmRelease }, patch: '[{ op: add, path: /spec/releaseName }]' }]"
    expect(withOverlay(patch)).toMatchObject({ release: undefined, shared: ['base/v.yaml', 'base/a.yaml'] })
  })
})

it.each([
  [{ 'a.yaml': flux(`${INLINE}\nvaluesFrom: [{ kind: Secret, name: more }]`) }, 'Secret more'],
  [{ 'a.yaml': argo('valueFiles: [$git/v.yaml, "https://u:Lamp-71x@example.com/v"]') }, 'given as a URL'],
  [{ 'a.yaml': argo('valueFiles: [$git/v.yaml, $git/s.yaml]'), 's.yaml': 'sops: {}' }, 's.yaml'],
  [{ 'helmfile.yaml': helmfile('v.yaml\n      - tag: {{ .Values.tag }}') }, 'inline values'],
  [{ 'a.yaml': SET }, 'generators'],
  [{ 'helmfile.yaml': `environments: { a: {}, b: {} }\n---\n${helmfile('v.yaml')}` }, 'environments'],
  [{ 'a.yaml': argo('valueFiles: [v.yaml]') }, 'does not list v.yaml'],
])('says which values it does not know (%#)', (files, doubt) => {
  expect(open({ 'v.yaml': VALUES, ...files }).doubt).toContain(doubt)
})

it('resolves a templated path only with the chosen file', () => {
  const files = {
    'helmfile.yaml': helmfile('v.yaml\n      - v-{{ .Environment.Name }}.yaml'),
    'v.yaml': VALUES,
    'v-a.yaml': '',
  }
  const chart = { release: 'flows', doubt: undefined, shared: ['v.yaml'] }
  expect(open(files)).toMatchObject({ ...chart, doubt: expect.stringContaining('v-*.yaml') })
  expect(chartsWith(treeOf(files), ['v-a.yaml'], {})).toMatchObject([{ files: ['v.yaml', 'v-a.yaml'], chart }])
  expect(open({ ...files, 'v-a.yaml': `${VALUES}${CHOSEN_FILES}["v.yaml","v-a.yaml"]` })).toMatchObject(chart)
})

describe('editing inline values', () => {
  const edited = (text: string, value = 'x\n', names?) => {
    const { draft, deployment } = open({ 'a.yaml': text }, names)
    changeValues(draft, deployment, [{ keys: ['extra'], value }])
    expect(chartValues(draft, deployment).extra).toBe(value)
    return draft.read('a.yaml')
  }
  const string = argo('values: |\n  # ours\n  executor: LocalExecutor\n  \n  uid: 1\nskipCrds: true')

  it.each([
    ['a string', string],
    ['a file with CRLF', string.replaceAll('\n', '\r\n')],
    [
      'one of several documents',
      `---\nkind: A\n---\n${flux('values:\n  uid: 1\n# ours\n  gid: 1 # too\n\nwait: true')}---\nkind: B\n`,
    ],
    ['a list item', helmfile('uid: 1\n        gid: 1')],
  ])('only adds lines to %s', (_, text) => {
    expect(edited(text).replace(/^( *# .*plenum.*\r?\n)* *extra: \|\r?\n *x\r?\n/m, '')).toBe(text)
  })

  it('changes only the release with the given names', () => {
    const other = `${flux('values: {}')}---\n`
    const text = edited(other + flux('values: {} # ours\nreleaseName: etl'), 'x', { release: 'etl' })
    expect(text.startsWith(other)).toBe(true)
  })

  it('refuses what would break the declaration', () => {
    expect(() => edited(SET, '{{ .Release.Name }}')).toThrow('too early')
    expect(() => edited(argo('{ valuesObject: { uid: 1 } }'))).toThrow('block style')
  })
})
