/** A CronJob has its own copy of plenum.yaml. This compares its rotation rules with the catalogs that an apply wrote. */
import type { Problem } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { readCatalog, unlessDenied } from '../../core/apply/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { catalogFolder, type CatalogEntry, vaultNameOf } from '../../hub/index.ts'
import { listSecrets } from '../../vault/index.ts'

type Ruled = Pick<CatalogEntry, 'kind' | 'id' | 'rotate'>

const SCHEDULE =
  'run `plenum rotate --due` with `--schedule kubernetes` again and apply its manifests, or update the claim plenum-hub'

/** Undefined if the rules are the same. @throws {VaultError} */
export async function outdatedRules({ hub, client, mount, signal }: Session): Promise<Problem | undefined> {
  const names = await unlessDenied(() => listSecrets(client, mount, catalogFolder(hub.name), signal))
  if (names === 'hidden')
    return {
      code: 'job-outdated',
      message: "cannot tell whether this job's rotation rules are current: its token may not read the hub's catalogs",
      hint: `\`plenum revoke\` shows whether its role is revoked; if not, ${SCHEDULE}`,
    }
  const differing: string[] = []
  for (const name of names.filter((one) => !one.endsWith('/'))) {
    const applied = await readCatalog(client, hub, name, signal)
    const own = hub.entries.filter(({ project }) => vaultNameOf(hub, project) === name)
    if (applied !== undefined) differing.push(...differences(rulesOf(own), rulesOf(applied)))
  }
  if (differing.length === 0) return undefined
  return {
    code: 'job-outdated',
    message: `this job's rotation rules differ from the applied ones for ${visible(differing.join(', '))}`,
    hint: `${SCHEDULE}; if the job's rules are the newer ones, run \`plenum apply\``,
  }
}

/** Leaves a rule's command out, which may have a path of the machine that applied it. */
function rulesOf(entries: readonly Ruled[]): Map<string, string> {
  return new Map(
    entries.flatMap(({ kind, id, rotate: rule }) =>
      rule
        ? [[`${kind} ${id}`, JSON.stringify([rule.by, rule.everyMs, rule.graceMs, rule.field, rule.admin, rule.users])]]
        : [],
    ),
  )
}

function differences(some: ReadonlyMap<string, string>, others: ReadonlyMap<string, string>): string[] {
  return [...new Set([...some.keys(), ...others.keys()])].filter((key) => some.get(key) !== others.get(key))
}
