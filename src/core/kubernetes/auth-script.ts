/**
 * Generates a shell script for the one-time setup of Vault's Kubernetes or JWT auth method. `auth-setup.ts` performs
 * the same steps directly. Pure.
 *
 * Invariant: unless `reconfigure` is set, the script changes only methods that Vault reports as unconfigured. The token
 * reviewer JWT is never printed or passed as a command-line argument.
 */
import { shellQuote } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import type { PlatformLogin } from '../../hub/index.ts'
import { command, hereDocument, script } from '../admin/shell.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { kubernetesYaml } from './kubernetes-yaml.ts'

export type AuthMethod = Pick<PlatformLogin, 'kind' | 'mount'>

export interface AuthSetupOptions {
  /**
   * Whether Vault runs inside or outside the cluster. Default: inside if Airflow connects to Vault by a Service name.
   */
  readonly vaultRuns?: 'inside' | 'outside' | undefined
  /**
   * The address at which Vault reaches the Kubernetes API. Default: the address in the kubeconfig, or the API's Service
   * if Vault runs inside the cluster.
   */
  readonly kubernetesHost?: string | undefined
  /** Default: the current kubectl context. */
  readonly kubeContext?: string | undefined
  /** Whether to replace an existing configuration. Default: false. */
  readonly reconfigure?: boolean | undefined
}

export const INSIDE_HOST = 'https://kubernetes.default.svc'
export const SERVER_OF_CONTEXT: readonly string[] = [
  'config',
  'view',
  '--minify',
  '--output=jsonpath={.clusters[0].cluster.server}',
]

/**
 * The service account with which Vault calls the Kubernetes TokenReview API. It is in a separate namespace, so that
 * users who may read Airflow's Secrets cannot read its token.
 */
export const REVIEWER = { namespace: 'plenum-vault-auth', name: 'reviewer' } as const

export const REVIEWER_CLUSTER_OBJECTS: readonly Json[] = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: REVIEWER.namespace } },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: REVIEWER.namespace },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'system:auth-delegator' },
    subjects: [{ kind: 'ServiceAccount', ...REVIEWER }],
  },
]

/**
 * The Kubernetes objects for Vault's token reviewer account. They include a Secret with a long-lived token. A token
 * from `kubectl create token` would expire, and all logins would then fail.
 */
export const REVIEWER_OBJECTS: readonly Json[] = [
  ...REVIEWER_CLUSTER_OBJECTS,
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: REVIEWER },
  {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/service-account-token',
    metadata: { ...REVIEWER, annotations: { 'kubernetes.io/service-account.name': REVIEWER.name } },
  },
]

export const REVIEWER_SECRET: readonly string[] = [`--namespace=${REVIEWER.namespace}`, `secret/${REVIEWER.name}`]
export const WAIT_FOR_TOKEN: readonly string[] = ['wait', '--for=jsonpath={.data.token}', ...REVIEWER_SECRET]

export const PINNED_KEYS =
  "Vault cannot fetch the cluster's token signing keys, so it was given a static copy of them. When the cluster rotates its keys, logins will fail until you run the setup again with --overwrite"

export function manifestOf(objects: readonly Json[]): string {
  return objects.map(kubernetesYaml).join('---\n')
}

export function runsInside({ target }: Pick<OpenHub, 'target'>, { vaultRuns }: AuthSetupOptions): boolean {
  if (vaultRuns !== undefined || target.kind !== 'remote') return vaultRuns === 'inside'
  return /\.svc(?:\.cluster\.local)?\.?$/.test(new URL(target.airflowAddress ?? target.address).hostname)
}

