import { expect, it } from 'vitest'
import { podEndpoint } from './pod-endpoint.ts'

const hubWith = (more) => ({
  target: { kind: 'remote', address: 'https://vault.example', otherAddresses: [], ...more },
  files: { read: (path) => Buffer.from(`text of ${path}`) },
})
const SHELL = {
  address: 'https://127.0.0.1:1',
  caCertFile: '/mine',
  connection: { caCert: 'a', clientCert: 'b', skipVerify: true },
}

it('expects nothing of pods that only the shell has', () => {
  expect(podEndpoint(hubWith({}), SHELL)).toEqual({
    address: 'https://vault.example',
    connection: { otherAddresses: [] },
  })
})
