/** The part of the schema that describes how a reader logs in with the identity that its platform gives it. */
import { z } from 'zod'
import type { WrittenPlatformLogin } from './written.ts'

/** Where Kubernetes puts the token of a pod's service account. */
export const KUBERNETES_TOKEN = '/var/run/secrets/kubernetes.io/serviceaccount/token'

const nonEmpty = z.string().min(1)
const names = z.array(nonEmpty).min(1)
const texts = z.union([nonEmpty, names])

const kubernetes = z.strictObject({
  mount: nonEmpty
    .default('kubernetes')
    .meta({ description: 'Where the Kubernetes method is mounted, below auth/; kubernetes when left out.' }),
  service_accounts: names.meta({
    description: 'The service accounts of the pods that may log in.',
    examples: [['airflow-worker', 'airflow-scheduler']],
  }),
  namespaces: names.meta({ description: 'The namespaces of these service accounts.', examples: [['airflow']] }),
  audience: nonEmpty
    .optional()
    .meta({ description: 'The audience that the token has to be for. Left out: any that the cluster accepts.' }),
  token_file: nonEmpty.default(KUBERNETES_TOKEN).meta({
    description: `The file in the pod that has its token; ${KUBERNETES_TOKEN} when left out.`,
  }),
})

const jwt = z.strictObject({
  mount: nonEmpty
    .default('jwt')
    .meta({ description: 'Where the JWT method is mounted, below auth/; jwt when left out.' }),
  audience: nonEmpty.meta({
    description: 'The audience that the token has to be for.',
    examples: ['https://vault.example.com'],
  }),
  subject: texts.optional().meta({
    description: 'The subject of the token (claim sub), or a list of those that may log in.',
    examples: ['system:serviceaccount:airflow:airflow-worker'],
  }),
  claims: z
    .record(nonEmpty, texts)
    .optional()
    .meta({
      description: 'Further claims that the token has to have, each with its value or a list of values.',
      examples: [{ environment: 'production' }],
    }),
  token_file: nonEmpty.meta({
    description: "The file on Airflow's machine in which the platform keeps a fresh token.",
    examples: ['/var/run/secrets/tokens/vault'],
  }),
})

const login = z.strictObject({
  kubernetes: kubernetes.optional().meta({ description: 'Log in as the service account of a pod.' }),
  jwt: jwt.optional().meta({ description: 'Log in with a signed token (JWT) of any platform that makes them.' }),
})

export const PLATFORM_LOGIN: z.ZodType<WrittenPlatformLogin> = login

/** The keys of each mapping in it. */
export const PLATFORM_LOGIN_KEYS: Readonly<Record<'airflow_auth' | 'kubernetes' | 'jwt', readonly string[]>> = {
  airflow_auth: Object.keys(login.shape),
  kubernetes: Object.keys(kubernetes.shape),
  jwt: Object.keys(jwt.shape),
}
