/**
 * A Helm release on a cluster with a kubelet, which reads from a Vault on this machine. Its pods have the chart's
 * settings, but sleep instead of running Airflow.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { onTestFinished } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { run } from '../../src/base/system/run.ts'
import { waitUntil } from '../../src/base/system/wait-until.ts'
import { CHART, type Manifest } from '../kubernetes/cluster.helper.ts'
import { freePort } from '../ports.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { startRealServer } from '../support/real-server.helper.ts'
import { PASSWORD } from './judge.helper.ts'
import { Site } from './site.helper.ts'

const {
  PLENUM_TEST_PODS_KUBECONFIG: KUBECONFIG,
  PLENUM_TEST_PODS_CONTEXT: CONTEXT,
  PLENUM_TEST_PODS_HOST: HOST,
} = process.env
const IMAGE = 'apache/airflow:3.4.1'
const TEMPLATE = 'pod_template_file.yaml'
const YAML = { version: '1.1', uniqueKeys: false } as const

export interface ReleaseShape {
  readonly executor?: 'Local' | 'Celery' | 'Kubernetes'
  readonly teams?: 'apart'
  /** Plenum's image, for an agent sidecar. */
  readonly agent?: string
  /** Gives Airflow a port at which nothing listens. */
  readonly hasNoRoute?: boolean
}

export class PodSite extends Site {
  readonly namespace = `plenum-${basename(this.cwd)}`
  /** The monitor has no service account token with which to log in as Airflow. */
  readonly unmonitored = ['verify']
  /** The rendered release, which a row can change before `deploy`. */
  private objects: Manifest[] = []
  private shape: ReleaseShape = {}

  async prepare(shape: ReleaseShape): Promise<void> {
    const { executor = 'Local', teams, agent, hasNoRoute } = (this.shape = shape)
    mkdirSync(this.cwd)
    onTestFinished(() => rmSync(this.home, { recursive: true }))
    // Plenum gets a kubeconfig that has no other context.
    const view = ['config', 'view', '--minify', '--flatten', `--kubeconfig=${resolve(KUBECONFIG)}`]
    this.write('../kubeconfig', await this.kubectl(view))
    this.env['KUBECONFIG'] = join(this.home, 'kubeconfig')
    await this.kubectl(['create', 'namespace', this.namespace])
    onTestFinished(async () => void (await this.kubectl(['delete', 'namespace', this.namespace, '--wait=false'])))
    const address = await this.startVault()
    const login = (...names: string[]) => ({
      kubernetes: {
        namespaces: [this.namespace],
        audience: 'vault',
        service_accounts: names.map((name) => `airflow-${name}`),
      },
    })
    const vault = {
      address,
      ca_cert: 'vault.pem',
      airflow_address: hasNoRoute ? `https://${HOST}:${await freePort()}` : address,
      airflow_auth: login('scheduler', ...(executor === 'Local' ? [] : ['worker'])),
      team_auth: teams && { cranes: login('worker-cranes') },
    }
    this.write('plenum.yaml', {
      version: 1,
      hub: 'pier',
      teams,
      airflow: { version: '3.4', provider: '4.8', backend: 'provider' },
      environments: {
        dev: { vault, agent: agent && { image: agent }, airflow_location: { kubernetes: { context: CONTEXT } } },
      },
      projects: {
        cranes: { connections: { stock: { conn_type: 'postgres', host: 'db', password: { env: 'PASSWORD' } } } },
        platform: { variables: { shift: teams ? { value: 'night', shared: true } : 'night' } },
      },
    })
    this.env['PASSWORD'] = PASSWORD
    await this.plenum('airflow', 'config', 'helm', '--setup', '--kubectl', '--trust')
    await this.plenum('up', '--yes')
    await this.plenum('monitor', 'setup')
    await this.render(executor)
  }

  private async startVault(): Promise<string> {
    const tls = certify(this.cwd, 'vault', { altNames: `IP:${HOST}`, days: 365 })
    const [port, peers] = [await freePort(), await freePort()]
    const listener = `listener "tcp" {
      address = "${HOST}:${port}"
      cluster_address = "127.0.0.1:${peers}"
      tls_cert_file = "${tls.certificateFile}"
      tls_key_file = "${tls.keyFile}"
    }`
    const { token, stop } = await startRealServer('vault', listener)
    onTestFinished(stop)
    this.env['VAULT_TOKEN'] = token
    return `https://${HOST}:${port}`
  }

