/** The service that `plenum adopt` puts into a compose file, on the real OpenBao, filled by the commands that adopt names. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../src/operations/adopt/adopt.ts'
import { run } from '../airflow/airflow.helper.ts'
import { project, work, YES } from '../integration/adopt.helper.ts'
import { program } from './node.helper.ts'
import { freeNodes } from './nodes.helper.ts'

interface Service {
  readonly command: string[]
  readonly healthcheck: { readonly test: string[] }
  readonly volumes: [{ source: string }, { target: string }, { target: string }]
}

it('becomes healthy, takes the values, and is what the mounted credentials lead to', { timeout: 240_000 }, async () => {
  const folder = project()
  const [listen] = await freeNodes(1)
  const { next } = await adopt(folder, { ...YES, listen, skip: ['proof'] })
  const variable = (name: string): string =>
    new RegExp(`^${name}=(.*)`, 'm').exec(readFileSync(join(folder, '.env'), 'utf8'))?.[1] ?? ''
  const text = readFileSync(join(folder, 'docker-compose.yml'), 'utf8').replaceAll(
    /\$\{(\w+):\?\}/g,
    (_, name: string) => variable(name),
  )
  const { openbao, scheduler } = (
    parse(text, { merge: true }) as { services: Record<'openbao' | 'scheduler', Service> }
  ).services
  const [cwd, env] = [openbao.volumes[0].source, { HOME: work }]
  mkdirSync(join(cwd, '../file'))
  const server = spawn(program, openbao.command, { cwd, env, stdio: 'ignore' })
  const ended = once(server, 'exit')
  onTestFinished(async () => {
    server.kill('SIGKILL')
    await ended
  })
  const patient = { timeout: 90_000, interval: 500 }
  await expect
    .poll(() => run(program, openbao.healthcheck.test.slice(2), { cwd, env }), patient)
    .toMatchObject({ status: 0 })

  const main = join(import.meta.dirname, '../../dist/cli/main.js')
  const plenum = (line: string) => run(process.execPath, [main, ...line.split(' ').slice(1)], { cwd: folder, env })
  const [login = '', ...others] = next.filter((line) => line.startsWith('plenum '))
  await expect.poll(() => plenum(login), patient).toMatchObject({ status: 0 })
  for (const line of [...others, 'plenum import folder . --check -e compose']) {
    const { status, out, errors } = await plenum(line)
    expect(status, `${line}\n${out}${errors}`).toBe(0)
  }
  const kwargs = join(scheduler.volumes[1].target, 'backend_kwargs.json')
  expect(text).toContain(`cat '${kwargs}'`)
  expect(statSync(kwargs)).toMatchObject({ uid: Number(variable('AIRFLOW_UID')), mode: 0o10_0600 })
  expect(JSON.parse(readFileSync(kwargs, 'utf8'))).toMatchObject({
    url: `https://openbao:${listen?.split(':')[1]}`,
    verify: scheduler.volumes[2].target,
  })
})
