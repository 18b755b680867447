/** Gives `core/store` the revoked values of a hub, so that it can refuse to write them. */
import { shellQuote } from '../../airflow/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { fieldsOf, type Hub, PROJECT, projectNamed } from '../../hub/index.ts'
import { entriesWithId } from '../../hub/pages.ts'
import type { VaultClient } from '../../vault/index.ts'
import type { RevocationCheck } from '../../vault/kv-mount.ts'
import { locateInHub, owningFolder } from '../apply/locate.ts'
import type { RevokedValues } from './revoked.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'

/** A command that runs for long must notice a new revocation. */
const MAX_AGE_MS = 10_000

/** `project` owns the entries that plenum.yaml does not declare yet. */
export function revocationCheck(hub: Hub, client: VaultClient, project?: string): RevocationCheck {
  let cached: { readonly at: number; readonly values: Promise<RevokedValues> } | undefined
  const revokedValues = (): Promise<RevokedValues> => {
    const at = performance.now()
    // Most commands write nothing, so they need not load this module.
    if (cached === undefined || at - cached.at > MAX_AGE_MS)
      cached = { at, values: import('./revoked.ts').then((loaded) => new loaded.RevokedValues({ hub, client })) }
    return cached.values
  }
  return {
    async finderFor({ path, marks }) {
      const located = locateInHub(hub, path)
      if (located === undefined) return undefined
      const { kind, id } = located
      const owner =
        projectNamed(hub, owningFolder(located) ?? marks[PROJECT]) ??
        project ??
        entriesWithId(hub, id).find((one) => one.kind === kind)?.project
      const entry = { kind, id, project: owner }
      const revoked = await revokedValues()
      return (await revoked.mayConcern(entry)) ? (data) => revoked.fieldsIn(entry, fieldsOf(entry, data)) : undefined
    },
    refusal(path, [first]) {
      const { kind, id } = locateInHub(hub, path) ?? { kind: 'secret', id: path }
      const what = first === undefined ? 'this version' : `this value for ${first.field}`
      const variable = storedEnvName({ kind, id })
      const subject = variable === undefined ? `${what} of ${kind} ${id}` : `this value of ${variable}`
      const of = visible(shellQuote(first?.of ?? `${kind}:${id}`))
      return new CommandError('value-revoked', visible(`${subject} was revoked`), {
        hint: `use a new value. If the revocation was a false alarm, run ${plenum(`revoke ${of} --accept`)} first`,
      })
    },
  }
}
