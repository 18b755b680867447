/**
 * Plenum compares its own digests with those of a Python program, so both must hash the same string: JSON with keys in
 * code-unit order and numbers in ECMAScript format. Requires python3, but not Airflow.
 */
import { spawnSync } from 'node:child_process'
import { dictionary, double, integer, jsonValue, sample, string } from 'fast-check'
import { beforeEach, describe, expect, it } from 'vitest'
import { canonicalJson, type Json } from '../../../src/base/sensitive/index.ts'
import { pythonSource } from '../../../src/base/system/python-package.ts'

const seeded = (numRuns: number) => ({ numRuns, seed: Number(process.env['PLENUM_SEED'] ?? 1) })

const hasPython = spawnSync('python3', ['--version']).status === 0

/** Prints the canonical JSON of each input line. */
const CANONICALISE = `${pythonSource('fingerprint.py')}
import sys
for line in sys.stdin.buffer:
    sys.stdout.buffer.write(canonical(json.loads(line)).encode("utf-8") + b"\\n")
`

const EDGES: readonly Json[] = [
  1e21,
  1e20,
  123_456_789_012_345_680_000,
  1e-6,
  1e-7,
  1.5e-7,
  0.1,
  100,
  5e-324,
  1.7976931348623157e308,
  -0,
  2 ** 53,
  2 ** 53 + 2,
  '\ud800x',
  '\u2028\u007f',
  '',
]

describe('canonical JSON in Python', () => {
  beforeEach(({ skip }) => skip(!hasPython, 'python3 is not on PATH'))

  it("matches Plenum's canonical JSON", async () => {
    const anyText = string({ unit: 'binary' })
    const values: readonly unknown[] = [
      ...EDGES,
      ...(await sample(jsonValue(), seeded(1000))),
      ...(await sample(double({ noNaN: true, noDefaultInfinity: true }), seeded(1000))),
      ...(await sample(anyText, seeded(300))),
      ...(await sample(dictionary(anyText, integer()), seeded(300))),
    ]
    const lines = values.map((value) => JSON.stringify(value))
    const run = spawnSync('python3', ['-c', CANONICALISE], {
      input: `${lines.join('\n')}\n`,
      maxBuffer: 64 * 1024 * 1024,
    })
    expect(run.stderr.toString()).toBe('')
    expect(run.stdout.toString('utf8').trimEnd().split('\n')).toEqual(
      lines.map((line) => canonicalJson(JSON.parse(line) as Json)),
    )
  })
})
