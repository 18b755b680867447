import { expect, it } from 'vitest'
import { nextLookups, reportedFindings } from './report-findings.ts'

it('covers a large hub over several runs, and repeats a failed lookup in each', () => {
  const stored = Array.from({ length: 120 }, (_, n) => ({ kind: 'variable', id: `v${n}` }))
  const findings = [{ subjects: ['variable:v7', 'variable:gone'] }]
  const seen = new Set()
  for (let run = 0, cursor = ''; run < 3; run += 1) {
    const next = nextLookups(stored, { cursor, findings })
    expect(next.chosen.length).toBeLessThanOrEqual(51)
    expect(next.chosen[0].id).toBe('v7')
    for (const one of next.chosen) seen.add(one)
    cursor = next.cursor
  }
  expect(seen.size).toBe(120)
})

const URL = 'https://vault.example.com'

it.each([
  [{}, undefined],
  [{ hasLostLogin: true, isGuarded: true }, undefined],
  [{ hasLostLogin: true }, 'a, b: the running Airflow has a revoked secret ID'],
  [{ address: 'http://openbao:8200' }, "a, b: Airflow reads another environment's entries"],
  [{ folder: 'staging/connections' }, "a, b: Airflow reads another environment's entries"],
  [{ source: 'database' }, 'a, b: Airflow uses its database instead of Vault'],
])('judges the answer %j', (given, expected) => {
  const { source = 'vault', address = URL, folder = 'connections', isGuarded, hasLostLogin } = given
  const kwargsFrom = 'AIRFLOW__SECRETS__BACKEND_KWARGS_CMD'
  const backend = { name: 'VaultBackend', isVault: true, isGuarded, kwargsFrom, differing: [], variables: [] }
  const answer = {
    kind: 'answered',
    backend,
    folder,
    results: new Map([['variable:day', { source, read: { address } }]]),
  }
  const answers = ['a', 'b'].map((name) => ({ name, answer }))
  const found = reportedFindings(answers, [], { url: URL, folders: [{ folder: 'connections' }], hasLostLogin })
  expect(found.map(({ message }) => message)).toEqual([expected ?? []].flat())
})
