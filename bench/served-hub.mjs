/** Applies a hub to a running server, and serves its web UI. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { stringify } from 'yaml'
import { root } from '../scripts/setup.mjs'

/** Applies the hub and serves its web UI. `dags` lists the connections that each DAG uses. */
export async function serveHub({ projects, dags }, { address, token }) {
  const { applyHub, openHub, silent } = await import(pathToFileURL(join(root, 'dist/api/index.js')).href)
  const { serveUi } = await import(pathToFileURL(join(root, 'dist/features/ui/serve.js')).href)
  const folder = mkdtempSync(join(tmpdir(), 'plenum-page-'))
  writeFileSync(join(folder, 'token'), token, { mode: 0o600 })
  const environments = { dev: { vault: { address, auth: { token: { file: 'token' } } } } }
  const declared = { version: 1, hub: 'bench', airflow: { version: '3.3', provider: '4.8' }, environments, projects }
  writeFileSync(join(folder, 'plenum.yaml'), stringify(declared, { aliasDuplicateObjects: false }))
  mkdirSync(join(folder, 'dags'))
  for (const [dag, ids] of Object.entries(dags)) {
    const tasks = ids.map((id) => `    SQLExecuteQueryOperator(task_id="${id}", conn_id="${id}")\n`).join('')
    writeFileSync(join(folder, `dags/${dag}.py`), `from airflow.sdk import DAG\n\nwith DAG("${dag}"):\n${tasks}`)
  }
  const how = { observer: silent, signal: new AbortController().signal, approve: async () => true }
  const hub = openHub({ hub: folder, environment: 'dev' }, silent)
  await applyHub(hub, how)
  const ui = await serveUi(hub, { ...how, port: 0 })
  return {
    address: ui.address,
    /** Signs in and leaves the tab open, because new tabs get their token from it. */
    async signIn(context) {
      const tab = await context.newPage()
      await tab.goto(`${ui.address}/ui/dev/look-up`)
      await tab.getByRole('button', { name: 'Token' }).click()
      await tab.getByLabel('Token', { exact: true }).fill(token)
      await tab.keyboard.press('Enter')
      await tab.getByLabel('conn_id').waitFor()
    },
    async close() {
      await ui.close()
      rmSync(folder, { recursive: true })
    },
  }
}
