/** An Airflow in Docker Compose. Its containers only sleep, because a lookup needs no running component. */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { run } from '../airflow/airflow.helper.ts'
import { COMPOSE_SERVICE_FILE } from '../../src/core/runtime/service/names.ts'
import { AIRFLOW, BACKEND, Site } from './site.helper.ts'

export const MOUNTED = '.plenum/compose/airflow'

export const WIRED = {
  AIRFLOW__SECRETS__BACKEND: BACKEND,
  AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: 'cat /run/plenum/backend_kwargs.json',
}

const OPENBAO = { extends: { file: `.plenum/compose/${COMPOSE_SERVICE_FILE}`, service: 'openbao' } }

export class ComposeSite extends Site {
  /** The script through which the scheduler starts. */
  #through: string[] = []

  async deploy(): Promise<void> {
    const docker = Object.entries(process.env).filter(([name]) => name.startsWith('DOCKER_'))
    Object.assign(this.env, { DOCKER_CONFIG: join(homedir(), '.docker') }, Object.fromEntries(docker))
    this.declare()
    await this.start({ vault: 'service', airflow_location: { compose: {} } }, { ...AIRFLOW, compose: true })
    onTestFinished(() => this.compose('down', '-v', '-t', '0'))
  }

  /** Writes the compose file. Each argument changes a correct service, and the scheduler runs the tasks. */
  declare(scheduler: object = {}, others: Record<string, object> = {}): void {
    const services = Object.entries({ ...others, scheduler }).map(([name, changes]) => [
      name,
      {
        image: 'apache/airflow:3.4.1',
        entrypoint: ['bash', '-c'],
        command: [`sleep 900; airflow ${name}`],
        environment: WIRED,
        volumes: [`./${MOUNTED}:/run/plenum:ro`],
        ...changes,
      },
    ])
    this.write('compose.yaml', { services: { ...Object.fromEntries(services), openbao: OPENBAO } })
  }

  up(...services: Parameters<ComposeSite['declare']>): Promise<void> {
    this.declare(...services)
    return this.compose('up', '-d')
  }

  /** Starts a process that loads setproctitle as Airflow's components do, after a start script has run `line`. */
  async upThroughScript(line: string, environment: object): Promise<void> {
    this.#through = ['sh', '/start.sh']
    this.write('start.sh', `${line}\nexec "$@"`)
    this.write(
      'airflow',
      'import os, time\nos.environ["CHANGED"] = "2"\nimport setproctitle\nsetproctitle.setproctitle(setproctitle.getproctitle())\nopen("/tmp/up", "w")\ntime.sleep(900)',
    )
    await this.up({
      entrypoint: this.#through,
      command: ['python', '/airflow', 'scheduler'],
      environment,
      volumes: [`./${MOUNTED}:/run/plenum:ro`, './start.sh:/start.sh:ro', './airflow:/airflow:ro'],
    })
    await this.compose('exec', '-T', 'scheduler', 'sh', '-c', 'until [ -e /tmp/up ]; do sleep 0.1; done')
  }

  async compose(...args: string[]): Promise<void> {
    const { status, errors } = await run('docker', ['compose', ...args], this)
    if (status !== 0) throw new Error(errors)
  }

  async python(input: string): Promise<string> {
    const args = ['compose', 'exec', '-T', 'scheduler', ...this.#through, 'python', '-']
    const { out, errors } = await run('docker', args, { cwd: this.cwd, env: this.env, input })
    return out + errors
  }
}
