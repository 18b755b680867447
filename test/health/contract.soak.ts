/** `npm run soak -- contract` runs this. The other set-ups are in the `airflow` and `containers` suites. */
import { describe } from 'vitest'
import { testContract } from './contract/contract.helper.ts'
import { chartInPods, SHAPES } from './set-ups/chart.helper.ts'

for (const name of (process.env['PLENUM_TEST_PODS_SHAPES'] ?? 'kubernetes').split(','))
  describe(`the shape ${name}`, () => {
    if (!(name in SHAPES))
      throw new Error(`PLENUM_TEST_PODS_SHAPES has no shape ${name}: ${Object.keys(SHAPES).join()}`)
    testContract(chartInPods(SHAPES[name]))
  })