export function setupScript(
  hub: Pick<OpenHub, 'hub' | 'environment' | 'target'>,
  methods: readonly AuthMethod[],
  options: AuthSetupOptions,
): string {
  const context = options.kubeContext === undefined ? [] : [`--context=${options.kubeContext}`]
  const kubectl = (...words: readonly string[]): string => ['kubectl', ...context, ...words].map(shellQuote).join(' ')
  const blocks = methods.map(({ kind, mount }) => {
    const config = `auth/${mount}/config`
    const write = command('write', config)
    const steps =
      kind === 'jwt'
        ? jwtSteps(write, kubectl)
        : runsInside(hub, options)
          ? insideSteps(write, options)
          : outsideSteps(write, kubectl, options)
    const enable = `${command('auth', 'list')} | cut -d ' ' -f 1 | grep -qxF ${shellQuote(`${mount}/`)} || ${command('auth', 'enable', `-path=${mount}`, kind)}`
    if (options.reconfigure === true)
      return [
        enable,
        "# This REPLACES the auth method's configuration. If another cluster uses the method, its logins will fail.",
        '{',
        ...steps,
        '}',
      ].join('\n')
    return [
      enable,
      `if ${command('read', config)} 2>&1 | grep -q '^No value found'; then`,
      ...steps,
      'else',
      `  ${command('read', config)} >/dev/null`,
      `  echo ${shellQuote(`auth/${mount} is already configured and was not changed`)}`,
      'fi',
    ].join('\n')
  })
  return script(hub, blocks)
}

type KubectlLine = (...words: readonly string[]) => string

function insideSteps(write: string, { kubernetesHost = INSIDE_HOST }: AuthSetupOptions): string[] {
  return [
    "  # Vault runs in the cluster and uses its own account, which needs system:auth-delegator. Vault's chart grants that.",
    `  ${write} ${shellQuote(`kubernetes_host=${kubernetesHost}`)}`,
  ]
}

function outsideSteps(write: string, kubectl: KubectlLine, { kubernetesHost }: AuthSetupOptions): string[] {
  const field = (key: string): string =>
    kubectl('get', ...REVIEWER_SECRET, `--output=go-template={{index .data "${key}" | base64decode}}`)
  return [
    '  # Vault runs outside the cluster. It must be able to reach this address, and reviews tokens with a dedicated account.',
    `  host=${kubernetesHost === undefined ? `$(${kubectl(...SERVER_OF_CONTEXT)})` : shellQuote(kubernetesHost)}`,
    hereDocument(`  ${kubectl('apply', '--filename=-')} <<`, manifestOf(REVIEWER_OBJECTS)),
    `  ${kubectl(...WAIT_FOR_TOKEN)}`,
    `  ca=$(${field('ca.crt')})`,
    `  token=$(${field('token')})`,
    `  printf %s "$token" | ${write} kubernetes_host="$host" kubernetes_ca_cert="$ca" token_reviewer_jwt=- disable_local_ca_jwt=true`,
  ]
}

const TO_PEM =
  'const [issuer, {keys}] = JSON.parse(require("fs").readFileSync(0)); JSON.stringify({bound_issuer: issuer, jwt_validation_pubkeys: keys.map((key) => require("crypto").createPublicKey({key, format: "jwk"}).export({type: "spki", format: "pem"}))})'

function jwtSteps(write: string, kubectl: KubectlLine): string[] {
  return [
    String.raw`  issuer=$(${kubectl('get', '--raw=/.well-known/openid-configuration')} | sed -n 's/.*"issuer": *"\([^"]*\)".*/\1/p')`,
    `  [ -n "$issuer" ] || stop 'the cluster does not publish an OIDC issuer'`,
    `  if ! ${write} oidc_discovery_url="$issuer" bound_issuer="$issuer"; then`,
    `    keys=$(${kubectl('get', '--raw=/openid/v1/jwks')})`,
    `    config=$(printf '["%s", %s]' "$issuer" "$keys" | node -p ${shellQuote(TO_PEM)})`,
    `    printf %s "$config" | ${write} -`,
    `    echo "${PINNED_KEYS}"`,
    '  fi',
  ]
}
