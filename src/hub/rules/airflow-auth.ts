/**
 * Rule: where Airflow logs in with the identity that its platform gives it, the description admits Airflow and not
 * everybody, and the declared provider can log in that way.
 */
import { AirflowVersionError, FIRST_WITH_JWT, logsInWithJwt } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { AUTH_MOUNT } from '../access-policies.ts'
import type { PlatformLogin } from '../hub.ts'
import type { Complaint, DocPath } from '../messages.ts'
import { admitSame } from '../platform-login.ts'
import { isMapping, valueAt } from '../value.ts'
import type { RuleContext } from './rule.ts'
import { unknownProject } from './teams.ts'
import { formComplaint } from './vault-paths.ts'

export function checkAirflowAuth(context: RuleContext): void {
  const { draft, document } = context
  for (const [name, target] of draft.hub.environments) {
    if (target.kind === 'embedded') continue
    const path = ['environments', name, 'vault']
    if (document.has([...path, 'airflow_auth'])) checkWay(target.airflowAuth, [...path, 'airflow_auth'], context)
    if (target.teamAuth !== undefined) checkTeams(target.teamAuth, [...path, 'team_auth'], context)
  }
}

function checkTeams(logins: ReadonlyMap<string, PlatformLogin>, above: DocPath, context: RuleContext): void {
  const { draft, document, findings } = context
  for (const project of Object.keys(valueAt(document.plain ?? null, above) ?? {})) {
    const path = [...above, project]
    const login = logins.get(project)
    checkWay(login, path, context)
    const unknown = unknownProject(draft.hub, project)
    if (unknown !== undefined) findings.error({ path, on: 'key' }, { ...unknown, code: 'hub-airflow-auth' })
    const [other = project] = [...logins].find(([, one]) => login !== undefined && admitSame(login, one)) ?? []
    if (other === project) continue
    const text = `the workers of ${other} could log in here too, and read what belongs to this project`
    const hint = 'give each team a service account, namespace or subject of its own'
    findings.error({ path, on: 'key' }, { code: 'hub-airflow-auth', text, hint })
  }
}

function checkWay(login: PlatformLogin | undefined, path: DocPath, context: RuleContext): void {
  const { document, findings } = context
  if (login === undefined) {
    // A misspelt key has its own message.
    if (isEmpty(valueAt(document.plain ?? null, path)))
      findings.error({ path, on: 'key' }, { ...NO_WAY, text: `${path[3]} says nothing` })
  } else if (document.has([...path, 'kubernetes']) && document.has([...path, 'jwt']))
    findings.error({ path, on: 'key' }, TWO_WAYS)
  else checkLogin(login, [...path, login.kind], context)
}

function checkLogin(login: PlatformLogin, path: DocPath, context: RuleContext): void {
  const { findings } = context
  const mount = formComplaint(login.mount) ?? mountComplaint(login.mount)
  if (mount !== undefined) findings.error({ path: [...path, 'mount'], on: 'value' }, mount)
  if (!/^\/[^\p{Cc}]+$/u.test(login.tokenFile))
    findings.error({ path: [...path, 'token_file'], on: 'value' }, NOT_ABSOLUTE)
  if (login.kind === 'jwt') checkJwt(login, path, context)
  else if (login.serviceAccounts.some(isAnything) && login.namespaces.some(isAnything))
    findings.error({ path: [...path, 'service_accounts'], on: 'value' }, EVERY_POD)
}

function checkJwt(
  { claims }: Extract<PlatformLogin, { kind: 'jwt' }>,
  path: DocPath,
  { draft, document, findings }: RuleContext,
): void {
  if (claims.size === 0 && !document.has([...path, 'subject'])) findings.error({ path, on: 'key' }, EVERY_TOKEN)
  if (document.has([...path, 'subject']) && document.has([...path, 'claims', 'sub']))
    findings.error({ path: [...path, 'claims', 'sub'], on: 'key' }, SUBJECT_TWICE)
  for (const [claim, values] of claims) {
    if (!values.some((value) => value.includes('*'))) continue
    const key = claim === 'sub' && document.has([...path, 'subject']) ? ['subject'] : ['claims', claim]
    findings.error({ path: [...path, ...key], on: 'value' }, NO_WILDCARD)
  }
  if (isTooOld(draft.hub.airflow.provider)) findings.error({ path, on: 'key' }, TOO_OLD)
}

/** `versions.ts` reports a version that cannot be read. */
function isTooOld(provider: string): boolean {
  try {
    return !logsInWithJwt(provider)
  } catch (error) {
    if (error instanceof AirflowVersionError) return false
    throw error
  }
}

function isEmpty(value: Json | undefined): boolean {
  return isMapping(value) && Object.keys(value).length === 0
}

function isAnything(name: string): boolean {
  return /^\*+$/.test(name.trim())
}

export function mountComplaint(mount: string): Complaint | undefined {
  if (mount === AUTH_MOUNT)
    return { code: 'hub-airflow-auth', text: 'AppRole is mounted there', hint: 'give the mount of the other method' }
  if (!mount.startsWith('auth/')) return undefined
  return {
    code: 'hub-vault-path',
    text: "auth/ is no part of the mount: Vault's clients add it",
    hint: `write ${mount.slice('auth/'.length)}`,
  }
}

const NO_WAY: Omit<Complaint, 'text'> = {
  code: 'hub-airflow-auth',
  hint: 'give it kubernetes or jwt, or remove it: Airflow then logs in with AppRole',
}
const TWO_WAYS: Complaint = {
  code: 'hub-airflow-auth',
  text: 'Airflow logs in one way: kubernetes or jwt, not both',
  hint: 'in a cluster whose tokens Vault can have reviewed take kubernetes, else jwt',
}
const NOT_ABSOLUTE: Complaint = {
  code: 'hub-airflow-auth',
  text: "this is no absolute path: Airflow's processes start in folders of their own",
  hint: 'write the path as Airflow sees it, for example  token_file: /var/run/secrets/tokens/vault',
}
const EVERY_POD: Complaint = {
  code: 'hub-airflow-auth',
  text: 'every pod of the cluster could read what Airflow reads',
  hint: 'name the service accounts of Airflow, or at least its namespaces',
}
const EVERY_TOKEN: Complaint = {
  code: 'hub-airflow-auth',
  text: 'everybody with a token for this audience could read what Airflow reads',
  hint: 'say who Airflow is, for example  subject: "system:serviceaccount:airflow:airflow-worker"',
}
const SUBJECT_TWICE: Complaint = {
  code: 'hub-airflow-auth',
  text: 'subject says the same as the claim sub',
  hint: 'write all of them in subject, which takes a list',
}
const NO_WILDCARD: Complaint = {
  code: 'hub-airflow-auth',
  text: 'a * stands for itself here, and no token has it',
  hint: 'write a list of all values that are admitted',
}
const TOO_OLD: Complaint = {
  code: 'hub-airflow-auth',
  text: 'the declared provider does not log in with a JWT',
  hint: `take apache-airflow-providers-hashicorp ${FIRST_WITH_JWT} or newer, or kubernetes in place of jwt`,
}
