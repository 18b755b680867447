/** Validates the secrets backend settings in the same way as VaultBackend and hvac. */
import { logsInWithJwt, supportsPathLists } from '../../../../airflow/index.ts'
import type { Backend } from '../facts.ts'
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'

/** The settings that each `auth_type` requires. */
const NEEDS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    token: [],
    approle: ['role_id'],
    kubernetes: ['kubernetes_role'],
    jwt: ['jwt_role', 'jwt_token or jwt_token_path'],
    github: [],
    ldap: ['username', 'password'],
    userpass: ['username', 'password'],
    aws_iam: [],
    azure: ['azure_tenant_id', 'azure_resource'],
    gcp: [],
    radius: ['radius_host', 'radius_secret'],
  }),
)
const KNOWN = new Set([
  ...[...NEEDS.values()].flat().flatMap((need) => need.split(' or ')),
  ...[
    'connections_path variables_path config_path mount_point kv_engine_version url auth_type auth_mount_point token',
    'token_path secret_id key_id assume_role_kwargs region kubernetes_jwt_path gcp_key_path gcp_keyfile_dict',
    'gcp_scopes radius_port use_team_secrets_path global_secrets_path namespace verify cert proxies timeout',
    'allow_redirects session adapter strict_http ignore_exceptions request_header',
  ].flatMap((line) => line.split(' ')),
])

export const vaultLoginSettingsRefused: Rule = {
  code: 'vault-login-settings-refused',
  level: 'error',
  *check({ backends, settings, provider }) {
    const hasToken = settings.some(({ name }) => name === 'VAULT_TOKEN')
    for (const backend of backends) {
      const {
        kwargs,
        setting: { at, name: id },
      } = backend
      for (const text of faultsOf(backend, provider)) yield { at, id, text, level: noteInSample(at) }
      if ((kwargs['auth_type'] ?? 'token') === 'token' && !hasToken && !kwargs['token'] && !kwargs['token_path'])
        yield {
          at,
          id,
          level: 'note',
          text: 'the backend settings have no token or token_path: make sure that VAULT_TOKEN is set where Airflow runs',
        }
    }
  },
}

function* faultsOf({ kwargs }: Backend, provider: string | undefined): Generator<string> {
  const { auth_type: given = 'token', kv_engine_version: version } = kwargs
  const type = typeof given === 'string' ? given : ''
  if (!NEEDS.has(type) && !/[${]/.test(type)) yield `auth_type must be one of ${[...NEEDS.keys()].join(', ')}`
  for (const need of NEEDS.get(type) ?? [])
    if (!need.split(' or ').some((name) => kwargs[name])) yield `auth_type ${type} requires ${need}`
  if (version && version !== 1 && version !== 2) yield 'kv_engine_version must be the number 1 or 2, not a string'
  for (const name of Object.keys(kwargs)) if (!KNOWN.has(name)) yield `unknown secrets backend setting ${name}`
  if (provider === undefined) return
  if (type === 'jwt' && !logsInWithJwt(provider))
    yield 'auth_type jwt requires version 4.5 or newer of the HashiCorp provider'
  const hasList = Object.entries(kwargs).some(([name, value]) => name.endsWith('_path') && Array.isArray(value))
  if (hasList && !supportsPathLists(provider))
    yield 'a list of paths requires version 4.8 or newer of the HashiCorp provider'
}
