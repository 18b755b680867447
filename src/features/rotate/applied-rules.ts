/**
 * The Kubernetes CronJob for rotations has its own copy of plenum.yaml, which can become outdated. This module compares
 * the job's rotation rules with the rules that `plenum apply` last published to Vault.
 */
import type { Problem } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { readCatalog, unlessDenied } from '../../core/apply/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { catalogFolder, type CatalogEntry, vaultNameOf } from '../../hub/index.ts'
import { listSecrets } from '../../vault/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Ruled = Pick<CatalogEntry, 'kind' | 'id' | 'rotate'>

const scheduleHint = (): string =>
  `rerun ${plenum('rotate --due')} with \`--schedule kubernetes\` and apply the generated manifests, or update the plenum-hub volume claim`

/**
 * Returns a problem if the job's rules differ from the applied rules or cannot be compared. Returns undefined if they
 * match.
 * @throws {VaultError}
 */
export async function outdatedRules({ hub, client, mount, signal }: Session): Promise<Problem | undefined> {
  const names = await unlessDenied(() => listSecrets(client, mount, catalogFolder(hub.name), signal))
  if (names === 'hidden')
    return {
      code: 'job-outdated',
      message:
        "cannot check whether this job's rotation rules are up to date: the job's token is not allowed to read the applied rules from Vault",
      hint: `run ${plenum('revoke')} to see whether the job's role is revoked. If it is not, ${scheduleHint()}`,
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
    message: `the rotation rules for ${visible(differing.join(', '))} differ between this job and the last ${plenum('apply')}`,
    hint: `${scheduleHint()}. If the job has the newer rules, run ${plenum('apply')} instead`,
  }
}

/**
 * Serializes each entry's rotation rule for comparison. Omits the rule's command, which may contain a machine-specific
 * path.
 */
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
