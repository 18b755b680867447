/**
 * Tests the embedded server's listener for containers. 127.0.0.2 stands in for the address of Docker's bridge, and the
 * test process acts as a container that connects to host.docker.internal.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { freePort } from '../../ports.helper.ts'
import { newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

let place: Place
let port: number
let said: string
const credentials = (...path: string[]): string => join(place.run, 'credentials/dev', ...path)

beforeAll(async () => {
  place = newPlace()
  port = await freePort()
  const file = join(place.hub, 'plenum.yaml')
  const text = readFileSync(file, 'utf8')
  writeFileSync(file, text.replace('{ vault: embedded }', `{ vault: embedded, listen: 127.0.0.2:${port} }`))
  const { status, stdout, stderr } = await plenum(place, ['up', '--port', '0', '--detach'])
  said = stdout + stderr
  expect(status, said).toBe(0)
})
afterAll(() => plenum(place, ['down']))

interface Asked {
  readonly ca: string
  readonly token?: string
  readonly body?: object
}

/** Sends a request as a container would: to the `host-gateway` address, using the host name in the certificate. */
function ask(path: string, { ca, token, body }: Asked): Promise<Record<string, unknown>> {
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        host: '127.0.0.2',
        port,
        servername: 'host.docker.internal',
        ca,
        path: `/v1/${path}`,
        method: body === undefined ? 'GET' : 'POST',
        headers: token === undefined ? {} : { 'X-Vault-Token': token },
      },
      (response) => {
        let text = ''
        response.on('data', (chunk: Buffer) => (text += chunk.toString()))
        response.on('end', () => resolve(JSON.parse(text) as Record<string, unknown>))
      },
    )
    sent.on('error', reject)
    sent.end(body === undefined ? undefined : JSON.stringify(body))
  })
}

it('a container reads its secrets with the generated settings', async () => {
  expect(said).toContain(`containers can reach it at https://host.docker.internal:${port}`)
  const { stdout } = await plenum(place, ['airflow', 'config', 'compose', '-q'])
  const service = parse(stdout) as { readonly environment: Record<string, string>; readonly extra_hosts: unknown }
  const kwargsFile = credentials('airflow/container_kwargs.json')
  expect(service).toMatchObject({
    extra_hosts: ['host.docker.internal:host-gateway'],
    environment: { AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `cat ${kwargsFile}` },
    volumes: [{ source: credentials('airflow'), target: credentials('airflow') }],
  })
  const kwargs = JSON.parse(readFileSync(kwargsFile, 'utf8')) as Record<string, string>
  expect(kwargs['url']).toBe(`https://host.docker.internal:${port}`)

  const ca = readFileSync(String(kwargs['verify']), 'utf8')
  const { role_id, secret_id } = kwargs
  const login = await ask('auth/approle/login', { ca, body: { role_id, secret_id } })
  const token = (login['auth'] as Record<string, string>)['client_token'] ?? ''
  const answer = await ask('secret/data/airflow/variables/project_trading_symbols', { ca, token })
  expect(answer).toMatchObject({ data: { data: { value: 'AAPL,MSFT' } } })
})

it('project services also get the CA certificate, and TLS verification fails without it', async () => {
  const ca = readFileSync(credentials('project-trading/ca.pem'), 'utf8')
  expect(await ask('sys/seal-status', { ca })).toMatchObject({ sealed: false })
  await expect(ask('sys/seal-status', { ca: '' })).rejects.toThrow(/certificate/)
})

it('a second `up` on the running server keeps the settings for containers', async () => {
  const before = readFileSync(credentials('airflow/container_kwargs.json'), 'utf8')
  const { status, stderr } = await plenum(place, ['up', '--detach'])
  expect(status, stderr).toBe(0)
  expect(readFileSync(credentials('airflow/container_kwargs.json'), 'utf8')).toBe(before)
  expect(await ask('sys/seal-status', { ca: readFileSync(credentials('airflow/ca.pem'), 'utf8') })).toHaveProperty(
    'sealed',
  )
})
