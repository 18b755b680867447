/**
 * Checks the files on this machine that Airflow, the agent and the services read.
 *
 * Invariant: secret IDs are looked up, and only at the Vault that issued them. None is used to log in, because five
 * failed logins would lock the role.
 */
import { existsSync } from 'node:fs'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { realPath } from '../../base/system/programs.ts'
import { accessOf, AUTH_MOUNT, hasExternalLogin, type HubRole, isRoleInUse, shortRoleName } from '../../hub/index.ts'
import { lookupSecretId, readRoleId, type VaultClient } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { airflowCredentialFiles, servesPage } from '../credentials/airflow-files.ts'
import { addTokenHint } from '../credentials/agent-token.ts'
import { rejectsVault } from '../credentials/ca-copies.ts'
import { compareFiles, type FileDifference, readClientFile } from '../credentials/compare-files.ts'
import { meaningOfChange, type Surroundings } from '../credentials/file-meaning.ts'
import { endpointForClients, readRoleFolder } from '../credentials/read-role-folder.ts'
import { filesOfRole } from '../credentials/role-folder.ts'
import { unlessRoleGone } from '../credentials/holdings.ts'
import { isLive } from '../credentials/secret-ids.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { requireOwnServer } from '../runtime/own-server.ts'
import { storesLogin } from '../runtime/stored-logins.ts'
import { type CheckResult, THIS_MACHINE } from '../../hub/formats/check-result.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface RoleFilesSession extends OpenHub {
  readonly endpoint: Endpoint
  /** Without a client, the files are compared but their secret IDs are not checked. */
  readonly client: VaultClient | undefined
  readonly signal: AbortSignal
}

interface Checking extends RoleFilesSession {
  /** False if the token is known to lack the capability. A denied request would count towards the monitor's alerts. */
  readonly may: (path: string, capability: 'read' | 'update') => boolean | undefined
}

type Finding = Pick<CheckResult, 'state' | 'message' | 'hint'>

export const UNREADABLE = 'cannot be read'

const roleIdPath = (name: string): string => `auth/${AUTH_MOUNT}/role/${name}/role-id`
const lookupPath = (name: string): string => `auth/${AUTH_MOUNT}/role/${name}/secret-id/lookup`

/** Checks the roles in use. With an external Vault, a role that has no folder here runs elsewhere and is left out. */
export async function checkRoleFiles(
  session: RoleFilesSession,
  roles: readonly HubRole[] = accessOf(session.hub, session.target).roles,
): Promise<CheckResult[]> {
  const { hub, endpoint, client, signal } = session
  const here = roles
    .filter((role) => isRoleInUse(hub, role) && !hasExternalLogin(role))
    // Pods get these from the generated values file.
    .filter((role) => role.login === undefined || session.target.chartValues === undefined)
    .filter((role) => endpoint.kind !== 'remote' || isHere(session, role))
  const paths = here.flatMap(({ name, login }) => (login === undefined ? [roleIdPath(name), lookupPath(name)] : []))
  const may = client === undefined || paths.length === 0 ? () => false : await capabilitiesOn(client, paths, signal)
  const results = await mapBounded(here, endpoint.connection.pace, async (role) => {
    const subject = shortRoleName(role)
    const findings = await checkRole({ ...session, may }, role)
    if (findings.length === 0)
      findings.push({ state: 'ok', message: `the files of role ${subject} are valid`, hint: null })
    return findings.map((finding) => ({ code: 'role-files', subject, evidence: THIS_MACHINE, ...finding }))
  })
  return results.flat()
}

/** A role with a sidecar's image and a platform login is in a pod, whose port no other user reaches. */
function isOnPort({ agent }: OpenHub['target'], role: HubRole): boolean {
  return agent?.ports[shortRoleName(role)] !== undefined && (agent.image === undefined || role.login === undefined)
}

