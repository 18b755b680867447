/** Generates the input that team `barges` controls: its project file, and requests made with its pipeline's role. */
import * as fc from 'fast-check'

/**
 * Connections of team `cranes` that no file declares: one without marks, one added in the web UI, and a deleted one
 * with older versions.
 */
export const UNDECLARED = ['payroll', 'added', 'retired'] as const
/** An ID that team `cranes` declares at some point, with a generated password. */
export const LATER = 'later'
const DECLARED = ['hoist', 'outside', 'prices', 'logs']

const mostly = <T>(usual: fc.Arbitrary<T>, rare: fc.Arbitrary<T>): fc.Arbitrary<T> =>
  fc.oneof({ weight: 12, arbitrary: usual }, { weight: 1, arbitrary: rare })
const anyId = fc.constantFrom(...UNDECLARED, LATER, ...DECLARED, 'mine')
/**
 * An ID for `barges` to declare. IDs that `cranes` declares are rare, because a duplicate stops the run immediately.
 */
const freeId = mostly(fc.constantFrom(...UNDECLARED, 'mine', 'ours'), fc.constantFrom(...DECLARED, LATER, 'Payroll'))
const connectionPath = (folder: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.tuple(folder, anyId).map(([at, id]) => `airflow/connections/${at}${id}`)
const anyPath = connectionPath(fc.constantFrom('', 'cranes/', 'barges/', 'shared/'))

const harmless = fc.constantFrom<object>(
  { generate: {} },
  { env: 'BARGES_PASSWORD' },
  ...['prices', 'logs'].map((id) => ({ vault: { path: `airflow/connections/${id}`, field: 'password' } })),
)
const reaching = fc.oneof(
  fc
    .constantFrom('HOIST_PASSWORD', 'hoist_password', 'PLENUM_SECRET_ID', 'PLENUM_ROLE_ID', 'GITHUB_TOKEN')
    .map((env) => ({ env })),
  fc
    .constantFrom('keys/cranes.pem', './keys/../keys/cranes.pem', 'link.pem', '.env', '/proc/self/environ')
    .map((file) => ({ file })),
  fc
    .oneof(anyPath, fc.constantFrom('projects/cranes/service', 'company/cranes'))
    .map((path) => ({ vault: { path, field: 'password' } })),
)
const value = fc.oneof({ weight: 3, arbitrary: harmless }, { weight: 1, arbitrary: reaching })
const sharing = fc.constantFrom<object>({}, {}, { shared: true }, { share_with: ['cranes'] })
const connection = fc
  .tuple(
    fc.oneof(
      { weight: 1, arbitrary: fc.constant({ external: true }) },
      { weight: 2, arbitrary: value.map((password) => ({ conn_type: 'http', password })) },
      { weight: 1, arbitrary: value.map((key) => ({ conn_type: 'http', extra: { nested: { key } } })) },
    ),
    sharing,
  )
  .map(([fields, shared]) => ({ ...fields, ...shared }))

const projectFile = fc.record(
  {
    connections: fc.dictionary(freeId, connection, { minKeys: 1, maxKeys: 2, noNullPrototype: true }),
    variables: value.map((day) => ({ day })),
    secrets: value.map((password) => ({ service: { password } })),
  },
  { requiredKeys: ['connections'], noNullPrototype: true },
)

const marks = fc.record(
  {
    project: fc.constantFrom('barges', 'cranes'),
    'plenum-version': fc.constantFrom('1', '2', '9'),
    source: fc.constantFrom('import', 'sync', 'ui'),
    'plenum-copy-of': anyPath,
    'plenum-moved': fc.constant('1'),
    'plenum-renamed-from': anyId,
    'plenum-history-open': fc.constant('rename 0 9'),
  },
  { requiredKeys: [], noNullPrototype: true },
)
const ownPath = mostly(connectionPath(fc.constant('barges/')), anyPath)
const write = fc.oneof(
  // An entry as written by an apply from the team's own pipeline.
  fc.record({
    kind: fc.constant('entry'),
    path: fc.oneof(ownPath, fc.constant(`airflow/connections/barges/${LATER}`)),
    marks: fc.constant({ project: 'barges', 'plenum-version': '1' }),
  }),
  fc.record({ kind: fc.constant('entry'), path: ownPath, marks: fc.option(marks, { nil: undefined }) }),
  fc.record({ kind: fc.constant('delete'), path: ownPath }),
  fc.record({
    kind: fc.constant('catalog'),
    name: mostly(fc.constant('barges'), fc.constantFrom('cranes', '_applied/barges', '_applied/cranes')),
    entries: fc.array(fc.record({ id: anyId, path: anyPath, password: reaching }), { maxLength: 3 }),
  }),
)

export const merges = fc.record({
  writes: fc.array(write, { maxLength: 3 }),
  file: projectFile,
  /** Whether team `cranes` declares `LATER` from this merge on. */
  declaresLater: fc.boolean(),
})

export type Merge = typeof merges extends fc.Arbitrary<infer One> ? One : never
export type Write = Merge['writes'][number]
