/** Finds the operations that stopped halfway: restores, revocations, rotations, renames, copies and moves. */
import { visible } from '../../base/sensitive/index.ts'
import {
  interruptedHistory,
  isMarkedFor,
  isMarkedForOther,
  isRenameTarget,
  RENAMING_TO,
} from '../../hub/formats/marks.ts'
import type { SectionName } from '../../hub/formats/status-format.ts'
import { hasUnfinishedRestore, unfinishedRestore } from '../backups/unfinished-restore.ts'
import { pendingProblem, readPending } from '../credentials/pending-revocations.ts'
import { type Entry, isLive, titleOf, versionOf } from '../entries/entry.ts'
import { nameOf, type Session } from '../entries/find.ts'
import { renamed, unfinishedRename } from '../entries/unfinished-rename.ts'
import { readWriters } from '../lease/lease.ts'
import { isHolderActive, Journal } from '../rotation/journal.ts'
import { isUnfinished } from '../store/copies.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type EntryStates, isInScope } from './entry-states.ts'
import { accessDeniedGap } from './metrics.ts'
import { denied, type Finding, notChecked, type Outcome, problem } from './outcome.ts'
import { concerns } from './revocations.ts'
import { isReplacing, resumeHint } from './rotations.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function checkUnfinished(context: CheckContext): Promise<Outcome> {
  const [restores, revocations, rotations, ofEntries] = await Promise.all(
    [findRestore, findRevocations, findRotations, findInEntries].map((find) => find(context).catch(ifDenied)),
  )
  const hasHidden = ofEntries !== undefined && (await context.states()).hidden.length > 0
  return {
    findings: [
      ...shownIn('backup', restores ?? hidden('restores')),
      ...(revocations ?? hidden('revocations')),
      ...shownIn('rotations', rotations ?? hidden('rotations')),
      ...shownIn('entries', [...(ofEntries ?? hidden('renames')), ...(hasHidden ? hidden('renames') : [])]),
    ],
    gaps: revocations === undefined ? [accessDeniedGap('pending revocations')] : [],
  }
}

const hidden = (what: string): Finding[] => [denied(`unfinished ${what}`)]
const shownIn = (section: SectionName, found: readonly Finding[]): Finding[] =>
  found.map((one) => ({ ...one, section }))

async function findRestore(context: CheckContext): Promise<Finding[]> {
  if (!hasUnfinishedRestore(context.session) && (await context.backup()).restoreUnfinished !== true) return []
  const { code, message, hint } = unfinishedRestore()
  return unlessRunning(context, /\brestore\b/, [problem(message, `${hint}, on the machine that started it`, { code })])
}

async function findRevocations(context: CheckContext): Promise<Finding[]> {
  const pending = (await readPending(context.session)).filter(({ of }) => concerns(context.project, of))
  const found = pending.map((one) => {
    const { code, message, hint } = pendingProblem(one)
    return problem(message, hint, { code, subject: one.of })
  })
  return unlessRunning(context, /\brevoke\b/, found)
}

async function findRotations(context: CheckContext): Promise<Finding[]> {
  const found: Finding[] = []
  for (const rotation of await context.rotations()) {
    if (!rotation.isStopped || !isInScope(context, rotation)) continue
    const name = nameOf(context.session, rotation)
    const about = { code: 'rotation-unfinished', subject: `${rotation.kind}:${rotation.id}` }
    const holder = (await Journal.peek(context.session, rotation))?.holder
    const text = isReplacing(rotation)
      ? `the rotation of ${name} stopped halfway`
      : `the old value of ${name} may still work`
    found.push(
      holder && isHolderActive(holder)
        ? notChecked(`the rotation of ${name}, which is running on ${visible(holder.host)}`, LATER, about)
        : problem(text, resumeHint(name, rotation), about),
    )
  }
  return found
}

async function findInEntries(context: CheckContext): Promise<Finding[]> {
  const states = await context.states()
  const found = [...states.live, ...states.missing].flatMap((entry) => {
    const { kind, id, project } = entry
    const one = unfinishedIn(context.session, entry, states)
    return one ? problem(one.message, one.hint, { code: 'entry-unfinished', subject: `${kind}:${id}`, project }) : []
  })
  return unlessRunning(context, /./, found)
}

function unfinishedIn(
  session: Session,
  entry: Entry,
  { stored, missing }: EntryStates,
): { readonly message: string; readonly hint?: string | undefined } | undefined {
  const marks = isLive(entry.stored) ? (entry.stored?.customMetadata ?? {}) : {}
  if (isMarkedForOther(marks, session.hub.name)) return undefined
  const interrupted = interruptedHistory(marks, versionOf(entry))
  if (interrupted !== undefined) return { message: `${titleOf(entry)}: ${interrupted}`, hint: 'run that command again' }
  const newId = marks[RENAMING_TO]
  if (newId !== undefined && isMarkedFor(marks, session.hub.name)) {
    const { path } = renamed(entry, newId)
    const target = stored.get(path)
    const isCopied = isLive(target) && isRenameTarget(target?.customMetadata ?? {}, entry.id)
    if (isCopied || (entry.declared === undefined && missing.some((one) => one.path === path)))
      return unfinishedRename(session, entry, newId)
  }
  return [entry.path, ...(entry.copies ?? [])].some((path) => isUnfinished(stored.get(path)?.customMetadata ?? {}))
    ? { message: `the move or copy of ${titleOf(entry)} is unfinished`, hint: `run ${plenum('apply')}` }
    : undefined
}

const LATER = 'check again when it has finished'

/** While a matching command holds a lease, half-done work may be its own. */
async function unlessRunning(
  { session, project }: CheckContext,
  command: RegExp,
  found: Finding[],
): Promise<Finding[]> {
  if (found.length === 0) return found
  const writer = (await readWriters(session, project).catch(ifDenied))?.find((one) => command.test(one.command))
  if (writer === undefined) return found
  return [notChecked(visible(`unfinished work, because ${writer.who} is running ${writer.command}`), LATER)]
}
