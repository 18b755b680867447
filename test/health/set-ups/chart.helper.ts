/** An adopted release of Airflow's official chart, after both steps. The node must share this machine's files. */
// oxlint-disable vitest/no-standalone-expect -- tests call these functions
import { chmodSync, mkdirSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { expect } from 'vitest'
import { parse, parseDocument, stringify } from 'yaml'
import {
  alertEntries,
  emptyHub,
  newProductionHub,
  put,
  putCode,
  SETTINGS,
  type SetUp,
  type Shell,
  succeed,
} from '../contract/driver.helper.ts'
import { startOutside } from '../contract/outside.helper.ts'
import { OWN_ENVIRONMENT } from '../contract/switch-over.helper.ts'

const {
  PLENUM_TEST_CHART: CHART,
  PLENUM_TEST_PODS_CONTEXT: CONTEXT,
  PLENUM_TEST_PODS_HOST: HOST,
  PLENUM_TEST_PODS_KUBECONFIG: KUBECONFIG,
} = process.env

const FOLDERS = ['dags', 'logs', 'plugins']

interface Shape {
  /** Default: KubernetesExecutor. */
  readonly isCelery?: boolean
  readonly hasTeams?: boolean
  readonly isAirflow2?: boolean
  /** Renders the chart and applies the result, with the settings that the chart requires for Argo CD. */
  readonly isArgo?: boolean
}

export const SHAPES: Record<string, Shape> = {
  kubernetes: {},
  celery: { isCelery: true },
  teams: { hasTeams: true },
  'airflow-2': { isAirflow2: true, isCelery: true },
  argo: { isArgo: true },
}

const SIMPLE_AUTH = 'airflow.api_fastapi.auth.managers.simple.simple_auth_manager.SimpleAuthManager'

/** Secrets that only the cluster has. An operator would update the one with an owner. */
const BY_HAND = `k create secret generic by-hand --from-literal key=Hand-7Hq2xP --from-literal uri=http://u:Uri-7Hq2xP@hand.example --save-config
  k create secret generic whole --from-literal WHOLE_API_KEY=Whole-7Hq2xP
  k create secret generic owned --from-literal key=Owned-7Hq2xP
  uid=$(k get secret whole -o 'jsonpath={.metadata.uid}')
  k patch secret owned -p '{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Secret","name":"whole","uid":"'$uid'"}]}}'`
const FROM_SECRETS = {
  secret: [
    { envName: 'HAND_API_KEY', secretName: 'by-hand', secretKey: 'key' },
    { envName: 'AIRFLOW_CONN_HAND', secretName: 'by-hand', secretKey: 'uri' },
    { envName: 'OWNED_API_KEY', secretName: 'owned', secretKey: 'key' },
  ],
  extraEnvFrom: '- secretRef: { name: whole }\n',
}
const THEIR_VALUES = 'Hand-7Hq2xP Whole-7Hq2xP Owned-7Hq2xP Uri-7Hq2xP'
const SHOW_THEM = `import os, airflow.settings
from airflow.models import Connection
print(*(os.environ[f"{one}_API_KEY"] for one in ("HAND", "WHOLE", "OWNED")), Connection.get_connection_from_secrets("hand").password)`

export const chartInPods = (shape: Shape): SetUp => ({
  name: 'Helm chart',
  isAirflow2: shape.isAirflow2,
  hasTeams: shape.hasTeams,
  async prepare(later) {
    const { isCelery, hasTeams, isAirflow2, isArgo } = shape
    const outside = await startOutside(HOST)
    later(outside.stop)
    const { home, env, vault, ...hub } = await newProductionHub(later, 'vault', HOST)
    const namespace = basename(home).toLowerCase()
    const shell: Shell = (script) => hub.shell(`k() { kubectl -n ${namespace} "$@"; }\n${script}`)
    const run = (script: string) => succeed(shell, script)
    Object.assign(env, { KUBECONFIG: join(home, 'kubeconfig'), VAULT_CACERT: join(hub.cwd, 'vault.pem') })
    await run(`kubectl config view --minify --flatten --kubeconfig '${resolve(KUBECONFIG)}' --context '${CONTEXT}' >$KUBECONFIG
      kubectl create namespace ${namespace}
      k create serviceaccount reviewer
      kubectl create clusterrolebinding ${namespace} --clusterrole system:auth-delegator --serviceaccount ${namespace}:reviewer`)
    later(() => run(`kubectl delete namespace/${namespace} clusterrolebinding/${namespace} --timeout=5m`))
    const [{ cluster }] = parse(readFileSync(env['KUBECONFIG'], 'utf8')).clusters
    await vault.api('sys/auth/kubernetes', { type: 'kubernetes' })
    await vault.api('auth/kubernetes/config', {
      kubernetes_host: cluster.server,
      kubernetes_ca_cert: atob(cluster['certificate-authority-data']),
      disable_local_ca_jwt: true,
      token_reviewer_jwt: await run('k create token reviewer --duration 6h'),
    })

    mkdirSync(join(hub.cwd, 'logs'))
    chmodSync(join(hub.cwd, 'logs'), 0o777)
    const base = parse(readFileSync(join(import.meta.dirname, '../../kubernetes/harbour/values.yaml'), 'utf8'))
    const { AIRFLOW_CONN_SMTP_DEFAULT, ...pagers } = alertEntries(outside)
    const mail = isAirflow2
      ? {
          AIRFLOW__SMTP__SMTP_HOST: HOST,
          AIRFLOW__SMTP__SMTP_PORT: String(outside.ports.smtp),
          AIRFLOW__SMTP__SMTP_STARTTLS: 'false',
        }
      : { AIRFLOW_CONN_SMTP_DEFAULT }
    const variables = { ...SETTINGS, ...OWN_ENVIRONMENT, ...pagers, ...mail, CONNECTION_CHECK_MAX_COUNT: '0' }
    const [version, web] = isAirflow2 ? ['2.11.2', 'webserver'] : ['3.4.1', 'api-server']
    const values = {
      ...base,
      airflowVersion: version,
      defaultAirflowTag: version,
      executor: isCelery ? 'CeleryExecutor' : 'KubernetesExecutor',
      ...(isArgo && { migrateDatabaseJob: { useHelmHooks: false, applyCustomEnv: false } }),
      webserverSecretKey: 'for-this-test-alone',
      webserver: { ...base.apiServer, webserverConfig: "AUTH_ROLE_PUBLIC = 'Admin'\n" },
      data: {
        metadataConnection: {
          host: HOST,
          port: outside.ports.postgres,
          db: 'airflow',
          user: 'airflow',
          pass: 'airflow',
        },
      },
      env: Object.entries(variables).map(([name, value]) => ({ name, value })),
      extraSecrets: undefined,
      secret: undefined,
      ...(!hasTeams && FROM_SECRETS),
      volumes: FOLDERS.map((name) => ({ name: `own-${name}`, hostPath: { path: join(hub.cwd, name) } })),
      volumeMounts: FOLDERS.map((name) => ({ name: `own-${name}`, mountPath: `/opt/airflow/own-${name}` })),
      config: {
        celery: base.config.celery,
        ...(isAirflow2 && { api: { auth_backends: 'airflow.api.auth.backend.default' }, webserver: { workers: 1 } }),
        core: {
          ...(!isAirflow2 && { auth_manager: SIMPLE_AUTH }),
          dags_folder: '/opt/airflow/own-dags',
          plugins_folder: '/opt/airflow/own-plugins',
        },
        logging: { base_log_folder: '/opt/airflow/own-logs' },
      },
      triggerer: { enabled: false },
    }
    const chart = `airflow '${CHART}' -n ${namespace} $(ls values*.yaml | sort -r | sed 's/^/-f /')`
    const upgrade = isArgo
      ? `k delete jobs --all; helm template ${chart} | k apply -f -; k wait --for=condition=Complete jobs --all --timeout=15m`
      : `helm upgrade --install ${chart} --timeout 20m`
    const settle = `k rollout status deployment --timeout=15m
      while k get pods | grep -q Terminating; do sleep 2; done`
    const airflow = isAirflow2 ? { version: '2.11', provider: '4.7' } : {}
    const declared = { ...emptyHub(vault.address, airflow), ...(hasTeams && { teams: 'apart' }) }
    await run(`${putCode('.')}${put('values.yaml', stringify(values))}
      ${hasTeams ? 'mkdir dags/main; mv dags/contract.py dags/main' : ''}
      echo logs >.gitignore; git init -q; git add .; git -c user.name=test -c user.email=test@example.com commit -qm start
      ${BY_HAND}
      ${upgrade}; ${settle}
      ${put('plenum.yaml', stringify(declared))}plenum apply --yes`)
    const adopt = `plenum adopt --yes --allow-dirty --login kubernetes --release airflow --namespace ${namespace} --kubectl`
    async function declare(keys: string[]): Promise<void> {
      const edited = parseDocument(await run('cat plenum.yaml'))
      edited.setIn(keys, true)
      await run(`${put('plenum.yaml', String(edited))}plenum apply --yes`)
    }
    async function connect() {
      // The DAG processor belongs to no team, and needs the connection of the second DAG bundle.
      if (hasTeams) await declare(['projects', 'main', 'connections', 'repo', 'shared'])
      return shell(adopt)
    }
    async function launch(): Promise<void> {
      await run(`${adopt}; ${upgrade}; ${settle}`)
      const said = await run(`${adopt} --remove-old 2>&1`)
      await run(`${upgrade}; ${settle}`)
      expect(await run('cat values*.yaml')).not.toContain('canary-')
      if (!hasTeams) await emptySecrets(said)
    }
    /** Follows adopt's advice, and rolls back. The contract's restarts then show that no pod needs the keys. */
    async function emptySecrets(said: string): Promise<void> {
      await run(said.match(/kubectl -n \S+ patch secret .*/g).join('\n'))
      const { items } = JSON.parse(await run('k get secret by-hand whole owned -o json'))
      expect(items.map(({ data = {} }) => data)).toEqual([{ key: '', uri: '' }, {}, { key: expect.any(String) }])
      expect(JSON.stringify(items)).not.toContain(btoa('Hand-7Hq2xP'))
      const inScheduler = 'k exec deployment/airflow-scheduler -c scheduler -- env -u WHOLE_API_KEY'
      if (!isArgo) {
        await run(`helm rollback airflow -n ${namespace} --timeout 20m; ${settle}`)
        expect(await run(`${inScheduler} python -c '${SHOW_THEM}'`)).toContain(THEIR_VALUES)
        await run(`${upgrade}; ${settle}`)
      }
      expect(await run(`${inScheduler} python -c '${SHOW_THEM}'`)).toContain(THEIR_VALUES)
    }
    return {
      outside,
      shell,
      hasTaskPods: !isCelery,
      databases: outside.databases,
      switchOver: { connect, keep: () => shell(`${adopt} --overwrite`) },
      verifyFlags: '--kubectl',
      launch,
      deliverWriter: () => run(`${adopt}; ${upgrade}; ${settle}`),
      restart: () =>
        run(`k delete pods -l 'component in (${web}, scheduler, dag-processor, worker),!dag_id' --grace-period=3`),
      apiAddress: async () =>
        `http://${await run(`k get service airflow-${web} -o 'jsonpath={.spec.clusterIP}'`)}:8080`,
      beginOutage: vault.seal,
      endOutage: vault.unseal,
      logs: async () => (await shell('k get pods; k logs -l tier=airflow --prefix --tail 30')).stdout,
    }
  },
})
