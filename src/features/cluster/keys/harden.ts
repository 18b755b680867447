/**
 * Prepares an initialised cluster for a hub, and revokes the cluster's root token. Writes no secret values: `plenum
 * promote` or `plenum apply` does that later.
 *
 * An interrupted run can always be finished by running the command again. This works because the steps are planned from
 * the cluster's current state, and the root token is revoked last.
 */
import { probeNodes } from '../../../core/audit-log/writers.ts'
import { accessOf } from '../../../hub/index.ts'
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { readTokens } from '../../../core/credentials/tokens.ts'
import { readAuthMounts, staticToken, type TokenProvider } from '../../../vault/index.ts'
import { issueCredentials, issueOne, issuerId } from '../../../core/credentials/credentials.ts'
import { hasLoginFiles } from '../../../core/runtime/stored-logins.ts'
import { openClient } from '../../../core/runtime/endpoint.ts'
import { writeReaderCredentials } from '../../../core/credentials/issue-reader-files.ts'
import { usageError, throwIfProblems } from '../../../base/findings/failure.ts'
import { warn } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { type AccessChanged, type AccessOptions, executeAccessSteps } from '../../../core/runtime/steps.ts'
import type { Preview, PreviewOptions } from '../../../core/runtime/preview.ts'
import { publishHub } from '../../../core/reconcile/publish.ts'
import { clusterTimerRoles } from '../../../core/credentials/timer-roles.ts'
import { administrator, type AdministratorOptions, administratorSteps } from './administrator.ts'
import {
  accessStep,
  auditSteps,
  type Hardening,
  limitStep,
  lockoutStep,
  type OidcClient,
  peopleSteps,
  step,
  timerSteps,
} from './harden-steps.ts'
import { recoveryProblems, rootProblems } from './health.ts'
import { openKeyFiles } from './key-files.ts'
import {
  findOwnCluster,
  type FoundCluster,
  type NodesOptions,
  readNodeStates,
  problemsOfNodes,
} from '../../../core/cluster/nodes.ts'
import { lookupClusterToken, currentTokens } from './root-token.ts'
import { passwordSession, startPasswordSession } from '../../../core/runtime/new-session.ts'
import { withClient } from '../../../vault/with-client.ts'
import { checkVault } from '../../../core/runtime/with-vault.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface HardenOptions
  extends NodesOptions,
    AdministratorOptions,
    PreviewOptions,
    Pick<AccessOptions, 'approve'> {
  /** Private keys to decrypt the root token that `cluster init` saved. Without them, the user's usual token is used. */
  readonly identities?: Identities | undefined
  /** The maximum number of requests per second from one address. */
  readonly rateLimit?: number | undefined
  /** The OIDC client for user logins. Default: users log in with passwords. */
  readonly oidc?: OidcClient | undefined
}

