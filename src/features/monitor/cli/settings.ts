/** Asks the operator to confirm the maintenance service's pinned settings. */
import type { Session } from '../../../core/entries/find.ts'
import { pinnedChangeText } from '../../../hub/formats/pinned-changes.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { SettingsReview } from '../approved-settings.ts'
import { sendChangedSettings } from '../invite.ts'

interface Flags {
  readonly yes?: boolean | undefined
  readonly dryRun?: boolean | undefined
}

export async function approveSettings(
  { changes, isFirst }: SettingsReview,
  to: string,
  flags: Flags,
  screen: Screen,
): Promise<boolean> {
  if (changes.length === 0) return true
  screen.sayAlways(
    isFirst ? 'the service gets these settings:' : "these settings differ from the maintenance service's:",
  )
  for (const change of changes) screen.sayAlways(`  ${pinnedChangeText(change)}`)
  return isFirst || flags.dryRun === true || confirmOrFail(`send these settings to ${to}`, flags, screen)
}

/** For `plenum apply`. */
export async function offerSettings(session: Session, flags: Flags, screen: Screen): Promise<void> {
  if (await sendChangedSettings(session, (review) => approveSettings(review, 'the maintenance service', flags, screen)))
    screen.say('the maintenance service takes its new settings within a minute')
}
