/** `plenum admin`: prints the shell script or Terraform module, followed by a summary. */
import { abridged, plural } from '../../../base/text/plural.ts'
import type { OptionalPart } from '../../../core/admin/state.ts'
import { openHub, referencesOf } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { describeBackupAccess } from '../backup-notice.ts'
import { vaultCommands } from '../commands.ts'
import { planAdminSetup } from '../setup.ts'
import { terraformModule } from '../terraform.ts'
import type { AdminFlags } from './options.ts'
import { folderGrant, hasDefaultFolder, OWN_FOLDERS } from '../shared-folders.ts'
import { accessOf, attachPolicyHint, hasExternalLogin } from '../../../hub/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function admin(options: AdminFlags, screen: Screen, format: 'vault' | 'terraform'): Promise<number> {
  const { offline = false, overwrite, atOnce, handOver, withPeople, withRotate, withMonitor, withBackup } = options
  const chosen = { people: withPeople, rotate: withRotate, monitor: withMonitor, backup: withBackup }
  const adding = (Object.keys(chosen) as OptionalPart[]).filter((part) => chosen[part] === true)
  const hub = openHub(options, screen, offline ? 'unchecked' : referencesOf(undefined))
  const setup = await interruptible((signal) =>
    planAdminSetup(hub, { offline, adding, overwrite, atOnce, handOver, observer: screen, signal }),
  )
  const changes = setup.changes.map(({ action, address }) => ({ action, address }))
  const { postponed } = setup
  const text =
    format === 'terraform' ? terraformModule(hub, setup) : changes.length === 0 ? '' : vaultCommands(hub, setup)
  if (text !== '') screen.verbatim(text)
  screen.document({ format, text, changes, postponed })
  if (offline && hasDefaultFolder(hub.hub))
    screen.warn(folderGrant(hub.hub), `other teams may also use these default folders: ${OWN_FOLDERS}`)
  if (withBackup === true) screen.warn(`the backup role ${describeBackupAccess(hub.hub)}`)
  for (const role of accessOf(hub.hub, hub.target).roles.filter(hasExternalLogin))
    screen.say(`Airflow gets no role: the administrator must ${attachPolicyHint(role)}`)
  if (changes.length > 0)
    screen.say(`${plural(changes.length, 'change')} for Vault's administrator to apply; nothing has been changed yet`)
  else if (postponed.length === 0) screen.say("the hub's policies and roles in Vault match plenum.yaml")
  if (postponed.length > 0)
    screen.warn(
      `these policies and roles will be deleted only after their teams' entries have been moved or deleted: ${abridged(postponed, 6)}`,
      `${changes.length > 0 ? 'after the administrator applies these changes, ' : ''}run ${plenum('apply')}, then run ${plenum('admin')} again`,
    )
  return 0
}
