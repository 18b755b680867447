/** An Airflow on this machine, with its settings in airflow.cfg. */
import { join } from 'node:path'
import { type AirflowLine, pythonOf, run } from '../airflow/airflow.helper.ts'
import { BACKEND, ROLE_FOLDER, Site } from './site.helper.ts'

export const KWARGS = `${ROLE_FOLDER}/backend_kwargs.json`

export class LocalSite extends Site {
  #command: string[]

  /** With `variables`, Airflow is reached through a command that sets them, as a login on another host would. */
  async deploy(line: AirflowLine = '3.4', variables?: string[]): Promise<void> {
    const python = pythonOf(line)
    this.env['AIRFLOW_HOME'] = this.cwd
    this.#command = ['sh', join(this.cwd, 'login.sh')]
    const location = variables === undefined ? { python, home: '.' } : { command: this.#command }
    await this.start(
      { airflow_location: location },
      { version: line, provider: line === '3.4' ? '4.8' : '4.7.1', backend: 'provider' },
    )
    this.write('login.sh', `exec env AIRFLOW_HOME=${this.cwd} ${variables?.join(' ') ?? ''} '${python}' "$@"`)
    this.configure(`backend = ${BACKEND}\nbackend_kwargs_cmd = cat ${join(this.cwd, KWARGS)}`)
  }

  configure(secrets: string): void {
    this.write('airflow.cfg', `[core]\nload_examples = False\n[secrets]\n${secrets}\n`)
  }

  /** Gives Airflow its own copy of the backend's arguments, so that Plenum's files stay correct. */
  copyKwargs(changes: object): void {
    this.configure(`backend = ${BACKEND}\nbackend_kwargs = ${JSON.stringify({ ...this.read(KWARGS), ...changes })}`)
  }

  async python(input: string): Promise<string> {
    const [program, ...args] = this.#command
    const { out, errors } = await run(program, [...args, '-'], { env: this.env, input })
    return out + errors
  }
}
