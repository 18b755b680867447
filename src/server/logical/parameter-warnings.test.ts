import { describe, expect, it } from 'vitest'
import type { JsonObject } from '../../base/json/index.ts'
import type { LogicalRequest, LogicalResponse, Operation } from './logical.ts'
import { type Route, router } from './routes.ts'

const IGNORED = 'Endpoint ignored these unrecognized parameters: [a b]'
const REPLACED =
  "Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [name]"

function ask(
  response: LogicalResponse | Promise<LogicalResponse>,
  data: JsonObject,
  { operation = 'update', route = {} }: { operation?: Operation; route?: Partial<Route> } = {},
): Promise<LogicalResponse> {
  const handler = (): LogicalResponse | Promise<LogicalResponse> => response
  const handle = router([
    {
      pattern: /thing(?:\/(?<name>\w+))?/,
      fields: {
        name: { type: 'string', in: 'path', about: 'A name.' },
        known: { type: 'string', about: 'A field.' },
      },
      operations: { read: handler, update: handler, list: handler },
      ...route,
    },
  ])
  const request: LogicalRequest = {
    id: 'r',
    operation,
    mountPoint: 'm/',
    path: 'thing/x',
    data,
    caller: undefined,
    clientToken: '',
    sudo: false,
    remoteAddress: '127.0.0.1',
  }
  return Promise.resolve(handle(request))
}

const RESPONSE: LogicalResponse = { kind: 'data', data: { k: 'v' } }

describe('warnings about parameters', () => {
  it('list unused and path-overridden parameters, sorted, after any existing warnings', async () => {
    const told = { ...RESPONSE, warnings: ['first'] }
    expect(await ask(told, { b: 1, known: 2, a: 3, name: 'y' })).toEqual({
      ...RESPONSE,
      warnings: ['first', IGNORED, REPLACED],
    })
    expect(await ask(Promise.resolve(RESPONSE), { a: 1, b: 1 })).toEqual({ ...RESPONSE, warnings: [IGNORED] })
  })

  it('are omitted for declared fields, an empty request, or a path parameter sent as null', async () => {
    for (const data of [{}, { known: 1 }, { name: null }]) expect(await ask(RESPONSE, data)).toBe(RESPONSE)
  })

  it('are omitted if the route declares no fields or accepts arbitrary ones', async () => {
    const undeclared = router([{ pattern: /thing/, operations: { read: () => RESPONSE } }])
    const request = { operation: 'read', path: 'thing', data: { a: 1 } } as unknown as LogicalRequest
    expect(await undeclared(request)).toBe(RESPONSE)
    expect(await ask(RESPONSE, { a: 1, name: 'y' }, { route: { arbitrary: true } })).toBe(RESPONSE)
  })

  it.each<LogicalResponse>([
    { kind: 'none' },
    { kind: 'none', warnings: [] },
    { kind: 'list', keys: [] },
    { kind: 'gone', data: null },
    { kind: 'document', data: {} },
    { kind: 'raw', status: 200, body: '{}' },
    { kind: 'accepted', warnings: ['started'] },
  ])('are not added to a response that cannot carry warnings: %j', async (response) => {
    expect(await ask(response, { a: 1 })).toBe(response)
  })

  it.each<LogicalResponse>([
    { kind: 'none', warnings: ['first'] },
    { kind: 'list', keys: ['k'] },
    { kind: 'gone', data: {} },
  ])('are added to a response that can carry warnings: %j', async (response) => {
    const { warnings = [] } = response
    expect(await ask(response, { a: 1, b: 1 })).toEqual({ ...response, warnings: [...warnings, IGNORED] })
  })

  it('skip the pagination fields of a list, which the pipeline reads', async () => {
    const list: LogicalResponse = { kind: 'list', keys: ['k'] }
    expect(await ask(list, { after: '', limit: 1 }, { operation: 'list' })).toBe(list)
    expect(await ask(RESPONSE, { limit: 1 })).toMatchObject({ warnings: [expect.stringContaining('[limit]')] })
  })

  it('S10, S55: contain no values, and treat __proto__ as an ordinary name', async () => {
    const data = Object.assign(Object.create(null) as JsonObject, { a: 'planted', ['__proto__']: 'planted' })
    const response = await ask(RESPONSE, data)
    expect(response.warnings).toEqual(['Endpoint ignored these unrecognized parameters: [__proto__ a]'])
  })
})
