/**
 * Tests invariant 1 of ARCHITECTURE.md when `plenum import` ends abnormally. No secret value may leak when Vault echoes
 * a request, when the process receives a signal, or when an error is not caught.
 */
import { type ChildProcess } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { freePort } from '../../ports.helper.ts'
import { plain } from '../../support/before-plenum-canaries.helper.ts'
import {
  type Answer,
  echo,
  errorsOf,
  expectDone,
  leaks,
  inVault,
  isObjectWritten,
  type Meddle,
  newVault,
  noteProcess,
  plantedHub,
  plenum,
  search,
  startFront,
  usePlantedPlace,
} from '../../support/planted-place.helper.ts'

usePlantedPlace()

const CLOSED_PORT = await freePort()
/** Disables retries. Otherwise each write to the closed port would wait for a leader election. */
const NO_RETRIES = { VAULT_MAX_RETRIES: '0' }

/** Responses of a fake Vault. Each one echoes the request or has a shape that a real Vault never returns. */
const ECHOES: Readonly<Record<string, Answer>> = {
  'in an error response': (body) => errorsOf(400, body),
  'after a long string': (body) => errorsOf(500, `${'.'.repeat(900)}${body}`),
  'escaped twice, with the token': (body, token) => errorsOf(403, `${token} ${JSON.stringify(JSON.stringify(body))}`),
  'in a redirect location': (body) => ({
    status: 307,
    text: '',
    location: `https://127.0.0.1:${CLOSED_PORT}/?${encodeURIComponent(body)}`,
  }),
  'as HTML': (body) => ({ status: 200, text: `<html>${body}` }),
  'as data with an unexpected shape': (body) => ({
    status: 200,
    text: JSON.stringify({ data: [body, { version: body }] }),
  }),
}

describe('a fake Vault server', () => {
  it.for(Object.entries(ECHOES))('echoes the request %s', async ([how, answer]) => {
    const hub = plantedHub(`echo-${Object.keys(ECHOES).indexOf(how)}`)
    const vault = await newVault()
    const address = await startFront(vault, echo(answer, isObjectWritten))
    const words = ['import', 'airflow-db', '--airflow-home', 'airflow', '--yes', '--debug', '--name', 'echoed']
    const ran = await plenum({ hub, env: { ...inVault(vault, address), ...NO_RETRIES } }, ...words)
    expectDone(ran, [1])
    expect(ran.errors).toMatch(/^x connection +db_clear /m)
    const all = await startFront(
      vault,
      echo(answer, () => true),
    )
    expectDone(await plenum({ hub, env: { ...inVault(vault, all), ...NO_RETRIES } }, ...words, '--json'), [1])
  })

  it('returns values in unexpected parts of a read response', async () => {
    const hub = plantedHub('reads')
    const vault = await newVault()
    const words = ['env-file', '.env', '--debug']
    expectDone(await plenum({ hub, env: inVault(vault) }, 'import', ...words, '--name', 'reads', '--yes'), [0])
    const isRead: Meddle = ({ method, url = '' }) => method === 'GET' && url.startsWith('/v1/secret/data/')
    for (const text of [
      JSON.stringify({
        data: { data: { value: [plain('ReadList')], [plain('ReadKey')]: 1 }, metadata: { version: 1 } },
      }),
      JSON.stringify({ data: { data: plain('ReadText'), metadata: plain('ReadMetadata') } }),
      `{"data": {"data": {"value": "${plain('ReadCut')}`,
    ]) {
      const address = await startFront(
        vault,
        echo(() => ({ status: 200, text }), isRead),
      )
      expectDone(await plenum({ hub, env: inVault(vault, address) }, 'import', 'check', ...words), [1])
    }
    // The undo record of a clean-up contains the contents of the files.
    const isKept: Meddle = ({ method, url = '' }) => method === 'POST' && /\/plenum\/[^/]+\/undo\//.test(url)
    const refusing = await startFront(
      vault,
      echo((body) => errorsOf(500, body), isKept),
    )
    const ran = await plenum({ hub, env: inVault(vault, refusing) }, 'import', 'finish', ...words, '--yes')
    expectDone(ran, [1])
    expect(ran.errors).not.toContain('cleaned up')
  })
})

describe('an import that is interrupted', () => {
  it.for(['SIGKILL', 'SIGINT'] as const)('by %s after a write can be run again', async (signal) => {
    const hub = plantedHub(`ended-${signal}`)
    const vault = await newVault()
    const words = ['import', 'airflow-db', '--airflow-home', 'airflow', '--yes', '--debug', '--name', 'ended']
    let child: ChildProcess | undefined
    let writes = 0
    const address = await startFront(vault, (request) => {
      writes += isObjectWritten(request) ? 1 : 0
      if (child === undefined || writes < 2) return false
      if (!child.killed) {
        noteProcess(child)
        child.kill(signal)
      }
      // The command has other requests in flight.
      return signal === 'SIGKILL'
    })
    const started = (one: ChildProcess): void => void (child = one)
    const ran = await plenum({ hub, env: inVault(vault, address), started }, ...words)
    expect([ran.signal, ran.status]).toEqual(signal === 'SIGKILL' ? ['SIGKILL', null] : [null, 1])
    expectDone(await plenum({ hub, env: inVault(vault) }, ...words), [0])
  })

  it.for(['uncaught', 'rejected', 'disk'])('by an error: %s', async (how) => {
    const hub = plantedHub(`broken-off-${how}`)
    const env = { ...inVault(await newVault()), PLENUM_PROBE_BREAK: how }
    const ran = await plenum(
      { hub, env, isOwnProcess: true },
      'import',
      'env-file',
      '.env',
      '--yes',
      '--debug',
      '--name',
      `off_${how}`,
    )
    expect([0, null]).not.toContain(ran.status)
    expect(ran.errors).toContain('forced on the way')
    expect(search('output', ran.errors + ran.out)).toEqual([])
  })
})

it('S35: no planted value was printed, written, left in a removed file or passed to a process', () => {
  expect(leaks()).toEqual([])
})
