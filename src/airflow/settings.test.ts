import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { backendKwargs, type SettingsOptions, secretsSettings, shellQuote } from './settings.ts'

const options: SettingsOptions = {
  airflowVersion: '3.3',
  providerVersion: '4.8',
  address: 'https://vault.example.com:8200/',
  mount: 'secret',
  connectionsPath: 'airflow/connections',
  variablesPath: 'airflow/variables',
  authMount: 'approle',
  kwargsFile: '/run/plenum/kwargs.json',
}
const credentials = { roleId: 'a-role-id', secretId: sensitive('planted-value') }
const kwargs = (more: Partial<SettingsOptions> = {}): unknown =>
  JSON.parse(backendKwargs({ ...options, ...more, ...credentials }).reveal())

describe('secretsSettings', () => {
  it('sets the backend and the command that prints its kwargs', () => {
    expect(secretsSettings(options)).toEqual({
      settings: [
        { section: 'secrets', key: 'backend', value: 'airflow.providers.hashicorp.secrets.vault.VaultBackend' },
        { section: 'secrets', key: 'backend_kwargs_cmd', value: 'cat /run/plenum/kwargs.json' },
      ],
      warnings: [],
    })
  })

  it('sets the key of each option that is stored in Vault', () => {
    const { settings } = secretsSettings({ ...options, options: [{ option: 'core.fernet_key', key: 'platform/key' }] })
    expect(settings.at(-1)).toEqual({ section: 'core', key: 'fernet_key_secret', value: 'platform/key' })
  })

  it.each([
    ['kubernetes', { kubernetes_role: 'r', kubernetes_jwt_path: '/run/$HOME/100%' }],
    ['jwt', { jwt_role: 'r', jwt_token_path: '/run/$HOME/100%' }],
  ] as const)('inlines the kwargs for a %s login, without characters that Airflow would expand', (kind, login) => {
    const platform = { kind, role: 'r', tokenFile: '/run/$HOME/100%' }
    const { settings } = secretsSettings({ ...options, authMount: 'cluster', platform })
    expect(settings[1]?.key).toBe('backend_kwargs')
    expect(settings[1]?.value).not.toMatch(/[$%]/)
    const written = JSON.parse(settings[1]?.value ?? '') as object
    expect(written).toMatchObject({ auth_type: kind, auth_mount_point: 'cluster', ...login })
    expect(Object.keys(written)).not.toContain('secret_id')
  })

  it('quotes a path with special characters', () => {
    const { settings } = secretsSettings({ ...options, kwargsFile: `/a b/it's $HOME/"q"/100%.json` })
    expect(settings[1]?.value).toBe(String.raw`cat '/a b/it'\''s $HOME/"q"/100%.json'`)
  })

  it.each([
    ['http://vault.example.com:8200', 1],
    ['http://10.0.0.1:8200', 1],
    ['http://127.0.0.1:8200', 0],
    ['http://[::1]:8200', 0],
    ['http://localhost:8200', 0],
    ['http://127.0.0.1.example.com', 1],
    ['https://vault.example.com', 0],
  ])('%s causes %i warnings about plaintext', (address, count) => {
    expect(
      secretsSettings({ ...options, address }).warnings.filter((text) => text.includes('in plaintext')),
    ).toHaveLength(count)
  })

  it('includes the warnings about the versions', () => {
    expect(secretsSettings({ ...options, airflowVersion: '3.3.1', providerVersion: '4.8.0' }).warnings).toHaveLength(1)
  })

  it.each<[string, Partial<SettingsOptions>, RegExp | undefined]>([
    ['Airflow 2.6.1', { airflowVersion: '2.6.1' }, /does not support backend_kwargs_cmd/],
    ['Airflow 2.6.2', { airflowVersion: '2.6.2' }, undefined],
  ])('warns only about settings that this version ignores: %s', (_, more, expected) => {
    const found = secretsSettings({ ...options, ...more }).warnings.filter((text) => text.includes('kwargs_cmd'))
    expect(found).toEqual(expected === undefined ? [] : [expect.stringMatching(expected)])
  })

  it.each<[keyof SettingsOptions, string]>([
    ['address', 'vault:8200'],
    ['address', 'ftp://vault'],
    ['address', 'https://user:planted-value@vault'],
    ['address', 'https://vault/?token=planted-value'],
    ['mount', ''],
    ['mount', '/secret'],
    ['mount', 'secret/'],
    ['connectionsPath', 'data/airflow/connections'],
    ['connectionsPath', 'a//b'],
    ['variablesPath', 'a/../b'],
    ['variablesPath', 'a?b'],
    ['authMount', ''],
    ['kwargsFile', 'kwargs.json'],
    ['kwargsFile', '/a\nb'],
    ['caCert', './ca.pem'],
  ])('rejects %s = %j', (option, value) => {
    const expected = expect.objectContaining({
      code: 'airflow-settings',
      option,
      message: expect.not.stringContaining('planted') as string,
    })
    expect(() => secretsSettings({ ...options, [option]: value })).toThrow(expected)
    // The kwargs do not contain the path of their own file.
    if (option !== 'kwargsFile') expect(() => kwargs({ [option]: value })).toThrow(expected)
  })

  it('rejects versions that it cannot parse', () => {
    expect(() => secretsSettings({ ...options, airflowVersion: 'latest' })).toThrow(
      expect.objectContaining({ code: 'airflow-version-unreadable' }),
    )
    expect(() => kwargs({ providerVersion: '1.0' })).toThrow(
      expect.objectContaining({ code: 'airflow-version-unsupported' }),
    )
  })
})

