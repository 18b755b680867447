/** Says that a changed value reaches an environment variable or an option only after a restart. Pure. */
import type { DeclaredEntry, Hub } from '../../hub/index.ts'
import { containersOf, isForAirflow } from '../../hub/env-vars.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { servesContainers } from '../runtime/served.ts'
import { updateHint } from '../kubernetes/hub-pods.ts'
import { keptCopyNotes } from './alert-list.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { WHOLE_URL } from '../../base/text/whole-url.ts'

const carries = (field: string, fields: readonly string[]): boolean =>
  field === WHOLE_URL ? fields.some((one) => one !== 'description') : fields.includes(field)

/** Returns the names under `env_vars` that carry one of the fields. */
export function envVarsOf(declared: DeclaredEntry | undefined, fields: readonly string[]): string[] {
  return declared?.envVars?.flatMap(({ name, field }) => (carries(field, fields) ? name : [])) ?? []
}

/** Returns the names under `airflow.options` that Airflow reads from the entry's `value` field. */
export function optionsOf(hub: Hub, declared: DeclaredEntry | undefined): string[] {
  if (declared?.kind !== 'secret') return []
  return [...hub.airflow.options].flatMap(([option, id]) => (id === declared.id ? option : []))
}

export function restartNotes(
  open: OpenHub,
  declared: DeclaredEntry | undefined,
  fields: readonly string[],
  change: 'added' | 'changed' | 'removed' = 'changed',
): string[] {
  const options = fields.includes('value') ? optionsOf(open.hub, declared) : []
  const changed = declared?.envVars?.filter(({ field }) => carries(field, fields)) ?? []
  const variables = changed.filter(isForAirflow).map(({ name }) => name)
  const isInPods = open.target.airflowLocation?.kubernetes !== undefined
  const hasList = open.target.chartValues !== undefined
  const names = isInPods && !hasList ? options : [...variables, ...options]
  const restart = isInPods ? "restart Airflow's pods" : `restart Airflow, and any ${plenum('run')} or \`exec\``
  const needsPackage = isInPods && variables.length > 0 && change !== 'removed' && !hasList
  const services = [...new Set(changed.flatMap(containersOf))]
  const first = servesContainers(open)
    ? ''
    : ` on their host, once the env file there is current: within 10 minutes if the host has joined, otherwise after \`up\``
  const reader = declared?.envVars?.some(isForAirflow) === true ? 'Airflow' : 'a container'
  const isUnlisted = (field: string): boolean =>
    declared?.kind === 'secret' && declared.envVars?.every((one) => one.field !== field) === true
  const unlisted = fields.filter(isUnlisted)
  return [
    ...(fields.some((field) => field !== 'description') ? keptCopyNotes(open.hub, declared) : []),
    ...(needsPackage ? [`to give the pods ${variables.join(', ')}, ${updateHint(open)}`] : []),
    ...(names.length === 0
      ? []
      : [
          `${change === 'added' ? 'running programs do not have' : 'running programs keep the old'} ${names.join(', ')}: ${restart}`,
        ]),
    ...(changed.some(({ to }) => to?.length === 0)
      ? [`what ${plenum('exec')} started keeps the old value until you start it again`]
      : []),
    ...(services.length === 0 || (isInPods && !servesContainers(open))
      ? []
      : [`running containers keep the old value until you run \`docker compose up -d ${services.join(' ')}\`${first}`]),
    ...(unlisted.length === 0
      ? []
      : [`${reader} does not get ${visible(unlisted.join(', '))} until you list it under env_vars in plenum.yaml`]),
  ]
}
