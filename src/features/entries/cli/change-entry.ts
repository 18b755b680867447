/**
 * Implements `plenum set`, `add`, `edit`, `restore`, `remove` and `rename`. Each shows the change, asks for
 * confirmation and prints how to undo it.
 *
 * Invariant: in a terminal, the user's input is discarded only if the user presses Ctrl-C or explicitly chooses to
 * discard it. Pressing Enter never discards the input, and neither does a failure. The input is kept in memory and
 * nowhere else.
 */
import { warnOfComposeUses } from '../../../core/entries/outside-vault.ts'
import { containerEnvsOf } from '../../../hub/env-vars.ts'
import { listAlert } from '../add-alert.ts'
import { addEntry } from '../add.ts'
import { draftEntry, type EntryDraft, saveDraft } from '../draft.ts'
import { addEnvVar } from '../env-var.ts'
import { removeEntry } from '../remove.ts'
import { renameEntry } from '../rename.ts'
import { type EntryRestored, restoreEntry } from '../restore.ts'
import type { ChangeOptions, EntryChanged, EntryReview } from '../../../core/entries/review.ts'
import { setField } from '../set.ts'
import { describeFailure } from '../../../base/findings/failure.ts'
import { type OpenHub, openHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { enterSecret } from './secret-form.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { enterConnection } from './connection-form.ts'
import { editText, enterValue } from '../../../terminal/input.ts'
import { actionText, reviewText } from './output.ts'
import { confirmOrFail, withPlace } from '../../../terminal/confirm.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { abridged } from '../../../base/text/plural.ts'
import { askSecret, askText, askYesNo } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type {
  AddAlertFlags,
  AddConnectionFlags,
  AddEnvFlags,
  AddSecretFlags,
  AddVariableFlags,
  ChangeFlags,
  RemoveFlags,
  SetFlags,
  ValueFlags,
} from './options.ts'
import type { Shape } from '../../../hub/hub.ts'
import { envVarsNamed } from '../../../hub/pages.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { inTurnIfNew } from '../file-turn.ts'

/** State that is preserved across retries. */
interface RetryState {
  typed?: Sensitive<string>
  /** Calls `enter` on the first attempt, and returns the saved input (`typed`) on retries. */
  once(enter: () => Promise<Sensitive<string>>): Promise<Sensitive<string>>
  /** Whether the user has been told that someone else saved a newer version. */
  hasLostRace?: boolean
  /** The process environment. If Vault denied a token and the user entered a new one, this contains the new token. */
  processEnv: NodeJS.ProcessEnv
}

export function set(options: SetFlags, screen: Screen, name: string, field: string | undefined): Promise<number> {
  return change(options, screen, (hub, how, memory) => {
    const enter = (question: string, isSecret: boolean) =>
      memory.once(() => enterValue(question, isSecret, screen, how.signal, options.fromFile))
    const value = options.unset === true ? null : enter
    const asked = { ...how, field, project: options.project, value, isJson: options.asJson }
    return inTurnIfNew(hub, name, how, (current) => setField(current, name, asked))
  })
}

export function addConnection(options: AddConnectionFlags, screen: Screen, id: string): Promise<number> {
  return change(options, screen, (hub, how, memory) => {
    const value = (shape?: Shape) => memory.once(() => enterConnection(options, screen, how.signal, shape))
    return addEntry(hub, { kind: 'connection', id, project: options.project, value }, how)
  })
}

export function addVariable(options: AddVariableFlags, screen: Screen, id: string): Promise<number> {
  return change(options, screen, (hub, how, memory) => {
    const value = () =>
      memory.once(() => enterValue(`value of variable ${id}`, true, screen, how.signal, options.fromFile))
    return addEntry(hub, { kind: 'variable', id, project: options.project, value }, how)
  })
}

export function addEnv(options: AddEnvFlags, screen: Screen, name: string): Promise<number> {
  const { project, to, asFile, fromFile, setting } = options
  return change(options, screen, (hub, how, memory) => {
    const value = (question: string) => memory.once(() => enterValue(question, true, screen, how.signal, fromFile))
    const asked = { name, project, to, alias: options.name, setting, as: asFile ? 'file' : undefined, value } as const
    return inTurnIfNew(hub, name, how, (current) => addEnvVar(current, asked, how))
  })
}

export async function addAlert(options: AddAlertFlags, screen: Screen, id: string): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const isDryRun = options.dryRun
  const steps = await interruptible((signal) => listAlert(hub, id, { observer: screen, signal, isDryRun }))
  if (isDryRun === true) return concludeDryRun(screen, [`list ${id} under airflow.alerts`], { id })
  screen.document({ id, steps })
  screen.say([`listed ${id} under airflow.alerts`, ...steps].join('\n'))
  return 0
}