describe('backendKwargs', () => {
  it.each<[string, string | undefined, boolean]>([
    ['3.4.1', '/ca.pem', false],
    ['3.4.2', '/ca.pem', true],
    ['3.7.0', '/ca.pem', true],
    ['3.7.0', undefined, false],
    ['3.7.1', '/ca.pem', false],
  ])('provider %s with the CA %s needs session: null: %s', (providerVersion, caCert, isNeeded) => {
    expect(JSON.stringify(kwargs({ providerVersion, caCert })).includes('"session":null')).toBe(isNeeded)
  })

  it('contains only the required keys', () => {
    expect(kwargs()).toEqual({
      url: 'https://vault.example.com:8200',
      auth_type: 'approle',
      role_id: 'a-role-id',
      secret_id: 'planted-value',
      mount_point: 'secret',
      kv_engine_version: 2,
      connections_path: 'airflow/connections',
      variables_path: 'airflow/variables',
      config_path: null,
      use_team_secrets_path: false,
    })
    // Older providers would pass this keyword to hvac, which does not support it.
    expect(kwargs({ providerVersion: '4.5' })).not.toHaveProperty('use_team_secrets_path')
  })

  it('adds non-default options', () => {
    expect(kwargs({ authMount: 'team/approle', namespace: 'a/b', caCert: '/ca.pem' })).toMatchObject({
      auth_mount_point: 'team/approle',
      namespace: 'a/b',
      verify: '/ca.pem',
    })
    expect(kwargs({ namespace: '' })).not.toHaveProperty('namespace')
    expect(kwargs({ clientCert: '/client.pem' })).toMatchObject({ cert: '/client.pem' })
    expect(kwargs({ caCert: '/ca.pem', skipVerify: true })).toMatchObject({ verify: false })
  })

  it('hides its secret when printed, and the settings contain no secret', () => {
    const text = inspect([backendKwargs({ ...options, ...credentials }), secretsSettings(options)], {
      depth: 9,
      showHidden: true,
    })
    expect(text).not.toMatch(/planted-value|a-role-id/)
  })

  it('rejects empty credentials', () => {
    expect(() => backendKwargs({ ...options, ...credentials, roleId: '' })).toThrow(
      expect.objectContaining({ option: 'roleId' }),
    )
    expect(() => backendKwargs({ ...options, ...credentials, secretId: sensitive('') })).toThrow(
      expect.objectContaining({ option: 'secretId' }),
    )
  })
})

it('shellQuote leaves plain words alone', () => {
  expect(shellQuote('/a/b-c_d.json')).toBe('/a/b-c_d.json')
  expect(shellQuote('')).toBe("''")
  expect(shellQuote("'")).toBe(String.raw`''\'''`)
})
