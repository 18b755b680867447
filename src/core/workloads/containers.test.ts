import { describe, expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import { chooseContainers, type ContainerSearch } from './containers.ts'

const PROJECT = { name: 'hub', folder: '/hub', files: ['/hub/compose.yaml'] }

function container(id: string, more: Partial<InspectedContainer> = {}): InspectedContainer {
  return {
    id,
    project: PROJECT,
    service: id,
    number: 1,
    isRunning: true,
    startedAt: 0,
    status: 'running',
    entrypoint: '/entrypoint',
    command: 'scheduler',
    isAirflowImage: true,
    variables: new Map([['AIRFLOW_HOME', sensitive('/opt/airflow')]]),
    mounts: [],
    configuration: id,
    ...more,
  }
}

const mounts = (role: string, hub = '/hub') => ({
  mounts: [{ source: `${hub}/.plenum/credentials/${role}/container`, target: '/run/plenum' }],
})

function choose(containers: InspectedContainer[], search: Partial<ContainerSearch> = {}) {
  const owner = {
    folders: ['/hub'],
    environment: 'dev',
    teams: new Map([
      ['team-a', 'a'],
      ['team-b', 'b'],
    ]),
  }
  return chooseContainers(containers, {
    owner,
    location: {},
    others: [],
    isInCheckout: (folder) => folder === '/hub',
    ...search,
  })
}

/** Returns the IDs of the chosen containers, then the causes of the obstacles. */
function outcome(...given: Parameters<typeof choose>): string[] {
  const { chosen, obstacles } = choose(...given)
  return [...chosen.map(({ id }) => id), ...obstacles.map(({ cause }) => cause)]
}

describe('the component of a container', () => {
  const custom = { isAirflowImage: false }
  it.each([
    ['tasks', 'celery worker', custom, 'worker'],
    ['web', 'webserver', {}, 'api-server'],
    ['main', 'bash -c (airflow db upgrade || airflow upgradedb) && airflow triggerer', custom, 'triggerer'],
    ['main', 'bash -c airflow webserver & airflow scheduler', {}, 'all'],
    ['airflow_dag_processor', '/start.sh', custom, 'dag-processor'],
    ['airflow-apiserver', 'bash /start.sh', {}, 'api-server'],
    ['etl', '/start.sh', { ...custom, ...mounts('dev/airflow') }, 'all'],
    ['airflow-init', 'version', {}, undefined],
    ['airflow-cli', 'bash -c airflow', {}, undefined],
    ['watch', 'celery flower', {}, undefined],
    ['db-migration', 'airflow db migrate', custom, undefined],
    ['seed', 'users create', { status: 'exited' }, undefined],
    ['warehouse', 'postgres', custom, undefined],
    ['spark-worker', '/start.sh', custom, undefined],
  ])('%s with the command %s', (service, command, more, component) => {
    const { chosen, obstacles } = choose([container(service, { command, ...more }), container('other')])
    expect([chosen.find(({ id }) => id === service)?.component, obstacles]).toEqual([component, []])
  })
})

it('asks one of several equal replicas, and a stale one too', () => {
  const replicas = ['new', 'new', 'old'].map((configuration, at) =>
    container(`w${at}`, { service: 'worker', number: at, configuration }),
  )
  expect(outcome(replicas)).toEqual(['w0', 'w2'])
})

it.each(['exited', 'paused', 'restarting', 'created'])('reports a container that is %s while others run', (status) => {
  expect(outcome([container('a'), container('b', { status })])).toEqual(['a', 'not-running'])
})

it("takes a worker's team from its queue, or else from its credentials", () => {
  const all = [
    container('x'),
    container('y', mounts('dev/team-a')),
    container('z', { ...mounts('dev/team-a'), command: 'celery worker --queues b' }),
  ]
  expect(choose(all).chosen.map(({ project }) => project)).toEqual([undefined, 'a', 'b'])
  expect(outcome(all, { team: 'b' })).toEqual(['x', 'z'])
})

it('knows the checkout and the team from a folder that names no environment', () => {
  const mounted = [{ source: '/hub/.plenum/compose/team-b', target: '/run/plenum' }]
  const away = container('x', { project: { ...PROJECT, folder: '/deploy' }, mounts: mounted })
  expect(choose([away]).chosen).toMatchObject([{ id: 'x', project: 'b' }])
})

it('asks only the listed services, whatever they run', () => {
  const all = [container('a'), container('init', { command: 'sleep' })]
  expect(outcome(all, { location: { services: ['init', 'gone'] } })).toEqual(['init', 'not-running'])
})

describe('the Compose project', () => {
  it("is never another checkout's, even with the same name", () => {
    const other = container('a', {
      project: { name: 'hub', folder: '/old/hub', files: ['/old/hub/compose.yaml'] },
      ...mounts('dev/airflow', '/old/hub'),
    })
    for (const location of [{}, { project: 'hub' }, { files: ['/hub/compose.yaml'] }])
      expect(outcome([other], { location })).toEqual(['not-running'])
  })

  it("is never another environment's", () => {
    const prod = container('b', mounts('prod/airflow'))
    expect(outcome([container('a'), prod])).toEqual(['not-running'])
    expect(outcome([container('a', mounts('dev/airflow')), prod])).toEqual(['a', 'failed'])
    expect(outcome([container('a')], { others: [{ project: 'hub' }] })).toEqual(['no-location'])
  })

  it('is the one that mounts the credentials, including its containers that do not', () => {
    const away = { project: { ...PROJECT, folder: '/deploy', name: 'named' } }
    expect(
      outcome([container('a'), container('b', { ...away, ...mounts('dev/airflow') }), container('c', away)]),
    ).toEqual(['b', 'c'])
  })

  it('is not guessed if several match', () => {
    const files = ['/hub/compose.yaml', '/hub/dev.yaml']
    const all = [container('a'), container('b', { project: { ...PROJECT, name: 'second', files } })]
    expect(outcome(all)).toEqual(['no-location'])
    expect(outcome(all, { location: { project: 'hub' } })).toEqual(['a'])
    expect(outcome(all, { location: { files } })).toEqual(['b'])
  })
})
