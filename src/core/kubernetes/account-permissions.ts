/**
 * Checks with the Kubernetes API whether service accounts have permissions that expose another account's token or
 * credentials.
 */
import { CommandError } from '../../base/findings/failure.ts'
import type { ServiceAccount } from '../../hub/index.ts'
import type { Kubectl } from './kubectl.ts'

const controllers = (group: string, resources: readonly string[]) =>
  resources.flatMap((resource) => ['create', 'patch', 'update'].map((verb) => ({ verb, group, resource })))

/**
 * The Kubernetes permissions that can expose another service account's credentials. For example, anyone who can create
 * a pod or a pod controller can choose its service account and mount any Secret.
 */
const PERMISSIONS = Object.entries({
  'create pods': [{ verb: 'create', resource: 'pods' }],
  'exec into pods': ['create', 'get'].map((verb) => ({ verb, resource: 'pods', subresource: 'exec' })),
  'change workloads': [
    ...controllers('apps', ['deployments', 'statefulsets']),
    ...controllers('batch', ['jobs', 'cronjobs']),
  ],
  'read Secrets': ['get', 'list'].map((verb) => ({ verb, resource: 'secrets' })),
  'create tokens': [{ verb: 'create', resource: 'serviceaccounts', subresource: 'token' }],
}).flatMap(([name, all]) => all.map((attributes) => ({ name, attributes })))

/**
 * Returns the risky permissions that each service account has across the namespace, in the order of `accounts`. Uses
 * Kubernetes access reviews, which store nothing in the cluster.
 * @throws {CommandError}
 */
export async function riskyPermissions(
  kubectl: Kubectl,
  accounts: readonly ServiceAccount[],
  namespace: string,
): Promise<string[][]> {
  const items = accounts.flatMap((account) =>
    PERMISSIONS.map(({ attributes }) => ({
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'LocalSubjectAccessReview',
      metadata: { namespace },
      spec: {
        user: `system:serviceaccount:${account.namespace}:${account.name}`,
        groups: ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${account.namespace}`],
        resourceAttributes: { namespace, ...attributes },
      },
    })),
  )
  const printed = await kubectl.run(
    ['create', '--filename=-', '--validate=false', String.raw`--output=jsonpath={.status.allowed}{"\n"}`],
    { public: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) },
  )
  const answers = printed.reveal().match(/^(?:true|false)$/gm) ?? []
  if (answers.length !== items.length)
    throw new CommandError('kubectl-failed', 'kubectl did not return a result for every access review')
  return accounts.map((_, index) => {
    const allowed = PERMISSIONS.filter((_one, at) => answers[index * PERMISSIONS.length + at] === 'true')
    return [...new Set(allowed.map(({ name }) => name))]
  })
}
