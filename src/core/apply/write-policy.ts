/**
 * The only code that writes or deletes a hub's policies.
 *
 * Vault ignores `cas` on a policy, so any write can erase a deny block that was added a moment earlier. Every writer
 * therefore reads the record of active revocations after its last write, and restores what is missing. `revoke` does so
 * after it has recorded its blocks. Of two writers, the later one always sees the loss, so no lock is needed.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { hasDenial } from '../../hub/index.ts'
import { againAfterLostAnswer, deletePolicy, readPolicy, writePolicy } from '../../vault/index.ts'
import { withoutBeforeWrite } from '../../vault/requester.ts'
import { type ActiveRevocations, readActive, withRecorded } from '../records/active-revocations.ts'
import type { RecordTarget } from '../records/vault-record.ts'

/** Maps a policy's current text to its new text. `undefined` stands for a policy that does not exist. */
type Edit = (text: string | undefined) => string | undefined

/** Reads a policy, writes it if `edit` changes it, and returns the new text. */
type EditPolicy = (name: string, edit: Edit) => Promise<string | undefined>

interface PolicyWriter extends RecordTarget {
  /** Replaces the default way to read the record. If it returns an error, nothing is repaired. */
  readonly readActive?: () => Promise<ActiveRevocations | Error>
}

/** The names of the written policies, and whether each was written with a deny block. */
type Written = Map<string, boolean>

const MAX_REPAIRS = 10

/** Runs `work`, then repairs the policies that it wrote, even if it failed. @throws {CommandError | VaultError} */
export async function changePolicies<T>(at: PolicyWriter, work: (editPolicy: EditPolicy) => Promise<T>): Promise<T> {
  const written: Written = new Map()
  try {
    return await work((name, edit) => rewrite(at, name, edit, written))
  } finally {
    // Neither Ctrl-C nor a lost lease may stop the repair.
    await repair({ ...at, client: withoutBeforeWrite(at.client), signal: undefined }, written)
  }
}

/**
 * Writes a policy unless it has a deny block. Returns false if it had one, or got one from the repair.
 * @throws {CommandError | VaultError}
 */
export async function writeUnlessRevoked(at: PolicyWriter, name: string, text: string): Promise<boolean> {
  await changePolicies(at, (edit) => edit(name, (there) => (hasDenial(there) ? there : text)))
  return !hasDenial(await readPolicy(at.client, name, at.signal))
}

function rewrite(
  { client, signal }: PolicyWriter,
  name: string,
  edit: Edit,
  written: Written,
): Promise<string | undefined> {
  return againAfterLostAnswer(async () => {
    const there = await readPolicy(client, name, signal)
    const text = edit(there)
    if (text?.trimEnd() === there?.trimEnd()) return text
    written.set(name, hasDenial(text))
    await (text === undefined ? deletePolicy(client, name, signal) : writePolicy(client, name, text, signal))
    return text
  })
}

/** A repair is itself a write, so it is repeated until it changes nothing. */
async function repair(at: PolicyWriter, written: Written, round = 0): Promise<void> {
  if (written.size === 0) return
  if (round > MAX_REPAIRS)
    throw new CommandError('revocation-not-enforced', `other commands keep changing ${[...written.keys()].join(', ')}`)
  const active = await (at.readActive?.() ?? readActive(at))
  // `plan`, `verify` and `revoke` report a record that cannot be read.
  if (active instanceof Error) return
  const repaired: Written = new Map()
  for (const [name, hasBlocks] of written)
    if (hasBlocks || active.blocks.some(({ policy }) => policy === name))
      await rewrite(at, name, (text) => text && withRecorded(name, text, active), repaired)
  await repair(at, repaired, round + 1)
}
