/** The steps and notes about the variables that a chart's pods get from Vault. Pure. */
import { envVarsOf } from '../../../hub/env-vars.ts'
import { storedText } from '../env/model/env-entries.ts'
import { type Item, someOf } from '../model/step.ts'
import type { Planned } from '../plan/plan.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export function* keyItems(planned: Planned): Generator<Item> {
  const { packaging, hub, survey, env, opened } = planned
  yield* secretVariableItems(planned)
  if (packaging.file === undefined) return
  const lacking = envVarsOf(hub.hub, { kind: 'airflow' }).flatMap(({ name, entry, field }) =>
    entry.kind === 'secret' &&
    entry.external &&
    !env.moves.some((one) => one.name === name) &&
    storedText(survey.stores.vault, { ...entry, field }) === undefined
      ? name
      : [],
  )
  if (lacking.length > 0)
    yield [
      'left',
      'value',
      `Pods get ${someOf(lacking)} only from this Vault, which has no value. Set each before you upgrade the release`,
      ...lacking.map((name) => commandLine(`set ${name}`, hub.environment)),
    ]
  const known = new Set(survey.early.hub.entries.map(caselessKey))
  const added = [
    ...env.moves.flatMap(({ name, isListed }) => (isListed ? [] : name)),
    ...opened.selection.entries.flatMap((one) => (one.kind === 'secret' || known.has(caselessKey(one)) ? [] : one.id)),
  ]
  const others = [...hub.hub.environments.keys()].filter((name) => name !== hub.environment)
  if (added.length > 0 && others.length > 0)
    yield [
      'notes',
      'value',
      `plenum.yaml now lists ${someOf(added)}, so Airflow needs these from Vault in ${someOf(others)} too. Give each a value there`,
      ...others.map((environment) => commandLine('set NAME', environment)),
    ]
}

/** `kubectl apply` keeps a copy of every value here. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

/** Adopt copies from the cluster's Secrets, but does not edit them. */
function* secretVariableItems({ survey: { live, release, code }, project, env, opened }: Planned): Generator<Item> {
  const imported = new Set(
    opened.selection.entries.flatMap(({ origins }) => origins.map(({ place }) => 'name' in place && place.name)),
  )
  for (const [secret, all] of groupBy(live?.fromSecrets ?? [], (one) => one.secret)) {
    const leaving = all.filter(({ name }) => env.leaving?.includes(name))
    const copied = all.flatMap(({ name }) =>
      imported.has(name) || env.moves.some((one) => one.name === name) ? name : [],
    )
    const held = env.held.filter((one) => all.some(({ name }) => name === one.name))
    // After a rollback, pods need each key that they name.
    const data = Object.fromEntries(leaving.map(({ key, isNamed }) => [key, isNamed ? '' : null]))
    const patch = JSON.stringify({ data, metadata: { annotations: { [LAST_APPLIED]: null } } })
    const naming = code.flatMap(({ path, text }) =>
      text.includes(secret) && !project.deployment.files.includes(path) ? path : [],
    )
    const see = naming.length === 0 ? '' : ` (see ${someOf(naming)})`
    if (leaving.length > 0)
      yield [
        'notes',
        'value',
        `After the upgrade, erase the old values in the Secret ${secret}, and in whatever creates it${see}. Keep the empty keys, which a rollback needs`,
        `kubectl -n ${release?.namespace} patch secret ${secret} -p ${shellQuote(patch)}`,
      ]
    else if (copied.length > 0)
      yield ['notes', 'value', `Airflow gets ${someOf(copied)} from Vault instead of the Secret ${secret}`]
    for (const [why, some] of groupBy(held, (one) => one.why))
      yield ['notes', 'value', `The Secret ${secret} must keep ${someOf(some.map(({ name }) => name))}: ${why}`]
  }
}
