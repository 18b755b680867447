/** The names of the Vault roles with which hosts renew their own credentials. `plenum plan` does not include them. */
import { namePrefix, ROLES } from './access-policies.ts'
import type { Hub } from '../hub.ts'
import { ownFolder } from '../layout.ts'
import type { PolicyRule } from './policy-text.ts'
import { commandLine } from '../../base/findings/command-line.ts'

export const HOST_PURPOSES = ['airflow', 'maintenance', 'ci'] as const

export type HostPurpose = (typeof HOST_PURPOSES)[number]

export interface HostName {
  readonly purpose: HostPurpose
  readonly host: string
}

/** Lower case only, because Vault lower-cases the names of roles and policies. */
export const HOST_NAME: RegExp = /^[a-z0-9](?:[a-z0-9.-]{0,98}[a-z0-9])?$/

/** The short names of the roles that a host may obtain. */
const OBTAINABLE: Readonly<Record<HostPurpose, RegExp>> = {
  airflow: /^(?:airflow|airflow-shared|airflow-page|airflow-writer|(?:team|project)-.+)$/,
  maintenance: /^(?:backup|monitor|rotate)$/,
  ci: /^ci(?:-.+)?$/,
}

/** Returns undefined if no host may obtain the role. */
export function purposeOfRole(short: string): HostPurpose | undefined {
  return HOST_PURPOSES.find((purpose) => OBTAINABLE[purpose].test(short))
}

/** A hub's name has no dot, so this never looks like a role of another hub. */
export function shortHostRole({ purpose, host }: HostName): string {
  return `host.${purpose}.${host}`
}

/** Returns the name of a host's AppRole role. Its policy has the same name. */
export function hostRoleName(hub: Pick<Hub, 'name'>, host: HostName): string {
  return namePrefix(hub) + shortHostRole(host)
}

export function hostOfShortRole(short: string): HostName | undefined {
  const [, kind, host = ''] = /^host\.(\w+)\.(.*)$/.exec(short) ?? []
  const purpose = HOST_PURPOSES.find((one) => one === kind)
  return purpose !== undefined && HOST_NAME.test(host) ? { purpose, host } : undefined
}

export function hostOfRole(hub: Pick<Hub, 'name'>, name: string): HostName | undefined {
  return name.startsWith(namePrefix(hub)) ? hostOfShortRole(name.slice(namePrefix(hub).length)) : undefined
}

/** Returns the host in a secret ID's `issuer` metadata. */
export function hostOfIssuer(issuer: string | undefined): string | undefined {
  const [, host = ''] = /^host:(.*)$/.exec(issuer ?? '') ?? []
  return HOST_NAME.test(host) ? host : undefined
}

type Invited = { readonly environment: string; readonly roles?: readonly { readonly short: string }[] }

/** Returns the command that gives a host a new login. */
export function inviteCommand({ purpose, host, environment, roles }: HostName & Invited): string {
  const command = {
    airflow: `credentials invite${roles?.[0]?.short.startsWith('team-') ? ` ${roles[0].short}` : ''}`,
    maintenance: 'monitor invite',
    ci: `credentials invite ${roles?.[0]?.short ?? 'ci'}`,
  }[purpose]
  const projects = (roles ?? []).flatMap(({ short }) =>
    short.startsWith('project-') ? ` --${short.replace('-', ' ')}` : [],
  )
  return `${commandLine(command, environment)} --host ${host}${projects.join('')}`
}

export const hostRecordsFolder = (hub: Pick<Hub, 'name'>): string => `${ownFolder(hub)}/hosts`

/** Returns the path at which a host records when its login expires. */
export function hostRecordPath(hub: Pick<Hub, 'name'>, { purpose, host }: HostName): string {
  return `${hostRecordsFolder(hub)}/${purpose}.${host}`
}

export function hostReportPath(hub: Pick<Hub, 'name'>, host: string): string {
  return `${hostRecordPath(hub, { purpose: 'airflow', host })}/report`
}

export function hostRecordRules(hub: Hub): PolicyRule[] {
  const why = "when hosts' logins expire, and what hosts report"
  return [
    { path: { below: `${hub.vault.mount}/data/${hostRecordsFolder(hub)}` }, capabilities: ['read'], why },
    { path: { below: `${hub.vault.mount}/metadata/${hostRecordsFolder(hub)}` }, capabilities: ['list'], why },
  ]
}

export function hostExpiryRules(hub: Hub): PolicyRule[] {
  const why = "when hosts' logins expire, and what hosts report"
  return [
    { path: { startingWith: `${ROLES}/${namePrefix(hub)}host.` }, capabilities: ['list'], why },
    ...hostRecordRules(hub),
  ]
}
