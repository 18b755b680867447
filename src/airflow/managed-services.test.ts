import { expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { MANAGED_SERVICES, managedCaText, managedSettingsText, mwaaProvider } from './managed-services.ts'

const AWKWARD = `a,b'c"d$HOME%(e)s=é\\ #`
const OPTIONS = {
  airflowVersion: '3.3',
  providerVersion: '4.8',
  address: 'https://vault.example.com',
  mount: 'secret',
  connectionsPath: 'connections',
  variablesPath: 'variables',
  authMount: 'approle',
  kwargsFile: '/laptop/backend_kwargs.json',
  caCert: '/laptop/ca.pem',
  roleId: 'role',
  secretId: sensitive(AWKWARD),
}

it.each(MANAGED_SERVICES)('preserves any value for %s, and includes no local paths', (service) => {
  const text = managedSettingsText(service, OPTIONS).reveal()
  const kwargs: string = {
    astro: () => /^AIRFLOW__SECRETS__BACKEND_KWARGS='([^']*)'$/m.exec(text)?.[1],
    mwaa: () => JSON.parse(text)['secrets.backend_kwargs'],
    composer: () => JSON.parse(text)['--update-airflow-configs']['secrets-backend_kwargs'],
  }[service]()
  expect(JSON.parse(kwargs)).toMatchObject({ secret_id: AWKWARD, verify: expect.stringMatching(/\/plenum-ca\.pem$/) })
  expect(kwargs).not.toMatch(/[^ -~]|[$%']/)
  expect(text).not.toMatch(/laptop|_cmd/i)
})

it("replaces MWAA's own worker settings, and omits the options that MWAA manages", () => {
  const options = [
    { option: 'core.fernet_key', key: 'platform/fernet' },
    { option: 'smtp.smtp_password', key: 'platform/smtp' },
  ]
  expect(Object.keys(JSON.parse(managedSettingsText('mwaa', { ...OPTIONS, options }).reveal()))).toEqual([
    'secrets.backend',
    'secrets.backend_kwargs',
    'workers.secrets_backend',
    'workers.secrets_backend_kwargs',
    'smtp.smtp_password_secret',
  ])
})

it("writes no keyword that the provider version in MWAA's constraints does not support", () => {
  const options = { ...OPTIONS, airflowVersion: '2.11', providerVersion: '4.7' }
  expect(managedSettingsText('astro', options).reveal()).toContain('use_team_secrets_path')
  expect(managedSettingsText('mwaa', options).reveal()).not.toMatch(/use_team_secrets_path|workers/)
  expect(['2.11', '2.11.0', '3.3', '2.1'].map(mwaaProvider)).toEqual(['4.5.0', '4.2.0', '4.8.0', '2.1.0'])
})

it('copies only certificates from a CA file, so that nothing else reaches the startup script', () => {
  const block = (kind: string) => `-----BEGIN ${kind}-----\nQUJD\n-----END ${kind}-----\n`
  const pem = `END-OF-CA\nreboot\n${block('PRIVATE KEY')}${block('CERTIFICATE')}`
  expect(managedCaText('astro', pem)).toBe(block('CERTIFICATE'))
  expect(managedCaText('mwaa', pem).split('\n').slice(1).join('\n')).toBe(`${block('CERTIFICATE')}END-OF-CA\n`)
})
