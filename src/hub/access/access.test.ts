import { describe, expect, it } from 'vitest'
import type { Operation } from '../../server/logical/logical.ts'
import { compileAcl } from '../../server/policy/acl.ts'
import { DEFAULT_POLICY, DEFAULT_POLICY_TEXT } from '../../server/policy/fixed.ts'
import { parsePolicy } from '../../server/policy/parse.ts'
import { HEAD, loaded } from '../hub-text.helper.ts'
import { accessOf, type HubAccess, POLICY_MARK, roleOf, type RolePurpose, vaultRoles } from '../index.ts'

const HUB = loaded(
  `${HEAD}vault: { mount: kv }
projects:
  trading:
    connections: { project_trading_ibkr: { conn_type: http, password: { vault: { path: shared/ibkr, field: key } } } }
    secrets: { api_keys: { k: { vault: { path: projects/trading/other, field: k } } } }
  trading-eu:
    secrets: { api_keys: { k: { generate: {} } } }
`,
)
const ACCESS = accessOf(HUB)
const P = 'plenum-example-hub'

/** Returns the ACL of a token with this role: the role's policy plus Vault's default policy, which every token has. */
function aclOf(access: HubAccess, purpose: RolePurpose) {
  const policies = roleOf(access, purpose).policies.map((name) => parsePolicy(name, access.policies.get(name) ?? ''))
  return compileAcl([...policies, parsePolicy(DEFAULT_POLICY, DEFAULT_POLICY_TEXT)])
}

type Data = Readonly<Record<string, string | number | boolean | readonly string[]>>

/**
 * Returns functions for asserting what a role may do, such as `allow('read', 'kv/data/x')`. `wrong()` returns the
 * assertions that have failed since it was last called.
 */
function judge(purpose: RolePurpose) {
  const acl = aclOf(ACCESS, purpose)
  let mistakes: string[] = []
  const expecting = (expected: string) => (operation: Operation, path: string, data?: Data) => {
    const decision = acl.authorize({ path, operation, data: data as never, wrapTtlSeconds: undefined })
    const verdict = decision.allowed ? (decision.sudo ? 'allowed with sudo' : 'allowed') : 'denied'
    if (verdict !== expected)
      mistakes.push(`${operation} ${path} ${JSON.stringify(data ?? {})} is ${verdict}, not ${expected}`)
  }
  const wrong = (): string[] => {
    const found = mistakes
    mistakes = []
    return found
  }
  return { allow: expecting('allowed'), allowSudo: expecting('allowed with sudo'), deny: expecting('denied'), wrong }
}

it('the test helper reports a failed assertion', () => {
  const { allow, deny, wrong } = judge({ kind: 'airflow' })
  allow('read', 'elsewhere')
  deny('read', 'kv/data/airflow/variables/x')
  expect(wrong()).toHaveLength(2)
})

const WRITES = ['create', 'update', 'patch', 'delete'] as const

it('Airflow can read the secrets that store its own options, and no other project secret', () => {
  const options = new Map([['core.fernet_key', 'trading/api_keys']])
  const access = accessOf({ ...HUB, airflow: { ...HUB.airflow, options } })
  const acl = aclOf(access, { kind: 'airflow' })
  const mayRead = (path: string) =>
    acl.authorize({ path, operation: 'read', data: {}, wrapTtlSeconds: undefined }).allowed
  expect(
    ['trading/api_keys', 'trading/other', 'trading-eu/api_keys'].map((id) => mayRead(`kv/data/projects/${id}`)),
  ).toEqual([true, false, false])
})

describe('Airflow', () => {
  const { allow, deny, wrong } = judge({ kind: 'airflow' })

  it('reads every connection and variable, declared or not, so that a miss is 404', () => {
    allow('read', 'kv/data/airflow/connections/project_trading_ibkr')
    allow('read', 'kv/data/airflow/connections/not_declared')
    allow('read', 'kv/data/airflow/variables/x')
    allow('read', 'kv/data/airflow/variables/team/x')
    // Providers up to 4.8.0 look up their token before every read.
    allow('read', 'auth/token/lookup-self')
    expect(wrong()).toEqual([])
  })

  it('may do nothing else', () => {
    deny('list', 'kv/metadata/airflow/connections/')
    deny('read', 'kv/metadata/airflow/connections/x')
    deny('read', 'kv/data/projects/trading/api_keys')
    deny('read', 'kv/data/airflow/config/x')
    deny('read', 'kv/data/airflow/connections2/x')
    deny('read', 'kv/data/airflow/connections')
    deny('read', 'secret/data/airflow/connections/x')
    deny('read', `sys/policies/acl/${P}-airflow`)
    for (const operation of WRITES) deny(operation, 'kv/data/airflow/connections/x')
    expect(wrong()).toEqual([])
  })
})

