/**
 * Lets one command at a time make a series of writes.
 *
 * Invariant: a command writes its own lease before its last read of the overlapping ones, so of two that start together
 * at least one backs off. It holds nothing while it waits, so one project never blocks another.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { describeAuthor, describeVia } from '../../hub/formats/change-authors.ts'
import { namePrefix } from '../../hub/index.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'
import { isLostRace, isWithoutMount } from '../records/vault-record.ts'
import { authorOf } from '../runtime/author.ts'
import { warn } from '../runtime/observer.ts'
import { isAlive } from '../../base/system/proc.ts'
import { EXPIRY_MS, HeldLease } from './held.ts'
import {
  type Holder,
  type Lease,
  type LeaseSession,
  processSpace,
  readOverlapping,
  readOwnLease,
  stampOf,
  writeLease,
} from './stored.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface LeaseOptions {
  /** The project whose entries are written. Default: the whole hub. */
  readonly project?: string | undefined
  /** Runs the work at once, without the lease if that is held or cannot be written. Implies `neverStops`. */
  readonly neverWaits?: boolean | undefined
  /** Lets the work finish even if the lease is taken over. */
  readonly neverStops?: boolean | undefined
  /** The result of `awaitTurn`, from before the work was planned. */
  readonly turn?: Turn | undefined
}

/** The leases at a moment when none of them had a living holder. */
export type Turn = readonly [own: Lease, ...overlapping: Lease[]]

/** A holder whose own timestamp is this old is not worth watching. The margin allows for clock differences. */
const LONG_GONE_MS = 600_000

/** The IDs of the holders in this process. */
const running = new Set<string>()
const writing = new WeakSet<VaultClient>()

/**
 * Runs `work` under the lease. A nested call with the same client shares the outer one's. `isOutdated` is true if
 * another command has held a lease since `turn`.
 * @throws {CommandError} `lease-held`
 */
export async function withLease<T>(
  session: LeaseSession,
  options: LeaseOptions,
  work: (isOutdated: boolean) => Promise<T>,
): Promise<T> {
  const { client } = session
  if (writing.has(client)) return work(false)
  const { turn, neverWaits = false, neverStops = neverWaits } = options
  const id = randomUUID()
  running.add(id)
  let taken: Taken | undefined
  try {
    taken = await take(session, id, options).catch((error: unknown) => goOnWithout(session, error, neverWaits))
    writing.add(client)
    if (!neverStops) client.beforeWrite = taken?.held.beforeWrite.bind(taken.held)
    return await work(turn !== undefined && taken !== undefined && stampOf(turn) !== stampOf(taken.turn))
  } finally {
    client.beforeWrite = undefined
    writing.delete(client)
    await taken?.held.release()
    running.delete(id)
  }
}

/**
 * Waits until no command is writing, so that a plan does not start from half-done work. Writes nothing. Returns
 * undefined if the leases cannot be read, which `withLease` reports.
 */
export function awaitTurn(session: LeaseSession, project: string | undefined): Promise<Turn | undefined> {
  return waitUntilFree(session, project, true).catch((error: unknown) => {
    if (isDenied(error) || isWithoutMount(error)) return undefined
    throw error
  })
}

/** Returns the commands that are writing now. @throws {VaultError} */
export async function readWriters(session: LeaseSession, project: string | undefined): Promise<Holder[]> {
  const leases = [await readOwnLease(session, project), ...(await readOverlapping(session, project))]
  return leases.flatMap(({ holder }) =>
    holder === null || isGone(holder) || Date.now() - holder.renewedAt > 2 * EXPIRY_MS ? [] : holder,
  )
}

interface Taken {
  readonly held: HeldLease
  readonly turn: Turn
}

async function take(session: LeaseSession, id: string, options: LeaseOptions): Promise<Taken> {
  const { project, neverWaits = false } = options
  const deadline = performance.now() + (neverWaits ? 0 : 2 * EXPIRY_MS)
  const author = await authorOf(session, session.client)()
  const name = author.person ?? (author.role === undefined ? (author.token ?? 'someone') : `role ${author.role}`)
  const who = describeAuthor(namePrefix(session.hub), name, author).slice(0, 200)
  const self = { id, who, command: describeVia(author), space: processSpace(), pid: process.pid }
  const unstoppable = { ...session, signal: new AbortController().signal }
  for (let { turn } = options; ; turn = undefined) {
    turn ??= await waitUntilFree(session, project, performance.now() < deadline)
    const [own, ...others] = turn
    const holder = { ...self, renewedAt: Date.now() }
    const isUndisturbed = async () => stampOf(await readOverlapping(unstoppable, project)) === stampOf(others)
    let held: HeldLease | undefined
    try {
      held = new HeldLease(session, await writeLease(unstoppable, own, holder), holder, isUndisturbed)
      if (await isUndisturbed()) return { held, turn }
    } catch (error) {
      if (!isLostRace(error)) {
        await held?.release()
        throw error
      }
    }
    await held?.release()
    if (performance.now() > deadline)
      throw new CommandError('lease-held', `other commands are changing environment ${session.environment}`)
    await pause(session, 0)
  }
}

async function waitUntilFree(session: LeaseSession, project: string | undefined, mayWait: boolean): Promise<Turn> {
  /** When each version of a lease was first seen. Watching for renewals needs no agreement between clocks. */
  const firstSeen = new Map<string, number>()
  let started: number | undefined
  for (let round = 0; ; round += 1) {
    const turn: Turn = [await readOwnLease(session, project), ...(await readOverlapping(session, project))]
    const now = performance.now()
    started ??= now
    const [holder] = turn.flatMap((lease) => {
      const since = firstSeen.get(stampOf([lease])) ?? now
      firstSeen.set(stampOf([lease]), since)
      return lease.holder === null || isGone(lease.holder) || now - since >= EXPIRY_MS ? [] : lease.holder
    })
    if (holder === undefined) return turn
    const text = visible(`${holder.who} is running ${holder.command} in ${session.environment} (process ${holder.pid})`)
    if (!mayWait || now - started >= EXPIRY_MS) throw new CommandError('lease-held', text)
    if (round === 3) warn(session.observer, `${text}; waiting up to ${EXPIRY_MS / 1000} s`)
    await pause(session, round)
  }
}

function pause({ signal }: LeaseSession, round: number): Promise<void> {
  return sleep(Math.min(round + 1, 5) * 100 * (0.5 + Math.random()), undefined, { signal })
}

function isGone({ id, space, pid, renewedAt }: Holder): boolean {
  if (Date.now() - renewedAt > LONG_GONE_MS) return true
  return space === processSpace() && !(pid === process.pid ? running.has(id) : isAlive(pid))
}

function isDenied(error: unknown): boolean {
  return error instanceof VaultError && error.code === 'vault-denied'
}

function goOnWithout({ observer }: LeaseSession, error: unknown, neverWaits: boolean): undefined {
  if (isDenied(error))
    warn(
      observer,
      'this token is not allowed to take the lease, so another command may write at the same time',
      `ask the hub's operator to run ${plenum('apply')}`,
      'apply-left-to-operator',
    )
  else if (isWithoutMount(error)) return
  else if (neverWaits && (error instanceof VaultError || error instanceof CommandError))
    warn(observer, `continuing without the lease: ${error.message}`)
  else throw error
}
