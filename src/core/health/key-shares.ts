/** Checks that the holders' files, and the shares on hosts that unseal themselves, still fit the server. */
import { abridged } from '../../base/text/plural.ts'
import { inviteCommand } from '../../hub/access/host-roles.ts'
import { sealStatus } from '../../vault/index.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { readFingerprint } from '../backups/snapshot-seal.ts'
import { readBackupState } from '../backups/state.ts'
import { readText } from '../cluster/folder.ts'
import { keyDigest, keyFilesIn, keyFolderOf, readKeySet, unfinishedRekeys } from '../cluster/key-folder.ts'
import type { Session } from '../entries/find.ts'
import { hostExpiry, NO_SHARE } from '../records/host-expiry.ts'
import { KEY_SET, type KeySet } from '../records/key-set.ts'
import { readRecord } from '../records/vault-record.ts'
import { shown } from '../runtime/open-hub.ts'
import { listHosts } from './host-reports.ts'
import { denied, type Finding, note, type Outcome, problem, routine } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

const SNAPSHOT = 'sys/storage/raft/snapshot'
const renewHint = (): string => `run ${plenum('cluster rekey --identity FILE --holder KEY')}`
const ifRestored = (): string => `if you restored a backup from before a rekey, ${renewHint()}`
const UNFIT = "the holders' files no longer fit the server"

export async function checkKeyShares(session: Session, folder: string = keyFolderOf(session)): Promise<Outcome> {
  const { client, hub, mount, signal } = session
  const [unfinished] = unfinishedRekeys(folder)
  if (unfinished !== undefined) {
    const message = `a rekey is unfinished, and the server may need the shares in ${shown(unfinished)}`
    return { findings: [problem(message, renewHint())] }
  }
  const files = keyFilesIn(folder, 'share')
  const recordPath = `${mount}/data/${KEY_SET.pathOf(hub)}`
  const may = await capabilitiesOn(client, [recordPath, SNAPSHOT], signal)
  const none = { summary: "no holder's file is on this machine", findings: [] }
  if (!may(recordPath, 'read')) return files.length === 0 ? none : { findings: [denied("the holders' files")] }
  const sets = [(await readRecord(KEY_SET, session)).content, readKeySet(folder)].flatMap((one) => one ?? [])
  const [recorded] = sets
  if (recorded === undefined) return files.length === 0 ? none : unchecked('nothing records which shares they contain')

  const isLive = may(SNAPSHOT, 'sudo') === true
  const seen = isLive ? await readFingerprint(client, signal) : (await readBackupState(client, hub, signal)).fingerprint
  const fitting = seen === undefined ? undefined : sets.find(({ fingerprint }) => fingerprint === seen)
  const isComparable = ({ fingerprint }: KeySet): boolean =>
    fingerprint !== undefined && seen !== undefined && fingerprint.split('@')[1] === seen.split('@')[1]
  if (fitting === undefined && sets.some(isComparable)) {
    const hint = `run ${plenum('cluster rekey --shares FILE')} with the current shares; ${ifRestored()}`
    return { findings: [problem(`${UNFIT}: its key shares were replaced outside Plenum`, hint)] }
  }
  const set = fitting ?? recorded
  const findings = await outdatedCopies(session, files, set)
  if (files.length > 0 && files.length < set.threshold) {
    const message = `this machine has ${files.length} of the ${set.threshold} share files that a restore needs`
    findings.push(routine(message, 'check that the other holders keep theirs', { gap: "the other holders' files" }))
  }
  if (seen !== undefined && fitting === undefined) findings.push(...unchecked('the seal key has changed').findings)
  else if (!isLive || seen === undefined) {
    const gap = `a rekey outside Plenum${seen === undefined ? '' : ' since the last backup'}`
    findings.push(routine(`not checked: ${gap}`, "this needs a snapshot, and so an administrator's login", { gap }))
  }
  return { summary: files.length === 0 ? none.summary : "the holders' files fit the server", findings }
}

function unchecked(why: string): Outcome {
  const message = `not checked whether the holders' files fit the server: ${why}`
  return { findings: [note(message, `${renewHint()}, which tests and renews them`, { gap: "the holders' files" })] }
}

async function outdatedCopies(session: Session, files: readonly string[], set: KeySet): Promise<Finding[]> {
  const { client, environment, signal } = session
  const findings: Finding[] = []
  const isCurrent = (path: string): boolean => set.shares.some(({ file }) => file === keyDigest(readText(path)))
  const outdated = files.flatMap((path) => (isCurrent(path) ? [] : shown(path)))
  const fetch = `replace the folder with the one from the last rekey; ${ifRestored()}`
  if (outdated.length > 0) findings.push(problem(`${UNFIT}: ${abridged(outdated, 3)}`, fetch))
  if ((await sealStatus(client, signal)).type !== 'shamir') return findings
  for (const host of await listHosts(session, 'maintenance')) {
    const { share: held } = (await readRecord(hostExpiry(host), session)).content
    if (host.isRevoked || held === NO_SHARE || set.shares.some(({ share }) => share === held)) continue
    const hint = `run \`${inviteCommand({ ...host, environment })} --auto-unseal --identity FILE\`, and join with that invitation`
    const fault = 'outdated key shares, which cannot unseal Vault after a restart'
    if (held !== undefined) findings.push(problem(`host ${host.host} has ${fault}`, hint))
    else if (set.replacedAt > 0)
      findings.push(problem(`host ${host.host} may have ${fault}`, 'upgrade Plenum there to find out'))
  }
  return findings
}
