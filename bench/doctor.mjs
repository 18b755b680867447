/**
 * Benchmarks `plenum doctor` on generated DAG files of 145 lines, against `ruff check --select AIR` if ruff is on PATH.
 * In public projects, two in five files use a variable or connection. In the second result row, every file does.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const step = (n) => `
@task(retries=${n})
def step_${n}(rows, limit=100):
    """Keeps the rows of one day that are complete."""
    kept = []
    for row in rows:
        # A row without an amount arrives again the next day.
        if row["amount"] is not None:
            kept.append(row)
    logging.info("kept %s rows", len(kept))
    return kept[:limit]
`

const dag = (n, reads) => `import logging
from airflow.sdk import DAG, task
from airflow.providers.standard.operators.bash import BashOperator
${reads ? 'from airflow.sdk import Variable\nfrom common import setting' : '\n'}
${Array.from({ length: 12 }, (_, index) => step(index)).join('')}

with DAG("load_${n}", schedule="@daily"):
    load = BashOperator(
        task_id="load",
        bash_command="load",
        env=${reads ? `{"ROW": Variable.get("row_${n}"), "ZONE": setting("zone")}` : '{}'},
    )
`

function timed(program, args, env) {
  const start = performance.now()
  const result = spawnSync(program, args, { env, encoding: 'utf8', maxBuffer: 2 ** 28 })
  return { ...result, seconds: ((performance.now() - start) / 1000).toFixed(2) }
}

export function doctor({ quick, objects = quick ? 500 : 5000, print }) {
  print(
    `\n| ${objects.toLocaleString('en')} Python files | doctor, s | CPU, s | peak, MB | ruff, s |\n|---|---|---|---|---|`,
  )
  for (const fifths of [2, 5]) {
    const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-'))
    try {
      mkdirSync(join(folder, 'dags'))
      writeFileSync(
        join(folder, 'dags/common.py'),
        'from airflow.sdk import Variable\ndef setting(key):\n    return Variable.get(key)\n',
      )
      const reads = Array.from({ length: objects }, (_, n) => n % 5 < fifths)
      for (const [n, one] of reads.entries()) writeFileSync(join(folder, `dags/load_${n}.py`), dag(n, one))
      const usage = join(folder, 'usage')
      const command = [
        '--import',
        join(import.meta.dirname, 'usage.mjs'),
        join(import.meta.dirname, '../dist/cli/main.js'),
      ]
      // Without a PATH, doctor cannot find and run external tools.
      const own = timed(process.execPath, [...command, 'doctor', folder, '--json'], { BENCH_USAGE: usage })
      if (JSON.parse(own.stdout).findings?.length !== reads.filter(Boolean).length * 2)
        throw new Error(`doctor did not find each read: ${own.stderr}`)
      const { cpuSeconds, peakMegabytes } = JSON.parse(readFileSync(usage, 'utf8'))
      const ruff = timed('ruff', ['check', '--isolated', '--no-cache', '--select', 'AIR', folder], process.env)
      print(
        `| ${fifths} of 5 read variables | ${own.seconds} | ${cpuSeconds.toFixed(2)} | ${peakMegabytes.toFixed(0)} | ${ruff.error === undefined ? ruff.seconds : 'not installed'} |`,
      )
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  }
}