describe('services of a project', () => {
  const { allow, deny, wrong } = judge({ kind: 'project', project: 'trading' })

  it("read the project's secrets", () => {
    allow('read', 'kv/data/projects/trading/api_keys')
    expect(wrong()).toEqual([])
  })

  it("cannot read other projects' secrets, even with the same name prefix, and cannot write", () => {
    deny('read', 'kv/data/projects/trading-eu/api_keys')
    deny('read', 'kv/data/projects/trading')
    deny('read', 'kv/data/airflow/connections/project_trading_ibkr')
    deny('list', 'kv/metadata/projects/')
    deny('list', 'kv/metadata/projects/trading/')
    for (const operation of WRITES) deny(operation, 'kv/data/projects/trading/api_keys')
    expect(wrong()).toEqual([])
  })
})

describe('CI', () => {
  const { allow, deny, wrong } = judge({ kind: 'ci' })
  const entries = ['airflow/connections/x', 'airflow/variables/x', 'projects/trading/x']

  it('reads everything that a plan compares', () => {
    allow('read', 'sys/mounts')
    allow('read', 'sys/auth')
    allow('list', 'sys/policies/acl/')
    allow('list', 'sys/policies/acl')
    allow('list', 'auth/approle/role/')
    allow('read', `sys/policies/acl/${P}-airflow`)
    allow('read', `sys/policies/acl/${P}-operator`)
    allow('read', `sys/policies/acl/${P}-project-gone`)
    allow('read', `auth/approle/role/${P}-ci`)
    for (const folder of ['airflow/connections', 'airflow/variables', 'projects', 'projects/trading'])
      allow('list', `kv/metadata/${folder}/`)
    for (const entry of entries) {
      allow('read', `kv/data/${entry}`)
      allow('read', `kv/metadata/${entry}`)
    }
    expect(wrong()).toEqual([])
  })

  it('writes entries and their metadata, and deletes versions only reversibly', () => {
    for (const entry of entries) {
      allow('create', `kv/data/${entry}`, { data: 'x', options: 'x' })
      allow('update', `kv/data/${entry}`, { data: 'x', options: 'x' })
      allow('create', `kv/metadata/${entry}`, { custom_metadata: 'x' })
      allow('update', `kv/metadata/${entry}`, { custom_metadata: 'x' })
      allow('update', `kv/delete/${entry}`, { versions: ['1'] })
      deny('delete', `kv/data/${entry}`)
      deny('delete', `kv/metadata/${entry}`)
      deny('update', `kv/metadata/${entry}`, { max_versions: 1 })
      deny('update', `kv/metadata/${entry}`, { delete_version_after: '1s' })
      allow('update', `kv/undelete/${entry}`)
      deny('update', `kv/destroy/${entry}`)
    }
    deny('update', 'kv/config')
    deny('create', 'kv/data/elsewhere')
    expect(wrong()).toEqual([])
  })

  it('reads the entries that values are copied from, but no neighbouring paths', () => {
    allow('read', 'kv/data/shared/ibkr')
    deny('read', 'kv/data/shared/other')
    deny('read', 'kv/data/shared/ibkr/below')
    deny('update', 'kv/data/shared/ibkr')
    expect(wrong()).toEqual([])
  })

  it("writes neither Airflow's nor a project's policy or role", () => {
    for (const purpose of [{ kind: 'airflow' }, { kind: 'project', project: 'trading-eu' }] as const) {
      const { name, settings } = roleOf(ACCESS, purpose)
      for (const operation of ['create', 'update', 'delete'] as const) {
        deny(operation, `sys/policies/acl/${name}`, { policy: 'x' })
        deny(operation, `auth/approle/role/${name}`, settings as Data)
      }
    }
    expect(wrong()).toEqual([])
  })

  it("cannot change its own or the operator's permissions, in any letter case", () => {
    for (const role of ['ci', 'operator', 'CI', 'Operator', 'project-new', 'AIRFLOW']) {
      for (const operation of WRITES) {
        deny(operation, `sys/policies/acl/${P}-${role}`)
        deny(operation, `sys/policy/${P}-${role}`)
        deny(operation, `auth/approle/role/${P}-${role}`)
      }
    }
    deny('update', 'sys/policies/acl/other')
    deny('update', 'sys/policies/acl/default')
    deny('create', 'auth/token/create')
    deny('update', 'sys/mounts/kv')
    deny('update', 'sys/auth/approle')
    expect(wrong()).toEqual([])
  })

  it('cannot create credentials for any role', () => {
    for (const role of ['airflow', 'project-trading', 'ci', 'operator', 'project-new', 'Airflow']) {
      const path = `auth/approle/role/${P}-${role}`
      for (const part of [
        'secret-id',
        'custom-secret-id',
        'role-id',
        'bind-secret-id',
        'policies',
        'secret-id/lookup',
        'secret-id-accessor/destroy',
      ]) {
        deny('update', `${path}/${part}`)
        deny('create', `${path}/${part}`)
        deny('delete', `${path}/${part}`)
      }
      deny('list', `${path}/secret-id/`)
    }
    const path = `auth/approle/role/${P}-airflow`
    deny('update', path, { bind_secret_id: false })
    deny('update', path, { bind_secret_id: 'false' })
    deny('update', path, { role_id: 'known' })
    deny('update', path, { policies: ['root'] })
    deny('update', path, { secret_id_bound_cidrs: ['0.0.0.0/0'] })
    expect(wrong()).toEqual([])
  })
})

