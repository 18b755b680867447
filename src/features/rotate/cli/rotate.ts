/** `plenum rotate`: lists the rotation rules, rotates one entry, or rotates all entries that are due. */
import { titleOf } from '../../../core/entries/entry.ts'
import { nameOf } from '../../../core/entries/find.ts'
import { type CommandError, usageError } from '../../../base/findings/failure.ts'
import { type OpenHub, openHub, shown } from '../../../core/runtime/open-hub.ts'
import type { Preview } from '../../../core/runtime/preview.ts'
import type { PlatformLogin } from '../../../hub/index.ts'
import { type CheckOptions, checkRotations, needsAction } from '../check.ts'
import { listRotations } from '../../../core/rotation/list.ts'
import { orphanFix } from '../../../core/rotation/hints.ts'
import type { LoginCheck, Rotated, RotateOptions } from '../outcome.ts'
import { abandonRotation, rotateDue, rotateEntry } from '../rotate.ts'
import { setUpRotationAccount, setUpRotationTimer } from '../timer.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { type DryRun, startDryRun, concludeDryRun } from '../../../terminal/dry-run.ts'
import { enterValue } from '../../../terminal/input.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { checkText, intentText, listText, outcomeText } from './output.ts'
import { writeSchedule } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { RotateFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { type Period, PERIODS } from '../../../core/schedule/periods.ts'
import { draftRule } from '../write-rule.ts'

const SET_UP = 'run this command with the `operator` role'
const noRules = (): string => `no entry has a rotation rule; run ${plenum('rotate ID --every 90d')} to write one`

export async function rotate(options: RotateFlags, screen: Screen, id: string | undefined): Promise<number> {
  const { due = false, abandon = false, after: afterMs, wait, retired, auditLog } = options
  requireCompatibleFlags(options, id)
  const hub = openHub(options, screen, 'unchecked')
  if (options.schedule !== undefined) return schedule(hub, options, screen)
  if (options.every !== undefined && id !== undefined) return writeRule(hub, id, options.every, options, screen)
  const approve: RotateOptions['approve'] = async (rotation, rule, fields) => {
    screen.say(intentText(rotation, rule, fields))
    if (rotation.stage === 'wait' && afterMs !== undefined)
      screen.say(`--after retires the old value even if it is still in use: ${plenum('status')} shows who may have it`)
    return confirmOrFail(
      `${abandon ? 'abandon the rotation of' : 'rotate'} ${titleOf(rotation)} in ${hub.environment}`,
      options,
      screen,
    )
  }
  const dryRun = startDryRun(options, screen)
  return interruptible(async (signal) => {
    const how = { observer: screen, signal, approve, afterMs, wait, retired, auditLog, preview: dryRun?.preview }
    if (options.check === true)
      return check(hub, { ...how, names: id === undefined ? undefined : [id], tested: options.tested }, screen, dryRun)
    if (id === undefined) return (due ? allDue : list)(hub, how, screen, dryRun)
    const value = (question: string) => enterValue(question, true, screen, signal)
    const rotated = await (abandon ? abandonRotation : rotateEntry)(hub, id, {
      ...how,
      value,
      asksEachField: screen.io.stdin.isTTY === true,
      tested: options.tested,
    })
    if (dryRun !== undefined) return concludePreview(hub, [rotated], [], screen, dryRun)
    screen.print(outcomeText(hub, rotated))
    screen.document(rotated)
    return rotated.status === 'declined' || rotated.status === 'needs-person' ? 1 : 0
  })
}

async function writeRule(
  hub: OpenHub,
  id: string,
  every: string,
  options: RotateFlags,
  screen: Screen,
): Promise<number> {
  const {
    edits,
    title,
    name,
    rule: written,
    isOverride,
  } = await interruptible((signal) => draftRule(hub, id, every, { observer: screen, signal }))
  const [files, by] = [edits.paths.map((path) => shown(path)), written?.by]
  const rule = `rotate ${title} every ${every}, with \`by: ${by}\`${isOverride ? `, in ${hub.environment} only` : ''}`
  if (options.dryRun === true)
    return concludeDryRun(
      screen,
      files.map((file) => `edit ${file}: ${rule}`),
    )
  edits.write()
  screen.say(files.length === 0 ? `plenum.yaml already says to ${rule}` : `${files.join(', ')} now says to ${rule}`)
  if ((by === 'postgres' || by === 'mysql') && (written?.users.length ?? 0) < 2)
    screen.warn(
      'with one database user, a rotation fails the tasks that have just read the old password',
      'to avoid that, see docs/guides/rotation.md#prepare-the-database',
    )
  screen.say(`no value has changed. Run ${plenum('apply')} and commit; ${plenum(`rotate ${name}`)} rotates it now`)
  screen.document({ files, by, every })
  return 0
}

function schedule(hub: OpenHub, options: RotateFlags, screen: Screen): Promise<number> {
  const periods = Object.keys(PERIODS) as Period[]
  const every = periods.find((one) => one === (options.every ?? 'hour'))
  if (every === undefined) throw usageError('a timer cannot run at that period', `pass --every ${periods.join(', ')}`)
  const setUp = (account: PlatformLogin | undefined, preview: Preview | undefined): Promise<boolean> =>
    interruptible(async (signal) => {
      const how = { observer: screen, signal, preview }
      if (account !== undefined) {
        await setUpRotationAccount(hub, account, { ...how, replaceRole: options.overwriteRole })
        return false
      }
      const login = await setUpRotationTimer(hub, how)
      if (login === undefined)
        screen.warn("this token is not allowed to create or update the rotation timer's role", SET_UP)
      else if (preview === undefined)
        screen.say(`the timer logs in as ${login.role}, with the credentials in ${shown(login.folder)}`)
      return login !== undefined && preview !== undefined
    })
  const job = {
    name: 'rotate',
    summary: 'Rotate entries that are due',
    flags: ['--yes'],
    login: { role: 'rotate', fix: SET_UP, setUp },
    pod: { folder: needOfFolder(hub, options) },
  } as const
  return writeSchedule(job, { ...options, every }, screen)
}

function needOfFolder({ hub }: OpenHub, { auditLog = [] }: RotateFlags): string | undefined {
  if (hub.entries.some((one) => one.rotate?.by === 'command'))
    return "a rotation rule runs a command in the hub's folder"
  return auditLog.length > 0 ? "the job reads audit logs from the hub's folder" : undefined
}

function requireCompatibleFlags(
  { due, schedule, wait, after, retired, abandon, ...flags }: RotateFlags,
  id: string | undefined,
): void {
  const wrong = (message: string): CommandError => usageError(message, 'see `plenum rotate --help` for examples')
  if (due === true && id !== undefined) throw wrong('specify an id or --due, not both')
  if (flags.tested === true && id === undefined) throw wrong('--tested requires an id')
  if (due !== true && schedule !== undefined) throw wrong('--schedule requires --due')
  if ((due ?? id) === undefined && (wait ?? after ?? retired ?? abandon ?? flags.every) !== undefined)
    throw wrong('missing entry id')
}

/** Prints the result of a dry run: first the reason for each skipped rotation or test, then the planned changes. */
function concludePreview(
  hub: OpenHub,
  rotations: readonly Rotated[],
  checks: readonly LoginCheck[],
  screen: Screen,
  dryRun: DryRun,
  details: object = {},
): number {
  const halted = rotations.filter(({ status }) => status !== 'declined')
  const skipped = checks.filter(({ reason }) => reason !== null)
  for (const text of [...halted.map((one) => outcomeText(hub, one)), ...skipped.map(checkText)]) screen.say(text)
  return dryRun.conclude({ ...details, halted, skipped })
}

async function list(hub: OpenHub, how: RotateOptions, screen: Screen, dryRun?: DryRun): Promise<number> {
  const rotations = await listRotations(hub, how)
  if (rotations.length === 0) screen.say(noRules())
  else screen.print(listText(rotations))
  if (rotations.some(({ login }) => login !== null && login !== 'works'))
    screen.say(`run ${plenum('rotate --check')} to test the entries and see how to fix them`)
  for (const one of rotations.filter(({ lacks }) => lacks === 'rule'))
    screen.warn(`the rotation of ${titleOf(one)} is unfinished`, orphanFix(nameOf(hub, one)))
  if (dryRun !== undefined) return dryRun.conclude({ rotations })
  screen.document({ rotations })
  return 0
}

async function check(hub: OpenHub, how: CheckOptions, screen: Screen, dryRun?: DryRun): Promise<number> {
  const checks = await checkRotations(hub, how)
  if (dryRun !== undefined) return concludePreview(hub, [], checks, screen, dryRun)
  for (const one of checks) screen.print(checkText(one))
  if (checks.length === 0) screen.say(noRules())
  screen.document({ checks })
  return checks.some(needsAction) ? 1 : 0
}

async function allDue(hub: OpenHub, how: RotateOptions, screen: Screen, dryRun?: DryRun): Promise<number> {
  const done = await rotateDue(hub, how)
  if (dryRun !== undefined) {
    for (const { message, hint, code } of done.errors) screen.fail(message, hint, code)
    concludePreview(hub, done.rotations, done.checks, screen, dryRun, { errors: done.errors })
    return done.errors.length === 0 ? 0 : 1
  }
  const reports = [
    ...done.rotations.map((one) => ({ text: outcomeText(hub, one), isFine: one.status === 'rotated' })),
    ...done.checks.map((one) => ({ text: checkText(one), isFine: !needsAction(one) })),
  ]
  // The maintenance service takes the last report for the reason of a failure.
  for (const { text } of reports.toSorted((a, b) => Number(b.isFine) - Number(a.isFine))) screen.print(text)
  for (const { message, hint, code } of done.errors) screen.fail(message, hint, code)
  if (done.rotations.length + done.errors.length === 0) screen.say('no rotations are due')
  screen.document(done)
  return done.needsAttention ? 1 : 0
}
