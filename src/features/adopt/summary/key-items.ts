/** The steps and notes about the variables that a chart's pods get from Vault. Pure. */
import { envVarsOf } from '../../../hub/env-vars.ts'
import { storedText } from '../env/model/env-entries.ts'
import { inEnvironment, type Item, someOf } from '../model/step.ts'
import type { Planned } from '../plan/plan.ts'

export function* keyItems({ packaging, hub, survey, env }: Planned): Generator<Item> {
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
      ...lacking.map((name) => inEnvironment(`plenum set ${name}`, hub)),
    ]
  const added = env.moves.flatMap(({ name, isListed }) => (isListed ? [] : name))
  const others = [...hub.hub.environments.keys()].filter((name) => name !== hub.environment)
  if (added.length > 0 && others.length > 0)
    yield [
      'notes',
      'value',
      `env_vars now lists ${someOf(added)}, so Airflow gets these only from Vault in ${someOf(others)} too. Give each a value there`,
      ...others.map((environment) => inEnvironment('plenum set NAME', { environment })),
    ]
}
