/** Applies a generated hub with one build of Plenum, and runs that build's `plenum ui`. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { delayingProxy } from './delaying-proxy.mjs'
import { generatedHub } from './generated-hub.mjs'
import { call } from './servers.mjs'

/** Each project has a DAG that uses its connections. `plenum` is the build's `bin/plenum.js`. */
export async function serveHub(plenum, server, entries) {
  const proxy = await delayingProxy(server.address, 0)
  const hub = generatedHub({ ...server, address: proxy.address }, entries)
  const connections = hub.paths.flatMap((path) => /connections\/(.+)/.exec(path)?.[1] ?? [])
  mkdirSync(join(hub.folder, 'dags'))
  for (const [dag, ids] of Map.groupBy(connections, (id) => id.split('_')[0])) {
    const tasks = ids.map((id) => `    SQLExecuteQueryOperator(task_id="${id}", conn_id="${id}")\n`).join('')
    writeFileSync(join(hub.folder, `dags/${dag}.py`), `from airflow.sdk import DAG\n\nwith DAG("${dag}"):\n${tasks}`)
  }
  await hub.run(process.execPath, plenum, 'apply', '--yes')
  const ui = spawn(process.execPath, [plenum, 'ui', '--port', '0', '--no-open', '--json'], {
    cwd: hub.folder,
    env: hub.env,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const ended = once(ui, 'close')
  const [said] = await Promise.race([once(ui.stdout, 'data'), ended])
  const address = /http:[^"]+(?=\/ui\/)/.exec(said)?.[0]
  if (address === undefined) throw new Error(`plenum ui did not start: ${said}`)
  return {
    address,
    vaultRequests: () => proxy.answers(),
    /** Signs in with one of the hub's policies. The tab stays open, because new tabs get their token from it. */
    async signIn(context, policy) {
      const { auth } = await call(server, 'POST', 'auth/token/create', { policies: [`plenum-bench-${policy}`] })
      const tab = await context.newPage()
      await tab.goto(`${address}/ui/dev/look-up`)
      await tab.getByRole('button', { name: 'Token' }).click()
      await tab.getByLabel('Token', { exact: true }).fill(auth.client_token)
      await tab.keyboard.press('Enter')
      await tab.getByLabel('conn_id').waitFor()
    },
    async close() {
      ui.kill()
      await ended
      await proxy.close()
      hub.remove()
    },
  }
}
