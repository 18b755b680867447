/**
 * `plenum init`: creates a hub and prints the next steps. Asks for confirmation first if a new hub may be a mistake.
 */
import { existsSync, lstatSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { requireUnix } from '../../../base/system/platform.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { table } from '../../../base/text/table.ts'
import { type FoundHub, HUB_FILE, shown } from '../../../core/runtime/open-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { confirmed } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type AttachOptions, attachStore } from '../attach-store.ts'
import { createHub, draftHub, type HubDraft, type InitOptions } from '../create.ts'
import { addService, requireServiceFits, type ServiceOptions } from './service.ts'
import type { FoundVersion } from '../template.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { mayShareStore } from '../../../terminal/share-store.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

type Options = GlobalOptions & InitOptions & Pick<AttachOptions, 'newStore'> & ServiceOptions

const NEXT_STEPS = [
  ['plenum set API_KEY', 'store an environment variable in Vault'],
  ['plenum add connection mydb', 'store a connection in Vault'],
  ['plenum test mydb', 'test the connection'],
  ['plenum run -- airflow standalone', 'start Airflow with this hub'],
]

const adoptHint = (): string =>
  `${plenum('adopt')} moves the connections and variables of an existing project into Vault`

export async function init(options: Options, screen: Screen): Promise<number> {
  const given = resolve(options.hub ?? '.')
  const folder = basename(given) === HUB_FILE ? dirname(given) : given
  const file = join(folder, HUB_FILE)
  if (existsSync(`${folder}/`) && lstatSync(file, { throwIfNoEntry: false }) !== undefined)
    return initExisting({ folder, file }, options, screen)
  const draft = await interruptible((signal) => draftHub({ folder, file }, { ...options, signal }))
  if (!(await isWanted(draft, options, screen))) {
    screen.say('nothing was created')
    return 1
  }
  const hasService = draft.store === undefined
  if (hasService && options.dryRun !== true) requireUnix('the Vault service')
  if (hasService) await requireServiceFits(draft, options)
  const { files, earlierStore } = createHub(draft, options)
  const { name, project, versions, existing, outerHub } = draft
  if (options.dryRun === true) {
    const changes = files.map((one) =>
      one === file
        ? `write ${shown(file)} for hub ${name} with project ${project}, Airflow ${versions.airflow.version} and provider ${versions.provider.version}`
        : `add .plenum to ${shown(one)}`,
    )
    if (hasService) changes.push('add the Vault service, and connect Airflow to it')
    return concludeDryRun(screen, changes, { file, hub: name, project, ...versions, files })
  }
  screen.say(`created hub ${name} with project ${project}: ${files.map((one) => shown(one)).join(', ')}`)
  const rows = [versionRow('Airflow', versions.airflow), versionRow('HashiCorp provider', versions.provider)]
  screen.say(indented(rows))
  if (outerHub !== undefined) screen.say(`commands in this folder now use the new hub, not ${shown(outerHub)}`)
  if (earlierStore !== undefined)
    screen.say(
      `this folder had a hub before, and that hub's secrets still exist: to use them, set \`store: ${earlierStore}\` in plenum.yaml`,
    )
  const start = hasService ? await addService(draft, options, screen) : undefined
  const steps = start === undefined ? NEXT_STEPS : [...NEXT_STEPS.slice(0, 1), ...start.map((line) => [line])]
  if (existing !== 'none') screen.say(adoptHint())
  const enter = folder === process.cwd() ? [] : [[`cd ${shown(folder)}`]]
  screen.say(`\nnext steps:\n${indented([...enter, ...steps])}`)
  screen.document({ created: true, file, hub: name, project, store: draft.store, ...versions, files })
  return 0
}

async function initExisting(found: FoundHub, options: Options, screen: Screen): Promise<number> {
  const attached = await attachStore(found, {
    ...options,
    observer: screen,
    approve: (problem) => mayShareStore(problem, commandLine('init'), options, screen),
  })
  const store = 'store' in attached ? attached.store : ''
  if (options.dryRun === true) {
    const changes = {
      unchanged: [],
      declined: [],
      reset: [`replace the missing store of environment ${options.environment} with an empty one`],
      shared: [`let commands in this folder read and change the secrets stored in ${store}`],
    }
    return concludeDryRun(screen, changes[attached.outcome], { file: found.file })
  }
  const messages = {
    unchanged: `${shown(found.file)} already exists; nothing was changed`,
    declined: 'nothing was changed',
    reset: `environment ${options.environment} will start with an empty store`,
    shared: `this folder now uses the store in ${store}; run ${plenum('up')} to write Airflow's settings`,
  }
  screen.say(messages[attached.outcome])
  screen.document({ created: false, file: found.file, ...attached })
  return attached.outcome === 'declined' ? 1 : 0
}

/**
 * Returns whether to create the hub. Asks for confirmation if the folder is inside another hub or an existing Airflow
 * project.
 * @throws {CommandError} if confirmation is needed and there is no terminal
 */
async function isWanted(
  { outerHub, existing, store }: HubDraft,
  { yes, dryRun }: Options,
  screen: Screen,
): Promise<boolean> {
  if (yes === true || (outerHub === undefined && existing !== 'configured')) return true
  const [problem, advice] =
    outerHub === undefined
      ? ['this folder already has an Airflow project', adoptHint()]
      : [
          `this folder is inside the hub defined by ${shown(outerHub)}`,
          'commands that you run here already use that hub',
        ]
  if (dryRun === true) {
    screen.warn(problem, advice)
    return true
  }
  if (!screen.interactive)
    throw new CommandError('apply-unconfirmed', problem, {
      hint: `${advice}\nto create an empty hub here anyway, pass --yes`,
      status: 2,
    })
  screen.sayAlways(`${problem}\n${advice}`)
  const service = store === undefined ? ', and add Vault to the compose file' : ''
  return confirmed(`Create an empty hub here anyway${service}?`, screen.io)
}

function versionRow(name: string, { version, source }: FoundVersion): string[] {
  return [name, version, source === undefined ? `assumed; if yours differs, edit ${HUB_FILE}` : `from ${source}`]
}

function indented(rows: readonly string[][]): string {
  return table(rows)
    .map((line) => `  ${line}`)
    .join('\n')
}
