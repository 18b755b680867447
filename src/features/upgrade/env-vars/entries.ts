/**
 * Gives each environment variable in a Vault an entry of its own, and then empties the secret that they shared.
 *
 * Invariant: both places have the same values until no Airflow reads the old one. Other commands refuse to change a
 * variable meanwhile (`core/apply/unsplit.ts`), and each step is decided from what Vault has.
 */
import { join } from 'node:path'
import { ENV_VARS_LIST } from '../../../airflow/env-vars.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { readStoredRecord } from '../../../base/text/file.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { airflowCredentialFiles } from '../../../core/credentials/airflow-files.ts'
import { writeReaderCredentials } from '../../../core/credentials/issue-reader-files.ts'
import type { Session } from '../../../core/entries/find.ts'
import { withLease } from '../../../core/lease/lease.ts'
import { findHolders, type Holder } from '../../../core/apply/unsplit.ts'
import { compareLists, type ListOrder, publishLists } from '../../../core/apply/env-var-lists.ts'
import { authoredMount } from '../../../core/runtime/author.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../../core/runtime/old-wiring.ts'
import { type OpenHub, openHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { writeMarks, writeVersion } from '../../../core/store/versions.ts'
import { denialsIn } from '../../../hub/access/denials.ts'
import { isEnvVarEntry } from '../../../hub/env-var-entry.ts'
import { listChanges } from '../../../core/env-files/list-lines.ts'
import { SPLIT } from '../../../hub/formats/marks.ts'
import { accessOf, isConfined, readersOf, vaultNameOf } from '../../../hub/index.ts'
import { readPolicy } from '../../../vault/index.ts'
import type { UpgradeContext, UpgradeStep } from '../migration.ts'
import { inVault, requireAdministratorsPart, rewriteAccess } from '../vault.ts'
import { carryRevocations, dueCopies, type Move, movesOf, type ReadHolder, readHolder, writeCopies } from './copy.ts'
import { findOldReaders } from './readers.ts'
import { roleName } from '../../../hub/access/access.ts'

/** The runs that have switched a shared Vault's lists. No other machine can have its new files by then. */
const switched = new WeakSet<UpgradeContext>()

const DELIVERY = 'docs/operate/upgrade.md#environment-variables'

export async function splitEntries(context: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(context.options, silent, 'unchecked')
  requireCurrentWiring(open)
  if (!open.hub.entries.some(isEnvVarEntry)) return undefined
  const inTurn = (work: (session: Session) => Promise<string[]>) => (): Promise<string[]> =>
    inVault(reopenHub(open, 'unchecked'), context, { readOnly: false }, (session) =>
      withLease(session, {}, () => work(session)),
    )
  return inVault(open, context, { readOnly: true }, async (session) => {
    const { holders, moves } = await survey(session)
    const copies = await dueCopies(session, moves)
    const unsplit = holders.filter(({ isSplit }) => !isSplit)
    if (copies.length + unsplit.length === 0) return undefined
    await requireUnrevoked(session, unsplit)
    const copying = [
      ...(copies.length > 0
        ? [`give ${plural(copies.length, 'environment variable')} an entry each, with its history`]
        : []),
      ...((await isListDue(session, moves)) ? ['let Airflow read those entries, and publish their names'] : []),
      ...(hasOldFiles(open) ? ["update Airflow's files on this machine"] : []),
    ]
    const emptying = `remove those variables from ${abridged(
      unsplit.map(({ project, name }) => `${project}/${name}`),
      4,
    )}`
    if (open.target.kind !== 'remote')
      return {
        changes: [...copying, emptying],
        run: inTurn(async (now) => [...(await serve(now)), ...(await empty(now))]),
      }
    if (copying.length > 0 && isConfined(open.target)) await requireAdministratorsPart(open, context)
    if (copying.length > 0)
      return { changes: copying, run: inTurn((now) => serve(now).finally(() => switched.add(context))) }
    const isKnown = await requireNewReaders(session, moves, switched.has(context))
    const doubt = `. Plenum could not ask Airflow: one that still has an earlier release's files will START WITHOUT THEM`
    return { changes: [emptying + (isKnown ? '' : doubt)], run: inTurn(empty) }
  })
}

async function survey(session: Session): Promise<{ holders: ReadHolder[]; moves: Move[] }> {
  const holders = []
  for (const holder of await findHolders(session)) holders.push(await readHolder(session, holder))
  return { holders, moves: movesOf(session, holders) }
}

/** A policy with a revocation is left unchanged, and a revoked value would be readable again at its new path. */
async function requireUnrevoked({ hub, target, client, signal }: Session, holders: readonly Holder[]): Promise<void> {
  const roles = [
    ...readersOf(accessOf(hub, target)).map(({ name }) => name),
    ...holders.map(({ project }) => roleName(hub, { kind: 'project', project: vaultNameOf(hub, project) })),
  ]
  for (const role of new Set(roles)) {
    const [revoked] = denialsIn((await readPolicy(client, role, signal)) ?? '')
    if (revoked !== undefined)
      throw new CommandError('upgrade-unfinished', `the variables cannot move while ${revoked.of} is revoked`, {
        hint: `replace what has leaked, and run ${plenum(`revoke ${revoked.of} --lift`)}. For a variable, use a checkout from before the upgrade`,
      })
  }
}

function orderOf(moves: readonly Move[]): ListOrder {
  const names = new Set(
    moves.flatMap(({ entry }) => entry.envVars?.map(({ name }) => `${entry.project}/${name}`) ?? []),
  )
  const paths = new Set(moves.map(({ holder }) => holder.path))
  return { isPending: false, scope: ({ project, name, path }) => paths.has(path) || names.has(`${project}/${name}`) }
}

async function isListDue(session: Session, moves: readonly Move[]): Promise<boolean> {
  const lists = await compareLists(session, orderOf(moves))
  return lists.some(({ stored = [], next }) => listChanges(stored, next).length > 0)
}

function hasOldFiles(open: OpenHub): boolean {
  return readersOf(accessOf(open.hub, open.target)).some(
    (role) => readStoredRecord(join(airflowCredentialFiles(open, role).folder, ENV_VARS_LIST))?.['format'] === 1,
  )
}

async function copyAll(session: Session): Promise<{ holders: ReadHolder[]; moves: Move[] }> {
  const found = await survey(session)
  await carryRevocations(session, found.holders)
  await writeCopies(session, await dueCopies(session, found.moves))
  return found
}

/** The lists come after the entries and policies that they name, and the files after the lists that they read. */
async function serve(session: Session): Promise<string[]> {
  const { moves } = await copyAll(session)
  await rewriteAccess(session)
  await publishLists(session, orderOf(moves))
  if (hasOldFiles(session)) await writeReaderCredentials(session, accessOf(session.hub, session.target), session)
  return []
}

/** Returns whether Airflow could be asked. @throws {CommandError | VaultError} */
async function requireNewReaders(session: Session, moves: readonly Move[], isTooEarly: boolean): Promise<boolean> {
  const { old, isKnown } = await findOldReaders(session, moves)
  if (old.length === 0 && (isKnown || !isTooEarly)) return isKnown
  const steps =
    old.length === 0 ? [`give Airflow its new files (${DELIVERY})`] : [...new Set(old.map(({ step }) => step))]
  const who =
    old.length === 0
      ? 'Airflow may still read'
      : `${abridged(
          old.map(({ name }) => name),
          3,
        )} would still read`
  throw new CommandError('upgrade-unfinished', `the variables are copied, but ${who} them from their old place`, {
    hint: [
      ...steps,
      `then run ${plenum('upgrade')} again. Until then, no variable can change and nothing can be applied`,
    ].join('\n'),
  })
}

/** Leaves a last version with the fields that no variable names, and soft-deletes every earlier one. */
async function empty(session: Session): Promise<string[]> {
  const { holders, moves } = await copyAll(session)
  const kv = authoredMount(session, session.client, { revocations: undefined })
  const notes = []
  for (const holder of holders) {
    const { project, name, path, newest, isSplit } = holder
    const moved = new Set(moves.flatMap((one) => (one.holder === holder ? one.field : [])))
    if (isSplit && moved.size === 0) continue
    const rest = Object.entries(newest.data?.reveal() ?? {}).filter(([field]) => !moved.has(field))
    const last = await writeVersion(kv, newest, {
      kind: 'put',
      data: sensitive(Object.fromEntries(rest)),
      fields: [...moved],
    })
    const { liveVersions } = await kv.readState(path)
    await kv.deleteVersions(
      path,
      liveVersions.filter((version) => version < last.version),
    )
    await writeMarks(kv, last, (present) => ({ ...present, [SPLIT]: String(last.version) }))
    if (rest.length === 0) await kv.deleteVersions(path, [last.version])
    else
      notes.push(
        `The secret ${project}/${name} keeps ${plural(rest.length, 'field')} that no variable names: ${plenum(`show ${project}/${name}`)} lists them.`,
      )
  }
  if (!isConfined(session.target)) await rewriteAccess(session)
  return notes
}
