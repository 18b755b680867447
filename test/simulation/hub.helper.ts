/** The simulated hub's plenum.yaml, and the paths and readers that the docs specify for its entries. */
import type { Data } from './vault.helper.ts'

export const TEAMS = ['trading', 'analytics'] as const
export const ROTATED = ['ledger', 'warehouse'] as const
/** The suffix that the `rename` step adds to or removes from an ID. */
export const RENAMED = '_v2'
/** Trading has an entry with this id that no file declares, and analytics sometimes declares it. */
export const SAME_ID = 'payroll'
/** The prefix of every secret that the simulation invents. */
export const CANARY = 'canary-'

/**
 * The secret field of each entry, keyed by the entry's original ID. `reports` is imported, and `crm` was saved in Airflow.
 */
export const SECRET_FIELDS: Readonly<Record<string, string>> = {
  broker: 'password',
  prices: 'password',
  api_token: 'value',
  exchange: 'key',
  reports: 'password',
  crm: 'password',
  ledger: 'password',
  warehouse: 'password',
  dba: 'password',
  payroll: 'password',
}

/** The variables in `.env` and in the pipeline's settings. */
export const VARIABLES: Readonly<Record<string, string>> = {
  broker: 'BROKER_PASSWORD',
  api_token: 'API_TOKEN',
  exchange: 'EXCHANGE_KEY',
}

type Section = 'connections' | 'variables' | 'secrets'
export type Fields = { shared?: boolean; share_with?: string[]; [field: string]: unknown }

export interface Declaration {
  teams: 'apart' | 'moving' | 'together'
  environments: Record<string, { vault: 'embedded' | Record<string, unknown> }>
  projects: Record<string, Partial<Record<Section, Record<string, Fields>>> & { renamed?: { connections?: object } }>
  [key: string]: unknown
}

export function firstDeclaration(
  hub: string,
  addresses: { dev: string; prod: string },
  rotated: { ledger: Fields; warehouse: Fields; dba?: Fields },
): Declaration {
  const { ledger, warehouse, dba } = rotated
  return {
    version: 1,
    hub,
    airflow: { version: '3.3', provider: '4.8' },
    teams: 'apart',
    vault: { mount: hub },
    env_files: ['.env'],
    environments: {
      dev: { vault: { address: addresses.dev, auth: { token: { env: 'DEV_TOKEN' } } } },
      prod: { vault: { address: addresses.prod, auth: { token: { env: 'PROD_TOKEN' } } } },
    },
    projects: {
      trading: {
        connections: {
          broker: { conn_type: 'http', host: 'broker.test', password: { env: 'BROKER_PASSWORD' } },
          prices: { conn_type: 'http', host: 'prices.test', password: { generate: {} }, share_with: ['analytics'] },
          ledger,
          warehouse: { ...warehouse, share_with: ['analytics'] },
        },
        secrets: { exchange: { key: { env: 'EXCHANGE_KEY' } } },
      },
      analytics: {
        connections: {},
        variables: { api_token: { env: 'API_TOKEN', shared: true } },
      },
      ...(dba === undefined ? {} : { platform: { connections: { dba } } }),
    },
  }
}

export interface Entry {
  /** The entry's original ID, which the model keeps using after a rename. */
  readonly name: string
  /** The ID in the form that commands accept. */
  readonly id: string
  readonly project: string
  readonly section: Section
  /** The teams that may read the entry. */
  readonly teams: readonly string[]
  /** The path of the original. */
  readonly path: string
  /** The paths of the original and its copies. */
  readonly paths: readonly string[]
  /** Each role that must be able to read the entry, with the paths that it tries in order. */
  readonly lookups: readonly { readonly role: string; readonly paths: readonly string[] }[]
}

export function entriesOf({ teams: mode, projects }: Declaration): Entry[] {
  return Object.entries(projects).flatMap(([project, sections]) =>
    (['connections', 'variables', 'secrets'] as const).flatMap((section) =>
      Object.entries(sections[section] ?? {}).map(([id, fields]) => entryOf(mode, project, section, id, fields)),
    ),
  )
}

export function entryOf(
  mode: Declaration['teams'],
  project: string,
  section: Section,
  id: string,
  { shared = false, share_with = [] }: Fields = {},
): Entry {
  const common = { name: nameAt(id), project, section }
  if (section === 'secrets') {
    const path = `projects/${project}/${id}`
    const lookups = [{ role: `project-${project}`, paths: [path] }]
    return { ...common, id: `${project}/${id}`, teams: [project], path, paths: [path], lookups }
  }
  const at = (folder: string): string => `airflow/${section}/${folder}${id}`
  const teams = shared ? TEAMS : [project, ...share_with]
  const apart = teams.map((team) => ({ role: `team-${team}`, paths: [at(`${team}/`), at('shared/')] }))
  const together = [{ role: 'airflow', paths: [at('')] }]
  const inFolders = [project, ...(shared ? ['shared'] : share_with)].map((folder) => at(`${folder}/`))
  return {
    ...common,
    id,
    teams,
    path: at(mode === 'apart' ? `${project}/` : ''),
    paths: { apart: inFolders, together: [at('')], moving: [at(''), ...inFolders] }[mode],
    lookups: { apart, together, moving: [...apart, ...together] }[mode],
  }
}

/** Returns a copy of the declaration without the named entries. */
export function without(declaration: Declaration, names: readonly string[]): Declaration {
  const rest = structuredClone(declaration)
  for (const { name, project, section, id } of entriesOf(rest))
    if (names.includes(name)) Reflect.deleteProperty(rest.projects[project]?.[section] ?? {}, idAt(id))
  return rest
}

export function idAt(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** Returns the original ID of the entry that a path or ID belongs to. */
export function nameAt(path: string): string {
  return idAt(path).replace(RENAMED, '')
}

export function secretAt(path: string, data: Data | undefined): string | undefined {
  return data?.[SECRET_FIELDS[nameAt(path)] ?? '']
}

/** Returns the connection IDs that are listed under `renamed`. */
export function formerIds({ projects }: Declaration): string[] {
  return Object.values(projects).flatMap(({ renamed }) => Object.keys(renamed?.connections ?? {}))
}
