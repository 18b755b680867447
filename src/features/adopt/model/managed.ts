/**
 * What adopt does with a project that runs on Astro, Amazon MWAA or Cloud Composer. Their settings are stored in the
 * service, where Plenum can neither edit nor read them. Pure.
 *
 * Invariant: such a project counts as adopted only on the user's word, with `--wired` or `--skip wiring`.
 */
import { type ManagedService, SERVICE_TITLES } from '../../../airflow/index.ts'
import { wrongCall } from '../../../base/findings/failure.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { Facts } from '../../doctor/index.ts'
import type { Deployment } from './deployment.ts'
import { AGAIN, inEnvironment, type Item, NotWirable } from './step.ts'

/** The part of the survey that is needed here. */
interface Surveyed {
  readonly facts: Facts
  readonly early: OpenHub
}

type Environment = Facts['managed']['environments'][number]

const WIRED = `${AGAIN} --wired`

/** The service, unless the deployment is another Airflow: the vendor's local copy and an airflow.cfg only imitate it. */
function soleEnvironment({ kind, files }: Deployment, { managed }: Facts): Environment | undefined {
  return managed.environments.find(
    ({ service, at }) => service !== 'astro' && (kind === 'elsewhere' || kind === 'cfg' || files.includes(at.file)),
  )
}

/** The embedded server will not do, so the user has to name another environment then. */
function inRemoteEnvironment(command: string, { early }: Surveyed): string {
  return early.target.kind === 'embedded' ? `${command} -e ENVIRONMENT` : inEnvironment(command, early)
}

const configCommand = (service: ManagedService, survey: Surveyed): string =>
  inRemoteEnvironment(`plenum airflow config ${service}`, survey)

/** Sets up the service's Vault, and gives the service its settings. `fill` comes first, because `up` fails while an entry has no value. */
function connectCommands(service: ManagedService, survey: Surveyed, ...fill: string[]): string[] {
  return [...fill, inRemoteEnvironment('plenum up', survey), configCommand(service, survey)]
}

function howToConnect(service: ManagedService, { facts, early }: Surveyed): string {
  const other = facts.managed.settings.find(
    (one) => one.service === service && one.name === 'AIRFLOW__SECRETS__BACKEND' && !one.text.includes('VaultBackend'),
  )
  return [
    ...(other === undefined
      ? []
      : [`Plenum's settings replace the secrets backend in ${other.at.file}, so copy its secrets to Vault first`]),
    early.target.kind === 'embedded'
      ? 'It cannot reach the embedded server, so ENVIRONMENT is an environment of plenum.yaml with another Vault. Set that up, and load the settings into the service'
      : 'Load the settings into the service',
    ...(service === 'astro' &&
    facts.settings.some(({ source, name }) => source === 'dockerfile' && /^AIRFLOW_(?:CONN|VAR)_/.test(name))
      ? ['Until then it needs the ENV lines of the Dockerfile']
      : []),
  ].join('. ')
}

/** @throws {NotWirable} if the project has no Airflow but that of a service. */
export function requireUnmanaged(deployment: Deployment, survey: Surveyed): void {
  const sole = soleEnvironment(deployment, survey.facts)
  if (sole === undefined) return
  const { service, at } = sole
  throw new NotWirable(
    `it runs on ${SERVICE_TITLES[service]} (${at.file}), whose settings Plenum cannot edit. ${howToConnect(service, survey)}`,
    [...connectCommands(service, survey), inRemoteEnvironment(WIRED, survey)],
  )
}

/** With `--wired`, values leave their files, so that claim must be possible. @throws {CommandError} */
export function requireReachableVault(deployment: Deployment, { facts, early }: Surveyed): void {
  const service = soleEnvironment(deployment, facts)?.service
  if (service === undefined || early.target.kind !== 'embedded') return
  throw wrongCall(
    `--wired says that Airflow reads this Vault, but ${SERVICE_TITLES[service]} cannot reach the embedded server`,
    'choose the environment that it reads: -e',
  )
}

/** Adds what is left to do for each service to the steps of an adoption. */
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
  const isEmbedded = survey.early.target.kind === 'embedded'
  // These values may have left their files, so a later adoption would not find them.
  const promotes = isEmbedded && hub.hub.entries.some(({ external }) => external)
  const fill = promotes ? [`plenum promote --from ${hub.environment} --to ENVIRONMENT`] : []
  const caution = promotes
    ? '. Promote copies the local values: if the service needs others, use `plenum add` instead'
    : ''
  const all = items.map((item) => (sole === undefined ? item : withoutShell(item, sole.service)))
  for (const { service, at } of new Map(environments.toReversed().map((one) => [one.service, one])).values()) {
    const [title, config] = [SERVICE_TITLES[service], configCommand(service, survey)]
    if (items.some((item) => item.includes(config))) continue
    const text = `${title} (${at.file}) does not get Vault's settings from these files. ${howToConnect(service, survey)}${caution}`
    const commands = connectCommands(service, survey, ...fill)
    if (wired && !isEmbedded)
      all.push([
        'notes',
        'deployment',
        `Plenum cannot see the settings of ${title}. Run a task there that reads a connection`,
      ])
    else if (skip.includes('wiring')) all.push(['notes', 'deployment', text, ...commands])
    else all.push(['left', 'deployment', text, ...commands, inRemoteEnvironment(WIRED, survey)])
  }
  if (deployment.kind === 'astro' && !environments.some(({ service }) => service === 'astro'))
    all.push([
      'notes',
      'deployment',
      `Only \`astro dev\` reads ${deployment.files.join(', ')}. A Deployment on Astro needs settings of its own. ${howToConnect('astro', survey)}${caution}`,
      ...connectCommands('astro', survey, ...fill),
    ])
  return all
}

/** A service has no shell in which the usual commands could export its database. */
function withoutShell(item: Item, service: ManagedService): Item {
  const [list, kind, text, ...commands] = item
  if (kind !== 'database' || !commands.some((one) => one.includes('airflow connections export'))) return item
  const needed = /, and may have (.*?)\. Export/.exec(text)?.[1]
  return [
    list,
    kind,
    `Plenum cannot read the database of ${SERVICE_TITLES[service]}${needed === undefined ? '' : `, which may have ${needed}`}. Its connections and variables keep working, unless Vault has the same ID${list === 'left' ? '. To go on without it' : ''}`,
    ...commands.filter((one) => one.includes('--skip database')),
  ]
}
