/** Selects and reads the environment variables of a dotenv export. */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { isLive } from '../../core/entries/entry.ts'
import type { NamedEnvVar } from '../../core/entries/env-vars.ts'
import { type Session, entryWithId } from '../../core/entries/find.ts'
import { findEnvVars, listEnvVars } from '../../hub/env-var-name.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import { setHint } from '../../hub/external.ts'
import { splitFieldPath } from '../../hub/index.ts'
import { readSecret } from '../../vault/index.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import type { Item, LeftOut } from './formats.ts'
import type { Scope } from './select.ts'
import { envVarName } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Without names, these are Airflow's: the file replaces Vault for Airflow, which must not get other services' secrets. */
export async function selectEnvVars(
  session: Session,
  { project, ids }: Omit<Scope, 'kinds'>,
): Promise<{ readonly variables: NamedEnvVar[]; readonly otherIds: string[] }> {
  const own = session.hub.entries.filter((one) => one.project === (project ?? one.project))
  if (ids.length === 0) return { variables: listEnvVars(own).filter(isForAirflow), otherIds: [] }
  const [variables, otherIds]: [NamedEnvVar[], string[]] = [[], []]
  for (const id of new Set(ids)) {
    const found = findEnvVars(own, id)
    if (found.length === 0 || isLive((await entryWithId(session, id, 'or-copy'))?.stored)) otherIds.push(id)
    else variables.push(...found)
  }
  return { variables, otherIds }
}

export async function readEnvVarItems(
  session: Session,
  variables: readonly NamedEnvVar[],
): Promise<(Item | LeftOut)[]> {
  const { hub, client, mount, signal } = session
  const byPath = [...groupBy(variables, ({ entry }) => entry.path)]
  const items = await mapBounded(byPath, client.pace, async ([path, own]) => {
    const read = await unlessDenied(() => readSecret(client, mount, path, { exactNumbers: true, signal }))
    return own.map((one): Item | LeftOut => {
      const named = { kind: 'env', id: one.name, project: one.entry.project } as const
      if (read === 'hidden') return { ...named, reason: 'your token is not allowed to read it', hint: undefined }
      const value = read.kind === 'found' ? textAtKeys(read.data, splitFieldPath(one.field)) : undefined
      if (value === undefined) return { ...named, reason: 'it has no value in Vault', hint: setHint(hub, one) }
      const hint = `${plenum(`show ${envVarName(hub, one)} --reveal`)} prints the file`
      return one.isFile ? { ...named, reason: 'its value is a file', hint } : { ...named, value }
    })
  })
  return items.flat()
}
