/** The table of healthy and broken states. The `airflow` suite runs the local rows, and `containers` the others. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { deleteSecret, destroySecretId, listSecretIds, writePolicy } from '../../src/vault/index.ts'
import type { AirflowLine } from '../airflow/airflow.helper.ts'
import { freePort } from '../ports.helper.ts'
import { type ComposeSite, MOUNTED, WIRED } from './compose.helper.ts'
import { type Expected, OLD_PASSWORD } from './judge.helper.ts'
import { KWARGS, type LocalSite } from './local.helper.ts'
import { BACKEND, ROLE, type Site, STOCK } from './site.helper.ts'

interface State<Place> extends Expected {
  readonly name: string
  readonly line?: AirflowLine
  readonly variables?: string[]
  arrange?(site: Place): unknown
}

const healthy = (name: string) => ({ name, verdict: 'ok' }) as const
const broken = (name: string, cause: RegExp) => ({ name, verdict: 'problem', cause }) as const
const brokenHere = (name: string, cause: RegExp) => ({ ...broken(name, cause), isVisibleHere: true })

const OLD_URI = `postgres://clerk:${OLD_PASSWORD}@db/`
const UNKNOWN_ID = '00000000-0000-0000-0000-000000000000'

const destroySecretIds = (site: Site, role: string) =>
  site.inVault(async (client) => {
    for (const { accessor } of await listSecretIds(client, 'approle', role))
      await destroySecretId(client, 'approle', role, accessor)
  })

export const LOCAL_STATES: State<LocalSite>[] = [
  healthy('Airflow 3 with the generated settings'),
  {
    ...healthy('Airflow 2 behind a command, with an old variable that Vault hides'),
    line: '2.11',
    variables: [`AIRFLOW_CONN_STOCK=${OLD_URI}`],
  },
  {
    ...healthy('the previous secret ID, which still works'),
    arrange(site) {
      site.copyKwargs({})
      return site.plenum('credentials', 'renew', 'airflow')
    },
  },
  {
    ...healthy('a role that nothing uses has no secret ID'),
    arrange: (site) => destroySecretIds(site, 'plenum-pier-project-cranes'),
  },
  {
    ...brokenHere("a wrong secret ID in Airflow's file", /backend_kwargs\.json/),
    arrange: (site) => site.write(KWARGS, { ...site.read(KWARGS), secret_id: UNKNOWN_ID }),
  },
  {
    ...brokenHere("Airflow's file is cut off", /backend_kwargs\.json/),
    arrange: (site) => site.write(KWARGS, '{"url": "ht'),
  },
  {
    ...brokenHere("Airflow's file is missing", /backend_kwargs\.json/),
    line: '2.11',
    arrange: (site) => rmSync(join(site.cwd, KWARGS)),
  },
  { ...brokenHere("Airflow's role has no secret ID", /secret ID/), arrange: (site) => destroySecretIds(site, ROLE) },
  {
    ...brokenHere("Airflow's policy allows nothing", /403/),
    arrange: (site) => site.inVault((client) => writePolicy(client, ROLE, 'path "none" { capabilities = ["read"] }')),
  },
  {
    ...brokenHere('the entry is deleted, and an old variable answers', /deleted/),
    variables: [`AIRFLOW_CONN_STOCK=${OLD_URI}`],
    arrange: (site) => site.inVault((client) => deleteSecret(client, 'secret', STOCK)),
  },
  { ...broken('the port is not a number', /port/), arrange: (site) => site.store({ port: 'abc' }) },
  {
    ...broken('no secrets backend, and an old variable answers', /backend/),
    line: '2.11',
    variables: [`AIRFLOW_CONN_STOCK=${OLD_URI}`],
    arrange: (site) => site.configure(''),
  },
  {
    ...broken('another secrets backend', /LocalFilesystemBackend/),
    arrange: (site) => site.configure('backend = airflow.secrets.local_filesystem.LocalFilesystemBackend'),
  },
  {
    ...broken('a misspelt backend', /backend cannot be created/),
    arrange: (site) => site.configure(`backend = ${BACKEND}s`),
  },
  {
    ...broken("nothing listens at Airflow's address", /refused/),
    arrange: async (site) => site.copyKwargs({ url: `http://127.0.0.1:${await freePort()}` }),
  },
  {
    ...broken("a wrong secret ID in Airflow's own settings", /log ?in/),
    line: '2.11',
    arrange: (site) => site.copyKwargs({ secret_id: UNKNOWN_ID }),
  },
  {
    ...broken('another folder, which has an old value', /connections\/old/),
    arrange(site) {
      site.copyKwargs({ connections_path: 'airflow/connections/old' })
      return site.store({ password: OLD_PASSWORD }, 'airflow/connections/old/stock')
    },
  },
  {
    ...broken('the wrong version of the KV engine', /secret\/airflow\/connections/),
    line: '2.11',
    arrange: (site) => site.copyKwargs({ kv_engine_version: 1 }),
  },
]

export const COMPOSE_STATES: State<ComposeSite>[] = [
  { ...healthy('containers with the generated settings'), arrange: (site) => site.up() },
  {
    ...healthy('a read-only container whose Python prints a banner'),
    arrange(site) {
      site.write('sitecustomize.py', 'print("Welcome {", end="")')
      return site.up({
        read_only: true,
        tmpfs: ['/tmp'],
        environment: { ...WIRED, AIRFLOW_HOME: '/tmp/airflow', PYTHONPATH: '/site' },
        volumes: [`./${MOUNTED}:/run/plenum:ro`, './sitecustomize.py:/site/sitecustomize.py:ro'],
      })
    },
  },
  {
    ...broken('one of two containers still has its old settings', /container scheduler.*backend/),
    async arrange(site) {
      await site.up({ environment: { AIRFLOW_CONN_STOCK: OLD_URI } }, { 'dag-processor': {} })
      site.declare({}, { 'dag-processor': {} })
    },
  },
  { ...broken('the credentials are not mounted', /kwargs/i), arrange: (site) => site.up({ volumes: [] }) },
  {
    ...broken('no route to Vault', /openbao/),
    arrange: (site) => site.up({ network_mode: 'none' }),
  },
  {
    ...broken("the container does not trust Vault's CA", /TLS|certificate/),
    arrange(site) {
      const kwargs = JSON.stringify({ ...site.read(`${MOUNTED}/backend_kwargs.json`), verify: true })
      return site.up({ environment: { ...WIRED, AIRFLOW__SECRETS__BACKEND_KWARGS: kwargs } })
    },
  },
  {
    ...broken('a proxy that is down', /HTTPS_PROXY/),
    arrange(site) {
      // As for a remote Vault, whose kwargs do not bypass the proxy.
      const kwargs = JSON.stringify({ ...site.read(`${MOUNTED}/backend_kwargs.json`), proxies: undefined })
      const HTTPS_PROXY = 'http://127.0.0.1:3128'
      return site.up({ environment: { ...WIRED, AIRFLOW__SECRETS__BACKEND_KWARGS: kwargs, HTTPS_PROXY } })
    },
  },
  {
    ...broken('an image without the provider', /provider/),
    async arrange(site) {
      await site.up()
      await site.compose('exec', '-T', 'scheduler', 'sh', '-c', 'rm -r ~/.local/lib/*/*/airflow/providers/hashicorp')
    },
  },
  {
    ...healthy('a start script selects the backend'),
    arrange: (site) =>
      site.upThroughScript(`export AIRFLOW__SECRETS__BACKEND=${BACKEND}`, {
        ...WIRED,
        AIRFLOW__SECRETS__BACKEND: '',
        SPT_NOENV: '1',
      }),
  },
  {
    ...healthy('the process hides only the variables before one that it changed'),
    arrange: (site) => site.upThroughScript('set -- env -u PATH CHANGED=1 PATH="$PATH" "$@"', WIRED),
  },
  {
    name: 'a start script removes the backend, and the process hides its variables',
    verdict: 'not-checked',
    cause: /SPT_NOENV/,
    arrange: (site) => site.upThroughScript('unset AIRFLOW__SECRETS__BACKEND', WIRED),
  },
  {
    name: 'the container is stopped',
    verdict: 'not-checked',
    cause: /stopped|not running|exited/,
    async arrange(site) {
      await site.up()
      await site.compose('stop', '-t', '0')
    },
  },
]