function isHere(hub: OpenHub, role: HubRole): boolean {
  const files = airflowCredentialFiles(hub, role)
  return existsSync(files.folder) && (role.login !== undefined || storesLogin(hub, role))
}

/** Whether these results say that the role's stored secret ID is invalid, or could not be looked up. */
export function doubtsSecretId(hub: OpenHub, role: HubRole, checks: readonly CheckResult[]): boolean {
  const file = shown(airflowCredentialFiles(hub, role).secretId)
  return checks.some(({ code, message }) => code === 'role-files' && message.includes(file))
}

async function checkRole(at: Checking, role: HubRole): Promise<Finding[]> {
  const { folder, roleId, secretId } = airflowCredentialFiles(at, role)
  const isStopped = at.endpoint.connection.local !== undefined
  if (!existsSync(folder)) {
    const message = `this folder has no credential files for role ${shortRoleName(role)}`
    // A stopped server writes them when it starts.
    return [{ state: isStopped ? 'warning' : 'problem', message, hint: `run ${upCommand(at)} to write them` }]
  }
  const unusable = (role.login === undefined ? [roleId, secretId] : []).flatMap((path) => {
    const found = readClientFile(path)
    if (typeof found === 'string') return unavailable(at, path, found)
    return found.reveal().trim() === '' ? broken(at, path, 'is empty') : []
  })
  if (unusable.length > 0) return unusable
  // The pages' login is copied into this role's folder, so the expected files depend on it.
  const page = at.run.credentials(at.environment, shortRoleName({ purpose: { kind: 'page' } }))
  const sources = servesPage(at, role) ? [page.roleId, page.secretId] : []
  const unreadable = sources.find((path) => readClientFile(path) === 'unreadable')
  if (unreadable !== undefined) return [unavailable(at, unreadable, 'unreadable')]
  const refusal = await refusalToAsk(at, role)
  if (refusal !== undefined) return [refusal]
  const endpoint = endpointForClients(at, at.endpoint)
  const roleFolder = readRoleFolder(at, role, endpoint)
  const files = filesOfRole(roleFolder).filter(({ text }) => text !== undefined)
  const differences = compareFiles(files).filter((one, _, all) => !isOfOutdatedPackage(one, all))
  const findings = await checkLogin(at, role)
  // A pipeline may hold just a role's credentials, in order to verify. No client reads that folder.
  const isLoginOnly =
    at.target.kind === 'remote' &&
    !existsSync(at.run.airflowEnv(at.environment)) &&
    files.every(({ format, path }) => format === 'ca' || !existsSync(path))
  for (const difference of isLoginOnly ? [] : differences)
    for (const one of await judge(at, difference))
      findings.push(difference.file.isSpare === true && one.state === 'problem' ? { ...one, state: 'warning' } : one)
  if (roleFolder.agentToken?.isRequired === false && isOnPort(at.target, role))
    findings.push({
      state: 'problem',
      message: `the agent of role ${shortRoleName(role)} answers every local user, because ${shown(roleFolder.files.agentToken)} is missing`,
      hint: addTokenHint(),
    })
  return [...new Map(findings.map((one) => [one.message, one])).values()]
}

/** An outdated Python package works without the files that were added since, and is itself reported. */
function isOfOutdatedPackage({ kind, file }: FileDifference, all: readonly FileDifference[]): boolean {
  const { partOf } = file
  return (
    kind === 'missing' &&
    partOf !== undefined &&
    all.some((one) => one.kind === 'changed' && one.file.partOf === partOf)
  )
}

async function refusalToAsk(at: Checking, role: HubRole): Promise<Finding | undefined> {
  try {
    await requireOwnServer(at, at.endpoint, { role: { name: role.name, files: airflowCredentialFiles(at, role) } })
    return undefined
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    const message = `the files of role ${shortRoleName(role)} were not checked: ${error.message}`
    return { state: 'not-checked', message, hint: error.hint ?? null }
  }
}

