/**
 * Handles projects that run on Astro, Amazon MWAA or Cloud Composer. Their settings are stored in the managed service,
 * where Plenum cannot read or edit them. Pure.
 *
 * Invariant: such a project counts as adopted only if the user passes `--wired` or `--skip wiring`.
 */
import { type ManagedService, SERVICE_TITLES } from '../../../airflow/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { Facts } from '../../doctor/index.ts'
import type { Deployment } from './deployment.ts'
import { type Item, NotWirable, type Rerun } from './step.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

/** The subset of `Survey` that this module needs. */
interface Surveyed {
  readonly facts: Facts
  readonly early: OpenHub
}

type Environment = Facts['managed']['environments'][number]

/**
 * Returns the managed Airflow environment, or undefined if the project also runs a self-hosted Airflow. The vendor's
 * local runner and a plain airflow.cfg do not count as self-hosted.
 */
function soleEnvironment({ kind, files }: Deployment, { managed }: Facts): Environment | undefined {
  return managed.environments.find(
    ({ service, at }) => service !== 'astro' && (kind === 'elsewhere' || kind === 'cfg' || files.includes(at.file)),
  )
}

/** Managed services cannot reach a Vault on this machine, so commands for such an environment get a placeholder. */
const remoteEnvironment = ({ early }: Surveyed): string =>
  early.target.kind === 'remote' ? early.environment : 'ENVIRONMENT'

const rerunWired = (survey: Surveyed): Rerun => ({ flags: ['--wired'], environment: remoteEnvironment(survey) })

const configCommand = (service: ManagedService, survey: Surveyed): string =>
  commandLine(`airflow config ${service}`, remoteEnvironment(survey))

/**
 * Returns the commands that set up Vault and configure the managed service. The `fill` commands store the entries'
 * values. They come first, because `plenum up` fails if an entry has no value.
 */
function connectCommands(service: ManagedService, survey: Surveyed, ...fill: string[]): string[] {
  return [...fill, commandLine('up', remoteEnvironment(survey)), configCommand(service, survey)]
}

function howToConnect(service: ManagedService, { facts, early }: Surveyed): string {
  const other = facts.managed.settings.find(
    (one) => one.service === service && one.name === 'AIRFLOW__SECRETS__BACKEND' && !one.text.includes('VaultBackend'),
  )
  return [
    ...(other === undefined
      ? []
      : [
          `Plenum's settings replace the secrets backend in ${other.at.file}, so copy that backend's secrets to Vault first, with ${plenum('import backend')} and a local Airflow that has the same backend settings`,
        ]),
    early.target.kind !== 'remote'
      ? "The managed service cannot reach a Vault on this machine. Add an environment with a reachable Vault to plenum.yaml. Run the commands below, replacing ENVIRONMENT with the new environment's name. Then load the generated settings into the service"
      : 'Load the generated settings into the managed service',
    ...(service === 'astro' &&
    facts.settings.some(({ source, name }) => source === 'dockerfile' && /^AIRFLOW_(?:CONN|VAR)_/.test(name))
      ? ['Keep the ENV lines in the Dockerfile until the service uses the new settings']
      : []),
  ].join('. ')
}

/** @throws {NotWirable} if the project's only Airflow runs on a managed service. */
export function requireUnmanaged(deployment: Deployment, survey: Surveyed): void {
  const sole = soleEnvironment(deployment, survey.facts)
  if (sole === undefined) return
  const { service, at } = sole
  throw new NotWirable(
    `Airflow runs on ${SERVICE_TITLES[service]} (${at.file}), and Plenum cannot edit that service's settings. ${howToConnect(service, survey)}`,
    [...connectCommands(service, survey), rerunWired(survey)],
  )
}

/**
 * Rejects `--wired` if the managed service cannot reach the Vault. That flag removes values from their files, and
 * Airflow would then have no way to get them.
 * @throws {CommandError}
 */
export function requireReachableVault(deployment: Deployment, { facts, early }: Surveyed): void {
  const service = soleEnvironment(deployment, facts)?.service
  if (service === undefined || early.target.kind === 'remote') return
  throw usageError(
    `--wired means that Airflow already uses this Vault, but ${SERVICE_TITLES[service]} cannot reach a Vault on this machine`,
    'use -e to select the environment that Airflow uses',
  )
}

/** Adds the remaining steps for each managed service to the adoption's steps. */
export function withManagedSteps(
  items: readonly Item[],
  {
    survey,
    project: { deployment },
    hub,
  }: { readonly survey: Surveyed; readonly project: { readonly deployment: Deployment }; readonly hub: OpenHub },
  { wired = false, skip = [] }: { readonly wired?: boolean | undefined; readonly skip?: readonly string[] | undefined },
): Item[] {
  const sole = soleEnvironment(deployment, survey.facts)
  const { environments } = survey.facts.managed
  const isLocal = survey.early.target.kind !== 'remote'
  // Suggest `plenum promote` to copy the values from the local Vault. Running `plenum adopt` for the new
  // environment would miss any values that were already removed from the files.
  const promotes = isLocal && hub.hub.entries.some(({ external }) => external)
  const fill = promotes ? [`plenum promote --from ${hub.environment} --to ENVIRONMENT`] : []
  const caution = promotes
    ? `. \`plenum promote\` copies your local values. If the managed service needs different values, use ${plenum('add', remoteEnvironment(survey))} instead`
    : ''
  const all = items.map((item) => (sole === undefined ? item : withoutShell(item, sole.service)))
  for (const { service, at } of new Map(environments.toReversed().map((one) => [one.service, one])).values()) {
    const [title, config] = [SERVICE_TITLES[service], configCommand(service, survey)]
    if (items.some((item) => item.includes(config))) continue
    const text = `${title} (${at.file}) does not get its Vault settings from these files. ${howToConnect(service, survey)}${caution}`
    const commands = connectCommands(service, survey, ...fill)
    if (wired && !isLocal)
      all.push([
        'notes',
        'deployment',
        `Plenum cannot check the settings in ${title}. To test them, run a task that reads a connection`,
      ])
    else if (skip.includes('wiring')) all.push(['notes', 'deployment', text, ...commands])
    else all.push(['left', 'deployment', text, ...commands, rerunWired(survey)])
  }
  if (deployment.kind === 'astro' && !environments.some(({ service }) => service === 'astro'))
    all.push([
      'notes',
      'deployment',
      `Only \`astro dev\` reads ${deployment.files.join(', ')}. A Deployment on Astro is unchanged; to connect it, see docs/operate/managed-services.md`,
    ])
  return all
}

/**
 * Rewrites the instructions for exporting Airflow's database, because a managed service has no shell in which to run
 * the export commands.
 */
function withoutShell(item: Item, service: ManagedService): Item {
  const [list, kind, text, ...commands] = item
  if (
    kind !== 'database' ||
    !commands.some((one) => typeof one === 'string' && one.includes('airflow connections export'))
  )
    return item
  const needed = /, and may contain (.*?)\. Export/.exec(text)?.[1]
  return [
    list,
    kind,
    `Plenum cannot read the ${SERVICE_TITLES[service]} database${needed === undefined ? '' : `, which may contain ${needed}`}. Its connections and variables keep working unless Vault has an entry with the same ID${list === 'left' ? '. To continue without the database, run' : ''}`,
    ...commands.filter((one) => typeof one !== 'string' && one.flags.includes('--skip database')),
  ]
}