describe('the operator', () => {
  const { allow, allowSudo, deny, wrong } = judge({ kind: 'operator' })

  it('sets up a hub', () => {
    allow('update', 'sys/mounts/kv')
    allowSudo('update', 'sys/auth/approle')
    allow('create', `sys/policies/acl/${P}-ci`)
    allow('create', `auth/approle/role/${P}-project-new`)
    expect(wrong()).toEqual([])
  })

  it('issues and revokes credentials', () => {
    const path = `auth/approle/role/${P}-airflow`
    allow('read', `${path}/role-id`)
    allow('update', `${path}/secret-id`)
    allow('list', `${path}/secret-id/`)
    allow('update', `${path}/secret-id/lookup`)
    allow('update', `${path}/secret-id-accessor/lookup`)
    allow('update', `${path}/secret-id-accessor/destroy`)
    allow('update', 'auth/token/lookup-accessor')
    expect(wrong()).toEqual([])
  })

  it('reads, writes and deletes the undo records of cleanups', () => {
    for (const path of ['plenum/example-hub/undo/20260102t030405z-0a0b0c0d/index', 'plenum/example-hub/undo/x/0001']) {
      for (const operation of ['create', 'read', 'update'] as const) allow(operation, `kv/data/${path}`)
      allow('delete', `kv/metadata/${path}`)
    }
    allow('list', 'kv/metadata/plenum/example-hub/undo/')
    allow('list', 'kv/metadata/plenum/example-hub/undo/x/')
    deny('delete', 'kv/metadata/plenum/other-hub/undo/x/index')
    expect(wrong()).toEqual([])
  })

  it('restores entries and permanently destroys them', () => {
    for (const entry of ['airflow/connections/x', 'airflow/variables/x', 'projects/trading/x']) {
      for (const api of ['undelete', 'destroy', 'delete']) allow('update', `kv/${api}/${entry}`)
      for (const operation of ['create', 'read', 'update', 'delete'] as const) allow(operation, `kv/data/${entry}`)
      allow('list', 'kv/metadata/airflow/variables/')
      deny('delete', `kv/metadata/plenum/example-hub/${entry}`)
      deny('delete', `kv/metadata/${entry}`)
    }
    allow('read', 'kv/data/shared/ibkr')
    allowSudo('read', 'sys/audit')
    expect(wrong()).toEqual([])
  })

  it('cannot change resources outside this hub', () => {
    deny('read', 'kv/data/elsewhere')
    deny('update', 'sys/policies/acl/plenum-other-airflow')
    deny('update', 'auth/approle/role/other/secret-id')
    deny('delete', 'sys/mounts/kv')
    deny('delete', 'sys/auth/approle')
    deny('update', 'sys/audit/file')
    deny('update', 'auth/token/create')
    expect(wrong()).toEqual([])
  })
})

describe('roles', () => {
  it('exist for each client, with a policy of the same name', () => {
    expect(ACCESS.roles.map(({ name }) => name)).toEqual([
      `${P}-airflow`,
      `${P}-project-trading`,
      `${P}-project-trading-eu`,
      `${P}-ci`,
      `${P}-operator`,
    ])
    expect([...ACCESS.policies.keys()]).toEqual(ACCESS.roles.map(({ name }) => name))
    expect(
      ACCESS.roles.every(
        ({ name, policies, settings }) =>
          policies.join() === name && JSON.stringify(settings['token_policies']) === JSON.stringify([name]),
      ),
    ).toBe(true)
  })

  it('specify every setting explicitly, as Vault returns it', () => {
    expect(roleOf(ACCESS, { kind: 'airflow' }).settings).toEqual({
      bind_secret_id: true,
      secret_id_num_uses: 0,
      secret_id_ttl: 0,
      token_explicit_max_ttl: 0,
      token_max_ttl: 3600,
      token_no_default_policy: false,
      token_num_uses: 0,
      token_period: 0,
      token_policies: [`${P}-airflow`],
      token_ttl: 3600,
      token_type: 'batch',
    })
  })

  it('have an expiring secret ID if they are for a person or a pipeline', () => {
    for (const kind of ['ci', 'operator'] as const)
      expect(roleOf(ACCESS, { kind }).settings['secret_id_ttl']).toBeGreaterThan(0)
  })

  it('are looked up by purpose, and looking up a missing role throws', () => {
    expect(roleOf(ACCESS, { kind: 'project', project: 'trading' }).name).toBe(`${P}-project-trading`)
    expect(() => roleOf(ACCESS, { kind: 'project', project: 'nobody' })).toThrow('no role for project nobody')
  })
})

