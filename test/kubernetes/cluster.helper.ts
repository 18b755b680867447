/**
 * Starts a Kubernetes API server with etcd, on loopback and with its own kubeconfig. No controller or kubelet runs, so
 * objects are validated and stored and tokens are issued and reviewed, but no container starts. Set `PLENUM_TEST_CHART`
 * to a copy of Airflow's official chart, without its dependencies, to use it instead of `chart`.
 */
import { execFile } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { fetch, Agent } from 'undici'
import { freePort } from '../ports.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { findProgram, makeServerFolder, startServer } from '../support/database-process.helper.ts'
import { GO_SETTINGS, type RealServer } from '../support/real-server.helper.ts'

const lacking = ['etcd', 'kube-apiserver', 'kubectl', 'helm'].filter((name) => findProgram(name) === undefined)
/** The reason why no cluster can start, if any. Use it as `skip(NO_CLUSTER !== undefined, NO_CLUSTER)`. */
export const NO_CLUSTER = lacking.length === 0 ? undefined : `${lacking.join(', ')} not on PATH`

export const CHART = process.env['PLENUM_TEST_CHART'] ?? join(import.meta.dirname, 'chart')

// oxlint-disable-next-line typescript/no-explicit-any -- Kubernetes objects have every shape
export type Manifest = any

export type Cluster = Awaited<ReturnType<typeof startCluster>>

