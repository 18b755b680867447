/** Makes the pictures of the web page in `docs/pictures`. It needs Chromium. */
import { join } from 'node:path'
import { startChromium } from './chromium.mjs'
import { serveSample } from './sample-page.mjs'
import { build, root } from './setup.mjs'

const external = { external: true }
const generated = { generate: {} }
const service = (type, password = { env: 'SERVICE_PASSWORD' }) => ({
  conn_type: type,
  host: `${type}.example.com`,
  login: 'airflow',
  password,
})
const projects = {
  analytics: {
    owner: 'analytics@example.com',
    connections: { crm: external, mail: service('smtp'), warehouse: service('redshift', generated) },
    variables: { report_day: 'monday' },
    secrets: { dashboards: { token: generated } },
  },
  trading: {
    owner: 'trading@example.com',
    connections: {
      broker: service('http'),
      ledger: external,
      orders_db: external,
      reports: service('sftp', generated),
    },
    variables: { signing_key: generated, symbols: 'AAPL,MSFT' },
  },
}

build()
const sample = await serveSample(projects, { dev: 12, staging: 41, prod: 86 })
const orders = {
  ...service('postgres', 'only-an-example'),
  description: 'Read replica',
  port: 5432,
  schema: 'orders',
  extra: { sslmode: 'verify-full' },
}
for (const env of ['dev', 'staging', 'prod']) {
  await sample.write(
    env,
    'connections/orders_db',
    { ...orders, host: env, ...(env === 'dev' ? { password: 'another' } : {}) },
    190,
    { name: 'platform', via: 'add connection' },
  )
  await sample.write(
    env,
    'connections/ledger',
    { conn_type: 'mysql', [env === 'staging' ? 'username' : 'login']: 'airflow' },
    5,
  )
  if (env !== 'prod') await sample.write(env, 'connections/crm', { conn_type: 'salesforce' }, 2)
}
await sample.write('prod', 'connections/orders_db', { ...orders, password: 'older' }, 64, {
  via: 'set',
  fields: ['host', 'password'],
})
await sample.write('prod', 'connections/orders_db', orders, 0.13, { fields: ['password'] })

const browser = await startChromium()
const context = await browser.newContext({ viewport: { width: 1280, height: 600 } })
await sample.signIn(context)
const tab = await context.newPage()
await tab.goto(`${sample.address}/ui/entries`, { waitUntil: 'networkidle' })
await tab.screenshot({ path: join(root, 'docs/pictures/entries.png') })
await tab.setViewportSize({ width: 1280, height: 720 })
await tab.goto(`${sample.address}/ui/prod/connections/orders_db`)
await tab.getByText('Show settings').click()
await tab.getByLabel('Database', { exact: true }).waitFor()
await tab.getByLabel('Host', { exact: true }).fill('replica.example.com')
await tab.getByText('Compare values').click()
await tab.getByText('different host').nth(1).waitFor()
await tab.screenshot({ path: join(root, 'docs/pictures/entry.png') })
await browser.close()
await sample.close()
