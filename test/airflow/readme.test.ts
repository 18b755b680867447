/** Plays the transcript in README.md in a project with real Airflow. A line of `…` stands for any number of lines. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { useFolder } from '../support/folder.helper.ts'
import { pythonOf } from './airflow.helper.ts'

const root = join(import.meta.dirname, '../..')
const STEPS = [...readFileSync(join(root, 'README.md'), 'utf8').matchAll(/^```console\n([^]*?)^```$/gm)]
  .flatMap(([, block]) => block.split(/^\$ /m).slice(1))
  .map((step) => step.trimEnd().split('\n'))

const DAG = `import os
from airflow.sdk import DAG, BaseHook, task

with DAG("orders"):
    @task
    def load():
        return BaseHook.get_connection("warehouse").host, len(os.environ["STRIPE_API_KEY"])

    load()
`

const home = mkdtempSync(join(tmpdir(), 'plenum-readme-'))
useFolder(home)

/** The server takes another port if 8200 is in use. */
const patternOf = (line) =>
  line === '…' ? '(?:.*\\n)+?' : `${line.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&').replace(':8200', ':\\d+')}\\n`

it('prints what the README shows', () => {
  const cwd = join(home, 'shop')
  mkdirSync(join(cwd, 'dags'), { recursive: true })
  const [[, ...dotenv]] = STEPS
  writeFileSync(join(cwd, '.env'), `${dotenv.join('\n')}\n`)
  writeFileSync(join(cwd, '.gitignore'), '.env\n')
  writeFileSync(join(cwd, 'dags/orders.py'), DAG)
  symlinkSync(join(root, 'bin/plenum.js'), join(home, 'plenum'))
  const PATH = [home, dirname(pythonOf('3.4')), dirname(process.execPath), process.env.PATH].join(':')
  const shell = (line) => spawnSync('sh', ['-c', `${line} 2>&1`], { cwd, env: { PATH, HOME: home }, encoding: 'utf8' })
  const commit = 'git init && git add . && git -c user.name=test -c user.email=test@example.com commit -m start'
  expect(shell(commit).status).toBe(0)

  const statuses = STEPS.map(([command, ...shown]) => {
    const { stdout, status } = shell(command)
    expect(stdout, command).toMatch(new RegExp(`^${shown.map(patternOf).join('')}$`))
    return [/plenum (\w+)/.exec(command)?.[1], status]
  })
  expect(Object.fromEntries(statuses.slice(1))).toEqual({ adopt: 0, set: 0, run: 0, why: 1 })
})