describe('policies', () => {
  it("begin with a line that matches only this hub, even if another hub's name has the same prefix", () => {
    for (const text of ACCESS.policies.values()) expect(text.split('\n')[0]).toBe(POLICY_MARK(HUB))
    expect(POLICY_MARK({ name: 'a-b' }).startsWith(POLICY_MARK({ name: 'a' }))).toBe(false)
  })

  it('for Airflow have exactly these rules', () => {
    expect(ACCESS.policies.get(`${P}-airflow`)).toBe(`# managed by plenum: hub "example-hub"
# Airflow: its connections and variables

# connections; a miss is 404, not 403
path "kv/data/airflow/connections/*" {
  capabilities = ["read"]
}

# variables; a miss is 404, not 403
path "kv/data/airflow/variables/*" {
  capabilities = ["read"]
}

# the names under env_vars
path "kv/data/plenum/example-hub/env-vars/airflow" {
  capabilities = ["read"]
}
`)
  })

  it('are the same for the same hub', () => {
    expect([...accessOf(HUB).policies]).toEqual([...ACCESS.policies])
  })

  it('reject a path with a wildcard, a quote or a template', () => {
    for (const name of ['a*', 'a"b', 'a+ b', '{{x}}']) {
      expect(() => accessOf({ ...HUB, vault: { ...HUB.vault, connections: name } }).policies).toThrow(TypeError)
    }
  })
})

describe('an Airflow that logs in with its platform identity', () => {
  const target = (airflowAuth: string) => {
    const address = 'address: "https://v"'
    const text = `${HEAD}environments: { prod: { vault: { ${address}, airflow_auth: ${airflowAuth} } } }\nprojects: { p: { variables: { a: b } } }\n`
    const hub = loaded(text)
    return accessOf(hub, hub.environments.get('prod'))
  }
  const pods = target('{ kubernetes: { mount: cluster, service_accounts: [worker], namespaces: [airflow] } }')

  it('gets only its policy if the login is external', () => {
    const external = target('external')
    const { name } = roleOf(external, { kind: 'airflow' })
    expect(external.policies.get(name)).toBe(pods.policies.get(name))
    expect(vaultRoles(external).map((role) => role.name)).not.toContain(name)
    expect(vaultRoles(pods).map((role) => role.name)).toContain(name)
  })

  it('has a role that admits only the declared service accounts, for an hour', () => {
    const { login, settings } = roleOf(pods, { kind: 'airflow' })
    expect(login?.mount).toBe('cluster')
    expect(settings).toMatchObject({
      bound_service_account_names: ['worker'],
      bound_service_account_namespaces: ['airflow'],
      bound_service_account_namespace_selector: '',
      token_policies: [`${P}-airflow`],
      token_type: 'batch',
      token_max_ttl: 3600,
    })
    expect(Object.keys(settings).filter((name) => name.includes('secret_id'))).toEqual([])
  })

  it('has a role that admits only the declared subjects and claims', () => {
    const login = '{ jwt: { audience: v, subject: [a, b], claims: { c: d }, token_file: /t } }'
    expect(roleOf(target(login), { kind: 'airflow' }).settings).toMatchObject({
      bound_audiences: ['v'],
      bound_claims: { sub: ['a', 'b'], c: ['d'] },
      bound_claims_type: 'string',
    })
  })

  it('lets the operator write that role, and CI only compare it', () => {
    const path = `auth/cluster/role/${P}-airflow`
    const may = (purpose: RolePurpose, operation: Operation): boolean =>
      aclOf(pods, purpose).authorize({ path, operation, data: undefined, wrapTtlSeconds: undefined }).allowed
    expect([may({ kind: 'ci' }, 'read'), may({ kind: 'ci' }, 'update')]).toEqual([true, false])
    expect([may({ kind: 'operator' }, 'read'), may({ kind: 'operator' }, 'update')]).toEqual([true, true])
  })

  it('changes only the CI and operator policies', () => {
    const usual = accessOf(loaded(`${HEAD}projects: { p: { variables: { a: b } } }\n`)).policies
    const changed = [...pods.policies].filter(([name, text]) => usual.get(name) !== text).map(([name]) => name)
    expect(changed).toEqual([`${P}-ci`, `${P}-operator`])
  })
})