export interface Hardened extends AccessChanged {
  /** The roles that got new credentials. */
  readonly issued: readonly string[]
  /** True if the root token was revoked. This machine then uses the administrator's session instead. */
  readonly rootEnded: boolean
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function hardenCluster(hub: OpenHub, options: HardenOptions): Promise<Hardened> {
  const cluster = await findOwnCluster(hub, options)
  const { endpoint, observer, signal } = cluster
  await requireReady(cluster)
  const { tokens, isRoot } = await logInToHarden(cluster, options)
  return withClient(openClient(endpoint, tokens), async (client) => {
    await checkVault({ ...hub, endpoint, client, observer, signal }, 'write')
    const root: Sensitive<string> | undefined = isRoot ? await tokens.token(client) : undefined
    const owner = isRoot ? `person:${administrator(options.admin).name}` : undefined
    const at = { ...cluster, client, owner, methods: await readAuthMounts(client, signal) }
    const roots = (await readTokens(at)).filter(({ policies }) => policies.includes('root'))
    const otherRoots = roots.length - Number(isRoot)
    const forHub = [
      ...(await auditSteps(at)),
      await accessStep(at),
      await lockoutStep(at),
      ...(await timerSteps(at)),
      ...(await peopleSteps(at, options.oidc)),
      await limitStep(at, options.rateLimit),
    ]
    const last = await administratorSteps(at, root, options)
    const isIdle = [...forHub, ...last].every(({ says }) => says.length === 0)
    const { preview } = options
    if (isIdle && preview !== undefined) await previewSetUp(at, preview)
    let issued = isIdle && preview === undefined ? await setUpCluster(at) : []
    const setUpStep = step(!isIdle, 'write the user policies, and update any credentials on this machine', async () => {
      issued = await setUpCluster(at)
    })
    const approve: HardenOptions['approve'] = async (steps, address) => {
      if (preview === undefined) return options.approve(steps, address)
      for (const one of steps) preview(one)
      return false
    }
    const changed = await executeAccessSteps({ ...at, hub: hub.hub }, [...forHub, setUpStep, ...last], {
      ...options,
      approve,
    })
    // Send a request to each node, so that no node's audit log is empty. To a later access review, the empty log of an
    // idle standby would look like a missing log.
    if (changed.outcome === 'changed') await probeNodes(hub, signal)
    for (const { message, hint, code } of rootProblems(otherRoots)) warn(observer, message, hint, code)
    return { ...changed, issued, rootEnded: isRoot && changed.outcome === 'changed' }
  })
}

/**
 * Checks that the cluster can be hardened. The cluster must have key shares, because they are needed to generate a new
 * root token later.
 */
async function requireReady(cluster: FoundCluster): Promise<void> {
  if (cluster.endpoint.namespace !== undefined)
    throw usageError(
      '`cluster harden` applies to a whole cluster and cannot be used in a namespace',
      `in a namespace, run ${plenum('up')} to create what the hub needs`,
    )
  const nodes = await readNodeStates(cluster)
  if (nodes.every(({ seal }) => seal?.sealed !== false)) throwIfProblems(problemsOfNodes(nodes))
  throwIfProblems(recoveryProblems(nodes))
}

/**
 * Authenticates with the first of these that works: the root token from `init`, the current token, or a new
 * administrator session.
 */
async function logInToHarden(
  cluster: FoundCluster,
  options: HardenOptions,
): Promise<{ tokens: TokenProvider; isRoot: boolean }> {
  const { identities, admin, password } = options
  const stored = identities === undefined ? [] : await openKeyFiles(cluster.keys, 'root-token', identities)
  for (const tokens of [...stored.map((token) => staticToken(token)), currentTokens(cluster)]) {
    const info = await lookupClusterToken(cluster, tokens)
    if (info !== undefined) return { tokens, isRoot: info.policies.includes('root') }
  }
  const logIn = options.preview === undefined ? startPasswordSession : passwordSession
  const { token } = await logIn(cluster, administrator(admin), await password(false))
  return { tokens: staticToken(token), isRoot: false }
}

async function setUpCluster(at: Hardening): Promise<string[]> {
  const { hub, observer } = at
  await publishHub(hub.hub, { ...at, target: hub.target })
  const { credentials, settings } = await writeReaderCredentials(hub, accessOf(hub.hub, hub.target), at)
  for (const warning of settings.warnings) warn(observer, warning)
  return [...credentials.issued, ...(await issueTimerCredentials(at))]
}

/** Reports the changes that `setUpCluster` would make. The hub's roles must already exist. */
async function previewSetUp(at: Hardening, preview: Preview): Promise<void> {
  const { hub, endpoint } = at
  const access = accessOf(hub.hub, hub.target)
  await issueCredentials({ ...at, access, clusterId: await issuerId(endpoint), now: Date.now(), preview })
  await issueTimerCredentials({ ...at, preview })
  preview("update the user policies, the catalog and Airflow's settings if they are out of date")
}

async function issueTimerCredentials(at: Hardening & PreviewOptions): Promise<string[]> {
  const { hub } = at
  const issued: string[] = []
  const clusterId = await issuerId(at.endpoint)
  for (const role of clusterTimerRoles(hub)) {
    const files = hub.run.credentials(hub.environment, role.short)
    if (!hasLoginFiles(files)) continue
    if (await issueOne(role, files, { ...at, clusterId, now: Date.now() })) issued.push(role.short)
  }
  return issued
}
