/** `plenum init`: asks where a new hub may be a mistake, creates it, and prints the next steps. */
import { lstatSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { table } from '../../../base/text/table.ts'
import { HUB_FILE, shown } from '../../../core/runtime/open-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { confirmed } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { createHub, draftHub, type HubDraft, type InitOptions } from '../create.ts'
import type { FoundVersion } from '../versions.ts'

type Options = GlobalOptions & InitOptions & { readonly yes?: boolean | undefined }

const NEXT_STEPS = [
  ['plenum add connection mydb', 'store a connection in Vault'],
  ['plenum test mydb', 'check that it connects'],
  ['plenum run -- airflow standalone', 'start Airflow with it'],
]

const ADOPT = '`plenum adopt` moves the connections and variables of an existing project into Vault'

export async function init(options: Options, screen: Screen): Promise<number> {
  const given = resolve(options.hub ?? '.')
  const folder = basename(given) === HUB_FILE ? dirname(given) : given
  const file = join(folder, HUB_FILE)
  if (lstatSync(folder, { throwIfNoEntry: false })?.isFile() !== true && lstatSync(file, { throwIfNoEntry: false })) {
    screen.say(`${shown(file)} already exists; nothing was changed`)
    screen.document({ created: false, file })
    return 0
  }
  const draft = await interruptible((signal) => draftHub({ folder, file }, { ...options, signal }))
  if (!(await isWanted(draft, options, screen))) {
    screen.say('nothing was created')
    return 1
  }
  const files = createHub(draft, options)
  const { name, project, versions, existing, outerHub } = draft
  screen.say(`created hub ${name} with project ${project}: ${files.map((one) => shown(one)).join(', ')}`)
  const rows = [versionRow('Airflow', versions.airflow), versionRow('HashiCorp provider', versions.provider)]
  screen.say(indented(rows))
  if (outerHub !== undefined) screen.say(`commands in this folder now use the new hub, not ${shown(outerHub)}`)
  if (existing !== 'none') screen.say(ADOPT)
  const enter = folder === process.cwd() ? [] : [[`cd ${shown(folder)}`]]
  screen.say(`\nnext steps:\n${indented([...enter, ...NEXT_STEPS])}`)
  screen.document({ created: true, file, hub: name, project, ...versions, files })
  return 0
}

/** @throws {CommandError} if a confirmation is needed and there is no terminal */
async function isWanted({ outerHub, existing }: HubDraft, { yes }: Options, screen: Screen): Promise<boolean> {
  if (yes === true || (outerHub === undefined && existing !== 'configured')) return true
  const [problem, advice] =
    outerHub === undefined
      ? ['this folder already has an Airflow project', ADOPT]
      : [`this folder is inside the hub of ${shown(outerHub)}`, 'commands that you run here already use that hub']
  if (!screen.interactive)
    throw new CommandError('apply-unconfirmed', problem, {
      hint: `${advice}\nto create an empty hub here anyway, pass --yes`,
      status: 2,
    })
  screen.insist(`${problem}\n${advice}`)
  return confirmed('Create an empty hub here anyway?', screen.io)
}

function versionRow(name: string, { version, source }: FoundVersion): string[] {
  return [name, version, source === undefined ? `assumed; if yours differs, edit ${HUB_FILE}` : `from ${source}`]
}

function indented(rows: readonly string[][]): string {
  return table(rows)
    .map((line) => `  ${line}`)
    .join('\n')
}
