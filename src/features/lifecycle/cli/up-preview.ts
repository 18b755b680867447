/** The `--dry-run` output of `plenum up`, and of commands that start the embedded server on demand. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { plural } from '../../../base/text/plural.ts'
import { renderPlan } from '../../../core/plan/index.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { storesLogin } from '../../../core/runtime/stored-logins.ts'
import { accessOf, centralReader, roleOf } from '../../../hub/index.ts'
import { hasStore, locateStores } from '../../../core/runtime/store-location.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { PreparationPreview } from '../prepare-hub.ts'
import { findServiceStore } from '../../../core/runtime/service/store.ts'
import { countChanges } from '../../../core/plan/summary.ts'

/**
 * Prints the plan and returns the list of changes for a dry run. `start` is a phrase such as "until the command exits",
 * which completes the sentence "start the server …".
 */
export function showPreparation(
  hub: OpenHub,
  { plan, issued }: PreparationPreview,
  start: string | undefined,
  screen: Screen,
): string[] {
  screen.print(renderPlan(plan, { paint: screen.paint, all: false, now: Date.now() }))
  const { run, environment, target } = hub
  const settings = run.airflowEnv(environment)
  const central = roleOf(accessOf(hub.hub, target), centralReader(hub.hub))
  const hasSettings = central.login !== undefined || storesLogin(hub, central)
  const credentials = dirname(run.credentials(environment, 'airflow').folder)
  return [
    ...(start === undefined ? [] : target.kind === 'service' ? serviceStart(hub, start) : embeddedStart(hub, start)),
    countChanges(plan) > 0 && `apply ${plural(countChanges(plan), 'change')} to environment ${environment}`,
    ...issued.map((role) => `issue a secret ID for role ${role}`),
    hasSettings &&
      `${existsSync(settings) ? 'refresh' : 'write'} ${shown(settings)} and the credential folders in ${shown(credentials)}`,
  ].filter((change) => change !== false)
}

function embeddedStart(hub: OpenHub, how: string): string[] {
  const { run } = hub
  const { kind, named } = locateStores(hub)
  const move = kind === 'unmoved' ? [`move the store from ${shown(run.path)} to ${named}`] : []
  const create = `create the embedded server's store in ${shown(run.vault)} and generate an unseal key`
  return [...move, ...(hasStore(run.home) ? [] : [create]), `start the embedded server ${how}`]
}

function serviceStart(hub: OpenHub, how: string): string[] {
  const create = "create the OpenBao service's store and generate a seal key"
  return [...(findServiceStore(hub) === undefined ? [create] : []), `start the OpenBao service ${how}`]
}