export function addSecret(options: AddSecretFlags, screen: Screen, id: string): Promise<number> {
  return change(options, screen, (hub, how, memory) => {
    const value = (shape?: Shape) => memory.once(() => enterSecret(options, screen, how.signal, shape))
    return addEntry(hub, { kind: 'secret', id, project: options.project, value }, how)
  })
}

export function edit(options: ValueFlags, screen: Screen, name: string): Promise<number> {
  let draft: EntryDraft | undefined
  return change(options, screen, async (hub, how, memory) => {
    draft ??= await draftEntry(hub, name, how)
    const { text } = draft
    const edited = await memory.once(async () => editText(sensitive(text), screen.io))
    return saveDraft(hub, memory.hasLostRace === true ? { ...draft, version: undefined } : draft, edited, how)
  })
}

export function restore(options: ChangeFlags, screen: Screen, name: string, version: number): Promise<number> {
  return change(options, screen, (hub, how) => restoreEntry(hub, name, version, how))
}

export function remove(options: RemoveFlags, screen: Screen, name: string): Promise<number> {
  return change(options, screen, (hub, how) => removeEntry(hub, name, { ...how, toDatabase: options.toDatabase }))
}

export function rename(options: ChangeFlags, screen: Screen, name: string, newName: string): Promise<number> {
  return change(options, screen, (hub, how) => renameEntry(hub, name, newName, how))
}

function change(
  options: ValueFlags,
  screen: Screen,
  work: (hub: OpenHub, how: ChangeOptions, memory: RetryState) => Promise<EntryChanged>,
): Promise<number> {
  const { yes = false, dryRun = false, allowInvalid = false } = options
  const memory: RetryState = {
    processEnv: options.processEnv,
    async once(enter) {
      // With --json or a redirected stderr, Plenum can prompt for a value but not for confirmation. Check for --yes
      // now, so that the command does not fail after the user has typed the value.
      if (screen.io.stdin.isTTY === true && !screen.interactive && !dryRun)
        await confirmOrFail('save a value', options, screen)
      return (memory.typed ??= await enter())
    },
  }
  const approve = async (review: EntryReview): Promise<boolean> => {
    screen.print(reviewText(review, screen.paint))
    if (dryRun) return false
    const hasTyped = screen.interactive && memory.typed !== undefined
    return hasTyped && !yes ? confirmTyped(review, screen) : confirmOrFail(actionText(review), options, screen)
  }
  let project: Promise<string> | undefined
  const askForProject = (names: readonly string[]): Promise<string> =>
    (project ??= askText(`Project (${abridged(names, 12)})`, screen.io, (one) =>
      names.includes(one) ? undefined : 'No such project',
    ))
  const chooseProject = screen.interactive && !yes ? askForProject : undefined
  return interruptible(async (signal) => {
    for (;;) {
      try {
        const hub = openHub({ ...options, processEnv: memory.processEnv }, screen, 'unchecked')
        const changed = await work(
          hub,
          { observer: screen, signal, approve, chooseProject, isDryRun: dryRun, allowInvalid },
          memory,
        )
        const status = report(changed, options, screen)
        if (changed.status === 'saved' && changed.envVar !== undefined)
          await followInCompose(hub, changed.envVar, screen)
        return status
      } catch (error) {
        const failure = describeFailure(error)
        const code = failure.problems[0]?.code ?? 'internal'
        if (!screen.interactive || memory.typed === undefined || ['interrupted', 'internal'].includes(code)) throw error
        screen.failure(failure)
        if (!(await prepareRetry(code, memory, memory.typed, screen))) return failure.status
      }
    }
  })
}

