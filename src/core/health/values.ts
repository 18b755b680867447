/** Checks the values that Vault serves. Uses the values that other checks have read. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { plural } from '../../base/text/plural.ts'
import { unsetHint } from '../../hub/external.ts'
import { type DeclaredEntry, fieldsOf, type Hub, splitFieldPath } from '../../hub/index.ts'
import { lossOf, mayHaveField, readContent, readNames } from '../entries/content.ts'
import { type Entry, isInSync, titleOf } from '../entries/entry.ts'
import { nameOf } from '../entries/find.ts'
import { RevokedValues } from '../replaced/index.ts'
import { type DotenvCheck, dotenvCheckOf } from '../runtime/ignored-dotenv.ts'
import { valueFindings } from '../verify/values.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type Finding, notChecked, note, type Outcome, problem } from './outcome.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'

const about = ({ kind, id, project }: Entry): Partial<Finding> => ({ subject: `${kind}:${id}`, project })

export function unsetVariable(hub: Hub, { kind, id, project }: DeclaredEntry, name: string): Finding {
  return problem(`${name} has no value`, unsetHint(hub, { project, name }), { subject: `${kind}:${id}`, project })
}

async function checkEnvVars(context: CheckContext, entry: Entry, checkDotenv: DotenvCheck): Promise<Finding[]> {
  const { session, values, comparesValues, isTeammate } = context
  const { declared, path } = entry
  // A field that plenum.yaml declares is the plan's concern.
  const listed = declared?.envVars?.filter(({ field }) => !declared.fields.has(field)) ?? []
  if (declared === undefined || listed.length === 0) return []
  const mayRead = comparesValues && !isTeammate
  const data = values.get(path) ?? (mayRead ? (await readContent(session, entry).catch(ifDenied))?.data : undefined)
  if (data === undefined) {
    const names = await readNames(session, entry)
    if (typeof names !== 'object') return [notChecked('whether environment variables have values')]
    return listed.flatMap(({ name, field }) =>
      mayHaveField(names.fields, field) ? [] : unsetVariable(session.hub, declared, name),
    )
  }
  return listed.flatMap(({ name, field }) => {
    const value = textAtKeys(data, splitFieldPath(field))
    if (value === undefined) return unsetVariable(session.hub, declared, name)
    const ignored = checkDotenv({ name, path }, value)
    return ignored === undefined ? [] : note(ignored.text, ignored.hint, about(entry))
  })
}

export async function checkValues(context: CheckContext): Promise<Outcome> {
  const { session, states, values } = context
  const { live } = await states()
  const findings = live.flatMap((entry) => {
    const data = values.get(entry.path)
    if (data === undefined) return []
    const loss = lossOf(session.hub, entry, { data, fields: new Map() })
    if (loss !== undefined) {
      const hint = `fix it with ${plenum(`edit ${nameOf(session, entry)}`)}`
      return problem(`Airflow cannot read ${titleOf(entry)}: ${loss}`, hint, about(entry))
    }
    return (entry.declared === undefined ? [] : valueFindings(session.hub, entry.declared, data))
      .filter(({ severity }) => severity === 'error')
      .map(({ text, hint }) => problem(`${titleOf(entry)}: ${text}`, hint, about(entry)))
  })
  const checkDotenv = dotenvCheckOf(session)
  const ofVariables = await mapBounded(live, session.client.pace, (entry) => checkEnvVars(context, entry, checkDotenv))
  findings.push(...ofVariables.flat())
  // `plenum apply` writes only what Airflow can parse.
  const { length: unread } = live.filter(
    ({ kind, path, declared, stored }) =>
      kind !== 'secret' && declared !== undefined && !values.has(path) && (declared.external || !isInSync(stored)),
  )
  const hint = `run ${plenum(session.visitor === undefined ? 'verify' : 'status')}`
  if (unread > 0) findings.push(notChecked(`whether Airflow can parse ${plural(unread, 'entry', 'entries')}`, hint))
  return { findings }
}

export async function checkRevokedValues({ session, states, values, readsValues }: CheckContext): Promise<Outcome> {
  const revoked = new RevokedValues(session)
  const { live, hidden } = await states()
  if (await revoked.isEmpty()) return { findings: [] }
  let unread = hidden.length
  const found = await mapBounded(live, session.client.pace, async (entry) => {
    const data =
      values.get(entry.path) ??
      (readsValues && entry.declared ? (await readContent(session, entry).catch(ifDenied))?.data : undefined)
    if (data === undefined) {
      if (entry.declared !== undefined) unread += 1
      return []
    }
    const names = [...new Set((await revoked.fieldsIn(entry, fieldsOf(entry, data))).map(({ field }) => field))]
    if (names.length === 0) return []
    const command = entry.declared?.rotate ? 'rotate' : isEnvVarEntry(entry) ? 'set' : 'edit'
    const hint = `replace it with ${plenum(`${command} ${nameOf(session, entry)}`)}`
    const fields = isEnvVarEntry(entry) ? '' : ` (${visible(names.join(', '))})`
    return [problem(`${titleOf(entry)} has a revoked value${fields}`, hint, about(entry))]
  })
  const findings = found.flat()
  if (unread + revoked.unchecked.size > 0)
    findings.push(notChecked('revoked values', `run ${plenum('verify')} with the \`operator\` or \`ci\` role`))
  return { findings }
}
