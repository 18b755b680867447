/**
 * Makes an initialised cluster ready for a hub, and ends its root token. It writes no secret's value and follows no
 * reference: `promote` or `apply` brings the values.
 *
 * All steps are decided from what the cluster has, and the root token ends last. So the same call finishes a run that
 * was cut short at any point.
 */
import { probeNodes } from '../../../core/audit-log/writers.ts'
import { accessOf } from '../../../hub/index.ts'
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { listRootTokens, readAuthMounts, staticToken, type TokenProvider } from '../../../vault/index.ts'
import { issueOne, issuerId } from '../../../core/credentials/credentials.ts'
import { openClient } from '../../../core/runtime/endpoint.ts'
import { writeReaderCredentials } from '../../../core/credentials/issue-reader-files.ts'
import { wrongCall } from '../../../base/findings/failure.ts'
import { warn } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { type AccessChanged, type AccessOptions, takeSteps } from '../../../core/runtime/steps.ts'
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
  refuseAny,
} from './nodes.ts'
import { lookUp, tokensAtHand } from './root-token.ts'
import { startPasswordSession } from '../../../core/runtime/new-session.ts'
import { withClient } from '../../../vault/with-client.ts'

export interface HardenOptions extends NodesOptions, AdministratorOptions, Pick<AccessOptions, 'approve'> {
  /** They open the root token that `init` wrote. Default: the token that other commands would use. */
  readonly identities?: Identities | undefined
  /** Requests a second from one address. */
  readonly rateLimit?: number | undefined
  /** Default: people sign in with passwords. */
  readonly oidc?: OidcClient | undefined
}

export interface Hardened extends AccessChanged {
  /** The roles that got new credentials. */
  readonly issued: readonly string[]
  /** The administrator's session then takes its place on this machine. */
  readonly rootEnded: boolean
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function hardenCluster(hub: OpenHub, options: HardenOptions): Promise<Hardened> {
  const cluster = await findOwnCluster(hub, options)
  const { endpoint, observer, signal } = cluster
  await requireReady(cluster)
  const { tokens, isRoot } = await enter(cluster, options)
  return withClient(openClient(endpoint, tokens), async (client) => {
    const root: Sensitive<string> | undefined = isRoot ? await tokens.token(client) : undefined
    const at = { ...cluster, client, methods: await readAuthMounts(client, signal) }
    const otherRoots = (await listRootTokens(client, signal)).length - Number(isRoot)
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
    let issued = isIdle ? await setUpCluster(at) : []
    const equipping = step(
      !isIdle,
      "write the policies for people, missing credentials and Airflow's settings",
      async () => {
        issued = await setUpCluster(at)
      },
    )
    const changed = await takeSteps({ ...at, hub: hub.hub }, [...forHub, equipping, ...last], options)
    // From now on an access review can tell an idle standby from a missing log.
    if (changed.outcome === 'changed') await probeNodes(hub, signal)
    for (const { message, hint, code } of rootProblems(otherRoots)) warn(observer, message, hint, code)
    return { ...changed, issued, rootEnded: isRoot && changed.outcome === 'changed' }
  })
}

/** Without shares there would be no way back to a root token. */
async function requireReady(cluster: FoundCluster): Promise<void> {
  if (cluster.endpoint.namespace !== undefined)
    throw wrongCall(
      'harden works on a whole cluster, and not on a namespace',
      'in a namespace, `plenum up` makes what the hub needs',
    )
  const nodes = await readNodeStates(cluster)
  if (nodes.every(({ seal }) => seal?.sealed !== false)) refuseAny(problemsOfNodes(nodes))
  refuseAny(recoveryProblems(nodes))
}

/** The first that is valid: the root token of `init`, the token at hand, a new session. */
async function enter(
  cluster: FoundCluster,
  options: HardenOptions,
): Promise<{ tokens: TokenProvider; isRoot: boolean }> {
  const { identities, admin, password } = options
  const stored = identities === undefined ? [] : await openKeyFiles(cluster.keys, 'root-token', identities)
  for (const tokens of [...stored.map((token) => staticToken(token)), tokensAtHand(cluster)]) {
    const info = await lookUp(cluster, tokens)
    if (info !== undefined) return { tokens, isRoot: info.policies.includes('root') }
  }
  const { token } = await startPasswordSession(cluster, administrator(admin), await password(false))
  return { tokens: staticToken(token), isRoot: false }
}

async function setUpCluster(at: Hardening): Promise<string[]> {
  const { hub, observer } = at
  await publishHub(hub.hub, { ...at, target: hub.target })
  const { credentials, settings } = await writeReaderCredentials(hub, accessOf(hub.hub, hub.target), at)
  for (const warning of settings.warnings) warn(observer, warning)
  const issued = [...credentials.issued]
  const clusterId = await issuerId(at.endpoint)
  for (const role of clusterTimerRoles(hub))
    if (await issueOne(role, hub.run.credentials(hub.environment, role.short), { ...at, clusterId, now: Date.now() }))
      issued.push(role.short)
  return issued
}