  private async render(executor: string): Promise<void> {
    this.write('values.yaml', {
      airflowVersion: '3.4.1',
      defaultAirflowTag: '3.4.1',
      executor: `${executor}Executor`,
      env: [{ name: 'CONNECTION_CHECK_MAX_COUNT', value: '0' }],
      workers: { persistence: { enabled: false } },
    })
    // Task pods get the workers' agent only if the release also has Celery workers.
    const executors = `${this.shape.agent ? 'CeleryExecutor,' : ''}${executor}Executor`
    const { status, stdout, stderr } = await runPlenum(['airflow', 'config', 'helm', '--executor', executors], this)
    if (status !== 0) throw new Error(stderr)
    this.write('wired.yaml', stdout)
    const text = await this.call('helm', [
      'template',
      'airflow',
      CHART,
      '-n',
      this.namespace,
      '-f',
      'values.yaml',
      '-f',
      'wired.yaml',
    ])
    this.objects = parseAllDocuments(text, YAML)
      .map((document) => document.toJS())
      .filter(
        (one) =>
          /^(?:ServiceAccount|Secret|ConfigMap|Role|RoleBinding)$/.test(one?.kind) ||
          /^(?:scheduler|worker)$/.test(one?.spec?.template?.metadata.labels.component),
      )
    for (const { spec } of this.workloads()) {
      const [main] = lighten(spec.template.spec).containers
      // Plenum recognises the component and the queue by the command line, so it stays as the shell's unused $0.
      main.args = ['bash', '-c', 'exec sleep infinity', `airflow ${main.args.join(' ')}`]
    }
    if (executor === 'Kubernetes') this.changeTemplate(lighten)
  }

  workloads(): Manifest[] {
    return this.objects.filter(({ spec }) => spec?.template)
  }

  /** The data of the ConfigMap or Secret that has `file`. */
  filesWith(file: string): Record<string, string> {
    return this.objects.find(({ data }) => data?.[file] !== undefined).data
  }

  changeTemplate(change: (spec: Manifest) => unknown): void {
    const files = this.filesWith(TEMPLATE)
    const pod = parse(files[TEMPLATE], YAML)
    change(pod.spec)
    files[TEMPLATE] = JSON.stringify(pod)
  }

  async deploy(): Promise<void> {
    await this.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: this.objects }))
    for (const { kind, metadata } of this.workloads())
      await this.kubectl(['rollout', 'status', `${kind}/${metadata.name}`, '--timeout=300s'])
  }

  async python(program: string): Promise<string> {
    const { executor = 'Local', teams } = this.shape
    const name = executor === 'Local' ? 'scheduler' : `worker${teams ? '-cranes' : ''}`
    const target = executor === 'Kubernetes' ? await this.startTaskPod() : `deployment/airflow-${name}`
    const args = this.inNamespace(['exec', '-i', target, '--pod-running-timeout=2s', '--', 'python', '-'])
    const { stdout, stderr } = await run('kubectl', args, { env: this.env, input: program, stderr: 'pipe' })
    return stdout + stderr
  }

  /** Starts the pod that the executor generates for a task in the folder of the team `cranes`. */
  private async startTaskPod(): Promise<string> {
    const dag = 'from airflow.sdk import DAG, BaseOperator\nwith DAG("load"): BaseOperator(task_id="load")'
    const script = `mkdir -p /tmp/cranes && echo "$0" >/tmp/cranes/load.py && python - /tmp/cranes pod_templates/${TEMPLATE}`
    const generator = readFileSync(join(import.meta.dirname, '../kubernetes/task_pod.py'), 'utf8')
    const printed = await this.kubectl(
      ['exec', '-i', 'deployment/airflow-scheduler', '--', 'sh', '-c', script, dag],
      generator,
    )
    const pod = JSON.parse(printed.trim().split('\n').at(-1))
    Object.assign(pod.spec.containers[0], { image: IMAGE, args: ['bash', '-c', 'exec sleep infinity'] })
    await this.kubectl(
      ['create', '-f', '-'],
      JSON.stringify({ ...pod, metadata: { name: 'task', annotations: pod.metadata.annotations } }),
    )
    const state = () => this.kubectl(['get', 'pod/task', '-o', 'jsonpath={.status.containerStatuses[0].state}'])
    const hasSettled = await waitUntil({ waitMs: 300_000, intervalMs: 2000 }, async () =>
      /running|Err/.test(await state()),
    )
    if (!hasSettled) throw new Error('the task pod neither started nor failed')
    return 'pod/task'
  }

  kubectl(args: string[], input?: string): Promise<string> {
    return this.call('kubectl', this.inNamespace(args), input)
  }

  private inNamespace(args: string[]): string[] {
    return [`--context=${CONTEXT}`, `--namespace=${this.namespace}`, ...args]
  }

  private async call(program: string, args: string[], input?: string): Promise<string> {
    const { failure, stdout, stderr } = await run(program, args, {
      cwd: this.cwd,
      env: this.env,
      input,
      stderr: 'pipe',
    })
    if (failure !== undefined) throw new Error(`${program} ${failure}: ${stderr}`)
    return stdout
  }
}

/** Removes what needs a database or a running Airflow. Images are never pulled. */
function lighten(spec: Manifest): Manifest {
  spec.initContainers = spec.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always') ?? []
  spec.containers = [{ ...spec.containers[0], image: IMAGE, livenessProbe: undefined, startupProbe: undefined }]
  for (const one of [...spec.initContainers, ...spec.containers]) one.imagePullPolicy = 'Never'
  return Object.assign(spec, { terminationGracePeriodSeconds: 1 })
}