export async function startCluster() {
  const peer = `http://127.0.0.1:${await freePort()}`
  const store = makeServerFolder('etcd', {})
  const etcd = await startServer(store, {
    command: 'etcd',
    args: (port) =>
      flags({
        'data-dir': join(store.path, 'data'),
        'listen-client-urls': `http://127.0.0.1:${port}`,
        'advertise-client-urls': `http://127.0.0.1:${port}`,
        'listen-peer-urls': peer,
        'initial-advertise-peer-urls': peer,
        'initial-cluster': `default=${peer}`,
      }),
    signal: 'KILL',
    probe: async (port) => void (await fetch(`http://127.0.0.1:${port}/health`)),
  })
  const folder = makeServerFolder('kubernetes', {})
  const token = randomBytes(12).toString('hex')
  const tls = certify(folder.path, 'tls')
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const signingKey = folder.write('accounts.key', privateKey.export({ type: 'pkcs1', format: 'pem' }))
  const dispatcher = new Agent({ allowH2: false, connect: { ca: tls.certificate } })
  const server = await startServer(folder, {
    command: 'kube-apiserver',
    args: (port) =>
      flags({
        'etcd-servers': `http://127.0.0.1:${etcd.port}`,
        'bind-address': '127.0.0.1',
        'advertise-address': '127.0.0.1',
        'secure-port': port,
        'endpoint-reconciler-type': 'none',
        'tls-cert-file': tls.certificateFile,
        'tls-private-key-file': tls.keyFile,
        'token-auth-file': folder.write('tokens.csv', `${token},admin,1,system:masters\n`),
        'authorization-mode': 'RBAC',
        'service-cluster-ip-range': '10.96.0.0/24',
        'service-account-issuer': `https://127.0.0.1:${port}`,
        'service-account-key-file': signingKey,
        'service-account-signing-key-file': signingKey,
      }),
    env: { ...process.env, ...GO_SETTINGS },
    signal: 'KILL',
    patienceMs: 120_000,
    async probe(port) {
      const answer = await fetch(`https://127.0.0.1:${port}/readyz`, {
        dispatcher,
        headers: { authorization: `Bearer ${token}` },
      })
      if ((await answer.text()) !== 'ok') throw new Error('it is not ready')
    },
  })
  const address = `https://127.0.0.1:${server.port}`
  const kubeconfig = folder.write(
    'kubeconfig',
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster: { server: address, 'certificate-authority': tls.certificateFile } }],
      users: [{ name: 'admin', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    }),
  )
  /** The environment that points a program at this cluster and no other. */
  const env = { KUBECONFIG: kubeconfig, PATH: process.env['PATH'] ?? '' }
  const call = (program: string, args: readonly string[], input = ''): Promise<string> =>
    new Promise((resolve, reject) => {
      const options = { env: { ...env, ...GO_SETTINGS, HOME: folder.path }, maxBuffer: 2 ** 26 }
      execFile(program, args, options, (error, stdout) => (error ? reject(error) : resolve(stdout))).stdin?.end(input)
    })
  /** Sends a request directly to the API server, which is much faster than starting kubectl. */
  const request = async (method: string, path: string, body?: object): Promise<Manifest> => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const answer = await fetch(address + path, { method, dispatcher, headers, body: JSON.stringify(body) })
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${await answer.text()}`)
    return answer.json()
  }
  const setPodStatus = async (namespace: string, name: string, status: object): Promise<void> => {
    const path = `/api/v1/namespaces/${namespace}/pods/${name}/status`
    await request('PUT', path, { ...(await request('GET', path)), status })
  }
  /** Stores a pod of a Deployment, as its controller and a kubelet would. `kubectl exec` into it fails. */
  const addPod = async (namespace: string, deployment: string, suffix: string, state: object = { running: {} }) => {
    const { metadata, spec } = await request('GET', `/apis/apps/v1/namespaces/${namespace}/deployments/${deployment}`)
    const [name, [revision]] = [`${deployment}-${suffix}`, suffix.split('-')]
    const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${deployment}-${revision}`, uid: metadata.uid }
    await request('POST', `/api/v1/namespaces/${namespace}/pods`, {
      // The finalizer keeps a deleted pod terminating.
      metadata: {
        name,
        labels: { ...spec.template.metadata.labels, 'pod-template-hash': revision },
        ownerReferences: [owner],
        finalizers: ['test/keep'],
      },
      spec: spec.template.spec,
    })
    const containerStatuses = [{ name: spec.template.spec.containers[0].name, ready: 'running' in state, state }]
    await setPodStatus(namespace, name, { phase: 'Running', containerStatuses })
  }
  return {
    setPodStatus,
    addPod,
    address,
    env,
    request,
    ca: tls.certificate.toString(),
    publicKey: publicKey.export({ type: 'spki', format: 'pem' }),
    kubectl: (args: readonly string[], input?: string) => call('kubectl', args, input),
    helm: (args: readonly string[]) => call('helm', args),
    /** Creates a namespace and its `default` service account, which a controller would normally add. */
    async createNamespace(name: string, labels: object = {}): Promise<void> {
      await request('POST', '/api/v1/namespaces', { metadata: { name, labels } })
      await request('POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } })
    },
    async tokenOf(namespace: string, account: string, audience?: string): Promise<string> {
      const spec = { audiences: audience === undefined ? [] : [audience] }
      return (await request('POST', `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`, { spec }))
        .status.token
    },
    /** Sets up `auth/kubernetes` in the given Vault so that it can review this cluster's tokens. */
    async prepare(vault: Pick<RealServer, 'address' | 'token'>): Promise<void> {
      const config = {
        kubernetes_host: address,
        kubernetes_ca_cert: tls.certificate.toString(),
        token_reviewer_jwt: token,
      }
      for (const [path, body] of [
        ['sys/auth/kubernetes', { type: 'kubernetes' }],
        ['auth/kubernetes/config', { ...config, disable_local_ca_jwt: true }],
      ] as const) {
        const headers = { 'X-Vault-Token': vault.token }
        const answer = await fetch(`${vault.address}/v1/${path}`, {
          method: 'POST',
          headers,
          body: JSON.stringify(body),
        })
        if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`)
      }
    },
    async stop(): Promise<void> {
      await dispatcher.close()
      await server.stop()
      await etcd.stop()
    },
  }
}

function flags(all: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(all).map(([name, value]) => `--${name}=${value}`)
}
