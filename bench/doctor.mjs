/**
 * Benchmarks `plenum doctor` on generated DAG files of 145 lines, against `ruff check --select AIR` if ruff is on PATH.
 * In public projects, two in five files use a variable or connection. In the second project, every file does.
 */
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mediansInTurn, PLENUM } from './generated-hub.mjs'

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
  return { ...result, seconds: (performance.now() - start) / 1000 }
}

export async function doctor({ quick, objects = quick ? 500 : 5000, print, note }) {
  if (spawnSync('ruff', ['--version']).status !== 0) return note('doctor: skipped, because `ruff` is not on PATH')
  print(`\n| ${objects.toLocaleString('en')} Python files | Run | doctor, s | ruff, s | Ratio |\n|---|---|---|---|---|`)
  for (const fifths of [2, 5]) {
    const root = mkdtempSync(join(tmpdir(), 'plenum-bench-'))
    const [folder, cache] = [join(root, 'project'), join(root, 'cache')]
    try {
      mkdirSync(join(folder, 'dags'), { recursive: true })
      writeFileSync(
        join(folder, 'dags/common.py'),
        'from airflow.sdk import Variable\ndef setting(key):\n    return Variable.get(key)\n',
      )
      const reads = Array.from({ length: objects }, (_, n) => n % 5 < fifths)
      for (const [n, one] of reads.entries()) writeFileSync(join(folder, `dags/load_${n}.py`), dag(n, one))
      const own = () => {
        // Without a PATH, doctor cannot find and run external tools.
        const ran = timed(process.execPath, [PLENUM, 'doctor', folder, '--json'], { XDG_CACHE_HOME: cache })
        if (JSON.parse(ran.stdout).findings?.length !== reads.filter(Boolean).length * 2)
          throw new Error(`doctor did not find each read: ${ran.stderr}`)
        return ran.seconds
      }
      const ruff = () => timed('ruff', ['check', '--isolated', '--no-cache', '--select', 'AIR', folder]).seconds
      for (const { run, rounds, prepare } of [
        { run: 'first', rounds: 3, prepare: () => rmSync(cache, { recursive: true, force: true }) },
        { run: 'second', rounds: 9 },
        {
          run: 'after an edit',
          rounds: 9,
          prepare: () => appendFileSync(join(folder, 'dags/load_0.py'), '# edited\n'),
        },
      ]) {
        const prepared = () => {
          prepare?.()
          return own()
        }
        const times = await mediansInTurn(quick ? 1 : rounds, [prepared, ruff])
        const cells = [...times, times[0] / times[1]].map((one) => one.toFixed(2))
        print(`| ${fifths} of 5 read variables | ${run} | ${cells.join(' | ')} |`)
      }
    } finally {
      rmSync(root, { recursive: true, force: true })
    }
  }
  return undefined
}