async function followInCompose(before: OpenHub, name: string, screen: Screen): Promise<void> {
  const open = reopenHub(before, 'unchecked')
  const { warnOfBuiltValues, warnOfUnwiredServices, wireServices } = await import('../../adopt/index.ts')
  warnOfBuiltValues(open, name, screen)
  if (envVarsNamed(open.hub, name).some(({ entry }) => entry.external)) warnOfComposeUses(open, [name], screen)
  // A compose service needs an `env_file` line from its first variable to its last.
  const added = containerEnvsOf(open.hub).length - containerEnvsOf(before.hub).length
  if (added === 0) return
  for (const file of added > 0 ? await wireServices(open) : []) screen.say(`added the service's env_file to ${file}`)
  warnOfUnwiredServices(open, screen)
}

/**
 * Asks whether to save the value that the user typed. The default answer is yes, unless the change both overwrites a
 * value and has warnings.
 */
async function confirmTyped(review: EntryReview, screen: Screen): Promise<boolean> {
  const { io } = screen
  const question = withPlace(`${actionText(review).replace(/^./, (letter) => letter.toUpperCase())}?`, screen)
  if (review.action === 'add' || review.notes.length === 0) return askYesNo(question, true, io)
  while (!(await askYesNo(question, false, io))) if (await askYesNo('Discard what you typed?', false, io)) return false
  return true
}

async function prepareRetry(
  code: string,
  memory: RetryState,
  typed: Sensitive<string>,
  screen: Screen,
): Promise<boolean> {
  const { io } = screen
  const isInputError =
    code.startsWith('hub-') || ['entry-value', 'entry-decided-elsewhere', 'entry-not-editable'].includes(code)
  if (
    !(await askYesNo(
      isInputError ? 'Open your editor to correct what you typed?' : 'Try again with what you typed?',
      true,
      io,
    ))
  )
    return false
  try {
    if (isInputError) memory.typed = editText(typed, io)
  } catch (error) {
    screen.failure(describeFailure(error))
    return prepareRetry('entry-editor', memory, typed, screen)
  }
  if (code === 'entry-race') memory.hasLostRace = true
  // If Vault denied the token in VAULT_TOKEN, prompt for a new one: the user cannot change the variable while Plenum is
  // running. A token file needs no prompt, because it is read again on retry.
  if (code.endsWith('-denied') && io.env['VAULT_TOKEN'] !== undefined) {
    const token = (await askSecret('New Vault token (leave empty to keep the current one)', io)).reveal()
    if (token !== '') memory.processEnv = { ...io.env, VAULT_TOKEN: token }
  }
  return true
}

function report(changed: EntryRestored, { dryRun = false }: ChangeFlags, screen: Screen): number {
  const { status, action, version, unfinished } = changed
  const undo = changed.undo === null ? null : `\`${changed.undo}\``
  screen.document(changed)
  if (status !== 'saved') {
    screen.say(status === 'unchanged' ? 'nothing to change: the entry is already up to date' : 'nothing was changed')
    return status === 'unchanged' || dryRun ? 0 : 1
  }
  const isRenamed = action === 'rename' && changed.envVar !== undefined
  const done = action === 'remove' ? 'removed' : isRenamed ? 'renamed' : `saved as version ${version}`
  screen.say(`${done}${undo === null ? '' : `; to undo, run ${undo}`}`)
  for (const text of changed.afterwards ?? []) screen.say(text)
  if (action === 'add' && changed.kind === 'connection')
    screen.say(`Next: run ${plenum(`test ${shellQuote(changed.id)}`)} to test the connection`)
  for (const text of unfinished)
    screen.fail(
      `the change was saved, but a follow-up step failed: ${text}`,
      `run ${plenum('apply')} to complete the remaining steps`,
      'entry-unfinished',
    )
  const isStale = changed.login !== undefined && reportLogin(changed.login, screen)
  return unfinished.length === 0 && !isStale ? 0 : 1
}

/** Prints the result of testing the restored credential. Returns true if the target system rejected it. */
function reportLogin({ status, cause, reason, hint }: NonNullable<EntryRestored['login']>, screen: Screen): boolean {
  if (status === 'works') screen.say('the target system accepts the restored value')
  else if (status === 'stale')
    screen.fail(`the restored value no longer works: ${reason}`, hint ?? undefined, 'rotation-stale')
  else if (status === 'expiring') screen.warn(`the restored value works, but ${reason}`, hint ?? undefined)
  else if (cause !== 'no-provider')
    screen.warn(`the restored value was not tested against the target system: ${reason}`, hint ?? undefined)
  return status === 'stale'
}