async function checkLogin(at: Checking, role: HubRole): Promise<Finding[]> {
  const { client, may, signal } = at
  const files = airflowCredentialFiles(at, role)
  const held = role.login === undefined ? readCredentials(files) : undefined
  if (held === undefined) return []
  const [roleId, findings] = await Promise.all([
    client === undefined || may(roleIdPath(role.name), 'read') === false
      ? 'hidden'
      : unlessDenied(() => readRoleId(client, AUTH_MOUNT, role.name, signal).catch(unlessRoleGone)),
    checkSecretId(at, files.secretId, role.name, held.secretId),
  ])
  return roleId === 'hidden' || roleId === held.roleId
    ? findings
    : [broken(at, files.roleId, 'has a role ID that Vault does not know')]
}

async function checkSecretId(
  at: Checking,
  path: string,
  role: string,
  secretId: Sensitive<string>,
): Promise<Finding[]> {
  const { client, may, signal } = at
  const info =
    client === undefined || may(lookupPath(role), 'update') === false
      ? 'hidden'
      : await unlessDenied(() => lookupSecretId(client, AUTH_MOUNT, role, secretId, signal).catch(unlessRoleGone))
  if (info !== 'hidden')
    return isLive(info, Date.now()) ? [] : [broken(at, path, 'has a secret ID that is unknown, expired or revoked')]
  const message = `the secret ID in ${shown(path)} was not checked: no permission to look it up`
  return [{ state: 'not-checked', message, hint: 'use a token with the `operator` role' }]
}

async function judge(at: Checking, difference: FileDifference): Promise<Finding[]> {
  const { partOf, login } = difference.file
  const path = partOf ?? difference.file.path
  if (difference.kind === 'missing' && partOf !== undefined && existsSync(partOf))
    return [broken(at, path, 'is incomplete')]
  if (difference.kind === 'closed')
    return [broken(at, path, 'has a mode or owner that keeps its client from reading it')]
  if (difference.kind !== 'changed') return [unavailable(at, path, difference.kind)]
  const findings: Finding[] = []
  for (const one of meaningOfChange(difference.file, difference.found, surroundingsOf(at))) {
    if ('text' in one) findings.push({ ...broken(at, path, one.text), state: one.kind })
    if (one.kind === 'secret-id' && login !== undefined)
      findings.push(...(await checkSecretId(at, path, login.role, one.secretId)))
    if (one.kind === 'ca' && (at.target.kind !== 'remote' || (await rejectsVault(one.pem, at.endpoint))))
      findings.push(broken(at, path, "does not contain the CA that signed Vault's certificate"))
  }
  // One rewrite fixes the whole file, so one problem is enough.
  const problem = findings.find(({ state }) => state === 'problem')
  return problem === undefined ? findings : [problem]
}

function surroundingsOf({ target, endpoint }: Checking): Surroundings {
  const local = { addresses: [], airflowAddress: undefined, mayBeCopy: false, realPath, now: Date.now() }
  if (target.kind !== 'remote') return local
  const { address, otherAddresses, airflowAddress } = target
  const addresses = [address, ...otherAddresses, airflowAddress ?? address, endpoint.address]
  return { ...local, addresses, airflowAddress, mayBeCopy: true }
}

function upCommand(hub: OpenHub): string {
  return plenum('up', hub.environment)
}

function broken(hub: OpenHub, path: string, text: string): Finding {
  const copy = hub.target.kind === 'remote' ? ', copy it to any other machine that uses it' : ''
  const hint = `run ${upCommand(hub)} to rewrite the file${copy}, and restart the clients that read it`
  return { state: 'problem', message: `${shown(path)} ${text}`, hint }
}

function unavailable(hub: OpenHub, path: string, kind: FileDifference['kind']): Finding {
  if (kind === 'missing') return broken(hub, path, 'is missing')
  return {
    ...broken(hub, path, UNREADABLE),
    hint: `fix its permissions or delete it, then run ${upCommand(hub)}`,
  }
}
