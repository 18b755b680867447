/** `plenum run -- airflow standalone`, with the embedded server. */
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { type AirflowLine, pythonOf } from '../../airflow/airflow.helper.ts'
import { type Child, startChild } from '../../airflow/child.helper.ts'
import { freePort } from '../../ports.helper.ts'
import { PLENUM_IN_SHELL } from '../../support/plenum.helper.ts'
import {
  alertEntries,
  LIST_VARIABLES,
  databaseUrl,
  newHub,
  put,
  putCode,
  SETTINGS,
  type SetUp,
  succeed,
} from '../contract/driver.helper.ts'
import { startOutside } from '../contract/outside.helper.ts'

export const plenumRun = (line: AirflowLine | '3.3'): SetUp => ({
  name: '`plenum run`',
  isLaptop: true,
  isAirflow2: line === '2.11',
  async prepare(later) {
    const outside = await startOutside('127.0.0.1')
    later(outside.stop)
    const { cwd, env, shell } = newHub(later, '--trust')
    const [port, isAirflow2] = [String(await freePort()), line === '2.11']
    const ofAirflow2 = {
      AIRFLOW__SMTP__SMTP_HOST: outside.host,
      AIRFLOW__SMTP__SMTP_PORT: String(outside.ports.smtp),
      AIRFLOW__SMTP__SMTP_STARTTLS: 'false',
      AIRFLOW__WEBSERVER__WEB_SERVER_HOST: '127.0.0.1',
      AIRFLOW__WEBSERVER__WEB_SERVER_PORT: port,
      AIRFLOW__WEBSERVER__WORKERS: '1',
    }
    const ofAirflow3 = {
      AIRFLOW__API__HOST: '127.0.0.1',
      AIRFLOW__API__PORT: port,
      AIRFLOW__API__BASE_URL: `http://127.0.0.1:${port}`,
    }
    Object.assign(env, SETTINGS, isAirflow2 ? ofAirflow2 : ofAirflow3, {
      PATH: `${dirname(pythonOf(line))}:${env['PATH']}`,
      VIRTUAL_ENV: join(pythonOf(line), '../..'),
      AIRFLOW_HOME: cwd,
      AIRFLOW__CORE__EXECUTOR: 'LocalExecutor',
      AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: databaseUrl(outside),
      AIRFLOW__LOGGING__WORKER_LOG_SERVER_PORT: String(await freePort()),
      AIRFLOW__LOGGING__TRIGGER_LOG_SERVER_PORT: String(await freePort()),
    })
    const vaultPort = await freePort()
    const up = `plenum up --detach --yes --port ${vaultPort}`
    later(() => succeed(shell, 'plenum down'))
    await succeed(
      shell,
      `${putCode('.')}${put('webserver_config.py', 'AUTH_ROLE_PUBLIC = "Admin"')}plenum init --yes; ${up}; plenum down`,
    )
    // `plenum run` takes over from a server that stops, so only a sealed one is an outage.
    const headers = { 'X-Vault-Token': await succeed(shell, 'plenum server generate-root') }
    const { key } = JSON.parse(await succeed(shell, `${up} >&2; cat ~/.config/plenum/unseal/*.json`))
    const entries = alertEntries(outside)
    const { AIRFLOW_CONN_PAGER: pager, AIRFLOW_CONN_SMTP_DEFAULT: smtp_default } = entries
    const webhook = `printf ${entries.AIRFLOW_VAR_CHAT_WEBHOOK_URL} | plenum add variable chat_webhook_url --yes`
    await succeed(shell, `${webhook}; ${LIST_VARIABLES}`)
    for (const [id, uri] of Object.entries(isAirflow2 ? { pager } : { pager, smtp_default }))
      await succeed(shell, `printf '${uri}' | plenum add connection ${id} --yes; plenum add alert ${id}`)
    const send = async (path: string, body = {}) => {
      const answer = await fetch(`http://127.0.0.1:${vaultPort}/v1/${path}`, {
        method: 'PUT',
        headers,
        body: JSON.stringify(body),
      })
      expect(answer.ok, await answer.text()).toBe(true)
    }
    let airflow: Child | undefined
    const stop = async () => {
      await airflow?.stop()
      // A scheduler that stops together with its workers can hang, and `plenum run` gives it its own process group.
      await succeed(shell, 'if [ -e group ]; then pkill -KILL -g $(cat group) || [ $? = 1 ]; rm group; fi')
    }
    later(stop)
    const restart = async () => {
      await stop()
      const command = `${PLENUM_IN_SHELL} run -- sh -c 'echo $$ >group; exec airflow standalone'`
      // `plenum run` refuses to start during an outage. The shell waits for it to end, also after a signal.
      const script = `trap exit TERM; until ${command}; do sleep 5; done`
      airflow = startChild('sh', ['-c', script], { cwd, env })
    }
    return {
      outside,
      shell,
      databases: outside.databases,
      launch: restart,
      restart,
      apiAddress: async () => `http://127.0.0.1:${port}`,
      beginOutage: () => send('sys/seal'),
      endOutage: () => send('sys/unseal', { key }),
      logs: async () => airflow.said(),
    }
  },
})
