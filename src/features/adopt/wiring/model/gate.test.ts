import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { NotEditable } from '../../../../hub/index.ts'
import { GATE_SERVICE } from '../../../../sources/read/compose/gate-name.ts'
import { withGate, withoutGate } from './gate.ts'

const GATE = { airflow: ['a', 'b'], command: ['check'], folder: '/run/plenum' }
const WAITS = { [GATE_SERVICE]: { condition: 'service_completed_successfully' } }
const DB = { db: { condition: 'service_started' } }
const servicesOf = (text: string) => parse(text, { merge: true }).services

const shared = (dependencies: string): string => `x-common: &common
  image: apache/airflow
  restart: always
  env_file: .env
  volumes: [./dags:/dags, { source: ./login, target: /run/plenum }]
  networks: { back: { ipv4_address: 10.0.0.2 } }
  ${dependencies}
services:
  a:
    <<: *common
  b:
    <<: *common
`

it.each([
  ['', {}],
  ['depends_on: [db]', DB],
  ['depends_on: &on\n    - db', DB],
  ['depends_on: &on\n    db:\n      condition: service_started', DB],
])('gates only Airflow, and passes on no secrets or restart policy: %j', (line, others) => {
  for (const text of [shared(line), `${shared(line)}  other:\n    <<: *common\n`]) {
    const [gated] = withGate([text], GATE)
    const { a, b, other, [GATE_SERVICE]: gate } = servicesOf(gated)
    for (const { depends_on } of [a, b]) expect(depends_on).toEqual({ ...others, ...WAITS })
    expect(other).toEqual(servicesOf(text).other)
    expect(gate).toEqual({
      image: 'apache/airflow',
      networks: ['back'],
      volumes: [{ source: './login', target: '/run/plenum' }],
      entrypoint: ['check'],
    })
    expect(withGate([gated], GATE)).toEqual([gated])
    expect(withoutGate(gated)).not.toContain(GATE_SERVICE)
    expect(servicesOf(withoutGate(gated)).a.depends_on ?? {}).toEqual(others)
  }
})

it("follows Airflow's profiles and override files", () => {
  const main = 'services:\n  a: { build: ., profiles: [x] }\n  b: { build: ., profiles: [y] }\n'
  const texts = withGate([main, 'services:\n  a: { platform: linux/amd64 }\n'], GATE)
  expect(texts.map((text) => servicesOf(text)[GATE_SERVICE])).toEqual([
    { build: '.', entrypoint: ['check'], profiles: ['x', 'y'] },
    { platform: 'linux/amd64' },
  ])
})

it('does not guess an image', () => {
  expect(() => withGate(['services:\n  a: { extends: { file: x.yaml, service: a } }\n'], GATE)).toThrow(NotEditable)
})
