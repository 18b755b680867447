/** Tests how the responses of a real Airflow's secrets backend are parsed and compared with Plenum's own lookups. */
import { describe, expect, it } from 'vitest'
import { fingerprint, fingerprintKey, sensitive } from '../../base/sensitive/index.ts'
import type { LookupFinding } from './findings.ts'
import { type AirflowBackendInfo, compareReal, parseRealAnswer, realBackendInput } from './real-backend.ts'
import { causesOf, lostOptionCauses } from './real-backend-causes.ts'

const lookup = (id: string, outcome: LookupFinding['outcome']): LookupFinding => ({
  kind: 'connection',
  id,
  project: 'p',
  request: `secret/data/airflow/connections/${id}`,
  outcome,
})
const resolved = (digests: Record<string, string>): LookupFinding['outcome'] => ({
  kind: 'resolved',
  digests,
  warning: undefined,
})
const line = (record: object): string => `plenum-answer:${JSON.stringify(record)}`

const ASKED: AirflowBackendInfo = {
  backend: 'a.VaultBackend',
  isVault: true,
  backendFrom: 'AIRFLOW__SECRETS__BACKEND',
  kwargsFrom: 'AIRFLOW__SECRETS__BACKEND_KWARGS_CMD',
  differing: [],
  host: 'vault.example.com',
  proxy: undefined,
  variables: [],
  lostOptions: [],
}

describe('the response of the real backend', () => {
  it("is extracted from the rest of Airflow's output", () => {
    const answer = parseRealAnswer(
      [
        '[2026-01-31] {x.py} INFO - plugins',
        line({ kind: 'versions', airflow: '3.3.2', provider: '4.8.4' }),
        line({ kind: 'asked', ...ASKED, backendFrom: null }),
        'noise plenum-answer:{}',
        line({ kind: 'connection', id: 'a', digests: { host: 'd1' } }),
        line({ kind: 'variable', id: 'a', digests: null }),
        line({ kind: 'variable', id: 'b', error: 'VaultError' }),
        'plenum-answer:not json',
      ].join('\n'),
    )
    expect(answer).toEqual({
      kind: 'answers',
      airflow: '3.3.2',
      provider: '4.8.4',
      asked: { ...ASKED, backendFrom: undefined, proxy: undefined },
      outcomes: new Map([
        ['connection:a', { kind: 'found', digests: { host: 'd1' } }],
        ['variable:a', { kind: 'missing' }],
        ['variable:b', { kind: 'raised', error: 'VaultError' }],
      ]),
    })
  })

  it('is `broken` if the versions are missing or the program reports a failure', () => {
    expect(parseRealAnswer('Traceback').kind).toBe('broken')
    expect(parseRealAnswer(line({ kind: 'broken', reason: 'VaultError', kwargsFrom: 'X' }))).toEqual({
      kind: 'broken',
      reason: 'VaultError',
      kwargsFrom: 'X',
    })
  })
})

describe('the comparison', () => {
  const differences = (
    outcome: LookupFinding['outcome'],
    real: Parameters<typeof compareReal>[1] extends ReadonlyMap<string, infer T> ? T | undefined : never,
  ) =>
    compareReal([lookup('a', outcome)], real === undefined ? new Map() : new Map([['connection:a', real]]))[0]
      ?.difference

  it('passes when every field has the same digest', () => {
    expect(
      differences(resolved({ host: '1', port: '2' }), { kind: 'found', digests: { port: '2', host: '1' } }),
    ).toBeUndefined()
  })

  it('lists fields that differ or exist in only one result', () => {
    expect(differences(resolved({ host: '1', login: 'x' }), { kind: 'found', digests: { host: '2', port: '3' } })).toBe(
      'returned a different value for host, login, port',
    )
  })

  it('fails when the real backend finds nothing, raises an exception or returns no result', () => {
    expect(differences(resolved({}), { kind: 'missing' })).toBe('found nothing')
    expect(differences(resolved({}), { kind: 'raised', error: 'ValueError' })).toBe('raised ValueError')
    expect(differences(resolved({}), undefined)).toBe('returned no result')
  })

  it('passes when neither lookup finds a value, and fails when only the real backend does', () => {
    expect(differences({ kind: 'denied' }, { kind: 'raised', error: 'Forbidden' })).toBeUndefined()
    expect(differences({ kind: 'lost', reason: 'x' }, { kind: 'found', digests: {} })).toBe(
      'found a value, but Plenum did not',
    )
  })
})

it('the input contains the lookups, the settings, and only digests of the keyword arguments', () => {
  const key = fingerprintKey(Buffer.alloc(32, 1))
  const input: unknown = JSON.parse(
    realBackendInput({
      lookups: [lookup('a', { kind: 'denied' })],
      key,
      settings: { settings: [{ section: 'secrets', key: 'backend', value: 'X' }], warnings: [] },
      kwargs: sensitive({ secret_id: 'planted' }),
    }),
  )
  expect(input).toEqual({
    key: '01'.repeat(32),
    lookups: [{ kind: 'connection', id: 'a' }],
    settings: { AIRFLOW__SECRETS__BACKEND: 'X' },
    kwargs: { secret_id: fingerprint(sensitive('planted'), key) },
  })
})

describe('the causes', () => {
  const texts = (asked: Partial<AirflowBackendInfo>): readonly string[] =>
    causesOf({ ...ASKED, ...asked }, '.plenum/airflow.env').map(({ text }) => text)

  it.each<[Partial<AirflowBackendInfo>, string]>([
    [
      { isVault: false, backend: 'a.Other', differing: ['url'] },
      'AIRFLOW__SECRETS__BACKEND selects the secrets backend a.Other instead of VaultBackend',
    ],
    [
      { differing: ['role_id', 'url'] },
      'these backend kwargs in AIRFLOW__SECRETS__BACKEND_KWARGS_CMD differ from the ones that Plenum generated: role_id, url',
    ],
    [{ proxy: 'https_proxy' }, "https_proxy routes Airflow's requests for vault.example.com through a proxy"],
    [
      { variables: ['VAULT_CACERT'] },
      'some backend kwargs are not set, so the secrets backend falls back to the environment variable VAULT_CACERT',
    ],
    [
      { variables: ['VAULT_ADDR', 'VAULT_CACERT'] },
      'some backend kwargs are not set, so the secrets backend falls back to the environment variables VAULT_ADDR, VAULT_CACERT',
    ],
  ])('%j: %s', (asked, expected) => {
    expect(texts(asked)).toEqual([expected])
  })

  it('include options whose secret Airflow cannot find', () => {
    const asked = { ...ASKED, lostOptions: ['AIRFLOW__CORE__FERNET_KEY_SECRET'] }
    expect(lostOptionCauses(asked).map(({ text }) => text)).toEqual([
      'AIRFLOW__CORE__FERNET_KEY_SECRET refers to a secret that Airflow cannot find in Vault, so Airflow uses the default value',
    ])
  })

  it('are empty when Airflow uses the settings that Plenum wrote', () => {
    expect(texts({})).toEqual([])
  })
})
