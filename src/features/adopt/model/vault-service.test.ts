import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { COMPOSE_SERVICE_FILE, serviceFileName } from '../../../core/runtime/service/names.ts'
import { readContainers } from '../../../sources/read/index.ts'
import { type ComposeWiring, wireCompose } from './compose.ts'
import { NotWirable } from './step.ts'

const file = `./.plenum/compose/${COMPOSE_SERVICE_FILE}`
const OPENBAO = { extends: { file, service: 'openbao' } }
const HEALTHY = { openbao: { condition: 'service_healthy' } }
const AIRFLOW = 'services:\n  scheduler:\n    image: apache/airflow:3.3.2\n'

function wireOnce(texts: readonly string[], more: Partial<ComposeWiring>): string[] {
  const files = texts.map((text, index) => ({ path: `/p/${index}.yaml`, shown: '', bytes: Buffer.from(text) }))
  const all = readContainers(files, { env: new Map(), files: { read: () => undefined } })
  const clients = all.filter(({ isAirflow }) => isAirflow)
  const wiring: ComposeWiring = {
    airflow: clients.map(({ name }) => name),
    service: { file, clients },
    devServers: [],
    settings: new Map(),
    mounts: [],
    envFile: undefined,
    stays: () => false,
    ...more,
  }
  return wireCompose(texts.map((text) => ({ text, wiring, isIncluded: false })))
}

/** Also checks that a second run changes nothing. */
function wired(texts: readonly string[], more: Partial<ComposeWiring> = {}) {
  const result = wireOnce(texts, more)
  expect(wireOnce(result, {})).toEqual(result)
  return result.map((text) => parse(text, { merge: true, logLevel: 'error' }))
}

it.each([
  `${AIRFLOW}    depends_on: [db]\n`,
  `${AIRFLOW}    depends_on:\n    - db # first\n    restart: always\n`,
  `x-needs: &needs\n  - db\n${AIRFLOW}    depends_on: *needs\n`,
  `${AIRFLOW}    depends_on: &needs\n      - db\n  worker:\n    image: apache/airflow:3.3.2\n    depends_on: *needs\n`,
  `x-all: &all\n  depends_on:\n    - db\n${AIRFLOW}    <<: *all\n  shop:\n    <<: *all\n`,
])('turns a depends_on list into conditions: %j', (text) => {
  const [{ services }] = wired([text])
  expect(services.scheduler.depends_on).toEqual({ db: { condition: 'service_started' }, ...HEALTHY })
  expect(services.shop?.depends_on ?? ['db']).toEqual(['db'])
  expect(services.openbao).toEqual(OPENBAO)
})

it('explains the service once, also when its file changes', () => {
  const [text = ''] = wireOnce(wireOnce([AIRFLOW], {}), {})
  expect(text.match(/# The Vault that/g)).toHaveLength(1)
  expect(text).toMatch(/# .*`plenum up`.*\n {2}# .*\n {2}openbao:/)
  const released = text.replaceAll(/^ *#.*\n/gm, '').replace(file, `./.plenum/${serviceFileName('dev')}`)
  expect(wireOnce([released], {})).toEqual([text])
})

it('accepts an empty depends_on list', () => {
  expect(wired([`${AIRFLOW}    depends_on: []\n`])[0].services.scheduler.depends_on).toEqual(HEALTHY)
})

it('also waits where a later file overrides depends_on', () => {
  const override = 'services:\n  scheduler:\n    depends_on: !override [db]\n'
  expect(wireOnce([AIRFLOW, override], {})[1]).toMatch(/!override[^]*service_healthy/)
})

it.each([
  ['[back]', 'back: {}', ['back']],
  ['{ back: {}, proxy: {} }', 'back: {}, proxy: { external: true }', ['back']],
  ['[proxy]', 'proxy: { external: true }', ['proxy']],
  ['[back]', 'back: { internal: true }', ['back', 'openbao']],
  ['[]', 'default: { internal: true }', ['default', 'openbao']],
])('reaches Airflow on %s with %s', (joined, declared, expected) => {
  const [{ services, networks }] = wired([`${AIRFLOW}    networks: ${joined}\nnetworks: { ${declared} }\n`])
  expect(services.openbao.networks).toEqual(expected)
  expect(Object.keys(networks)).toEqual(expect.arrayContaining(expected))
})

it("joins an override file's network in that file", () => {
  const files = wired([AIRFLOW, 'services:\n  scheduler:\n    networks: [mine]\nnetworks:\n  mine:\n'])
  expect(files.map(({ services }) => services.openbao)).toEqual([OPENBAO, { networks: ['mine'] }])
})

it.each(['vault', 'openbao'])('replaces a dev server called %s, without its profile', (name) => {
  const text = `${AIRFLOW}    depends_on: [${name}]\n  ${name}:\n    image: openbao/openbao\n    profiles: [dev]\n`
  expect(wired([text], { devServers: [name] })[0].services).toEqual({
    scheduler: { image: 'apache/airflow:3.3.2', depends_on: HEALTHY },
    openbao: OPENBAO,
  })
})

it.each(['network_mode: host', 'restart: always\n  openbao:\n    image: own'])('cannot be added with %j', (lines) => {
  expect(() => wired([AIRFLOW, `services:\n  scheduler:\n    ${lines}\n`])).toThrow(NotWirable)
})

it("keeps Airflow's settings from a dev server that stays and shares its anchor", () => {
  const text = `x-all: &all\n  environment: { TZ: UTC }\n${AIRFLOW}    <<: *all\n  vault:\n    <<: *all\n`
  const [result = ''] = wireOnce([text], { devServers: ['vault'], stays: () => true, settings: new Map([['A', 'b']]) })
  const { scheduler, vault } = parse(result, { merge: true }).services
  expect([scheduler.environment, vault]).toEqual([{ TZ: 'UTC', A: 'b' }, { environment: { TZ: 'UTC' } }])
})
