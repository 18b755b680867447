/**
 * The confirmation dialog for every write. Before saving, it lists the changes without their values. After saving, it
 * shows any failures.
 */
import { useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import type { DeclarationResponse } from '../../src/hub/formats/ui-format.ts'
import type { Findings } from '../model/checks.ts'
import { changeNotes } from '../model/env-vars.ts'
import type { EntrySnapshot } from '../vault/catalogs.ts'
import { editDeclarations } from '../vault/declarations.ts'
import { MAX_PARALLEL_REQUESTS } from '../vault/kv.ts'
import { isLocal } from '../vault/local.ts'
import { isRequestFailure } from '../vault/request.ts'
import { environmentNotes, idFindings } from '../vault/new-entry-checks.ts'
import { executeWrites, isWritten, type Write } from '../vault/writes.ts'
import { declareCommand, entryCount, messageOf, sentence } from '../format.ts'
import { Button } from './controls.tsx'
import { Dialog } from './dialog.tsx'
import { useAction, useLoad } from './hooks.ts'
import { Command, Pending, Prose, Tag, ErrorNotice } from './notices.tsx'
import { EnvVarMasks } from './review-env-vars.tsx'
import { untilDeclared } from './undeclared.tsx'
import { isEnvVarEntry } from '../../src/hub/env-var-entry.ts'
import { kindOf, titleOf } from '../model/entry.ts'

interface ReviewProps {
  readonly writes: readonly Write[]
  /** The verb on the confirm button when there are several writes. */
  readonly verb?: string
  /** Called with the writes that changed their entry. */
  readonly onClose: (written: readonly Write[]) => void
  readonly onRace?: (() => Promise<void>) | undefined
}

/** The results of the checks that require requests to Vault. These results must be shown before anything is saved. */
interface Checked {
  readonly writes: readonly Write[]
  readonly ids: ReadonlyMap<EntrySnapshot, Findings>
  readonly due: readonly Write[]
  readonly edit: DeclarationResponse | { readonly refused: string }
}

const isNew = ({ declaration }: Write) => declaration === 'add'

async function check(writes: readonly Write[]): Promise<Checked> {
  const possible = writes.filter(({ steps }) => steps.length > 0)
  const ids = await idFindings(possible.filter(isNew).map(({ seen }) => seen))
  const due = possible.filter(({ seen }) => !ids.get(seen)?.errors.length)
  const edit = await editDeclarations(due, true).catch((error: unknown) => {
    if (!isRequestFailure(error, 'refused')) throw error
    return { refused: messageOf(error) }
  })
  return { writes, ids, due, edit }
}

export function Review({ writes, verb = 'Save', onClose, onRace }: ReviewProps) {
  const [failures, setFailures] = useState<ReadonlyMap<Write, unknown>>(new Map())
  const { run, isBusy, error } = useAction()
  const [settings, setSettings] = useState<ReadonlySet<string>>(
    () => new Set(writes.flatMap(({ seen, isSetting }) => (isSetting ? seen.entry.id : []))),
  )
  const checked = useLoad(() => check(writes), writes)
  const isCurrent = writes.every((write, index) => checked.value?.writes[index] === write)
  const { ids, due = [], edit } = (isCurrent ? checked.value : undefined) ?? {}
  // The notes about other environments may be slow to load, so saving does not wait for them.
  const elsewhere = useLoad(
    async () =>
      new Map(
        await mapBounded(
          due.filter(isNew),
          MAX_PARALLEL_REQUESTS,
          async (one) => [one, await environmentNotes(one.seen)] as const,
        ),
      ),
    [checked.value],
  )
  const written = () => due.filter(isWritten)
  const close = () => isBusy || onClose(written())
  const save = async () => {
    const failed = await executeWrites(due)
    if (onRace && written().length === 0 && [...failed.values()].some((one) => isRequestFailure(one, 'race')))
      return onRace()
    setFailures(failed)
    if (edit && 'files' in edit && edit.files.length > 0) await editDeclarations(written(), false, settings)
    if (failed.size === 0) onClose(due)
  }
  const isPartial = (failures.size > 0 || error !== undefined) && written().length > 0
  return (
    <Dialog title="Review changes" onClose={isBusy ? undefined : close}>
      {writes.map((write) => (
        <Reviewed
          write={write}
          findings={ids?.get(write.seen)}
          moreNotes={elsewhere.value?.get(write)}
          failure={failures.get(write)}
        />
      ))}
      <Pending of={checked} />
      {edit && 'files' in edit && edit.files.length > 0 && (
        <EnvVarMasks
          entries={due
            .filter(isNew)
            .flatMap(({ seen: { entry } }) => (isEnvVarEntry(entry) && !entry.declared ? entry : []))}
          settings={settings}
          onSettings={setSettings}
        />
      )}
      {edit && <Declarations due={due} edit={edit} />}
      <ErrorNotice error={error}>
        {written().length > 0 && 'The change was saved to Vault, but plenum.yaml may not have been updated.'}
      </ErrorNotice>
      <div class="actions">
        <Button onClick={close}>{isPartial ? 'Close' : 'Back'}</Button>
        {due.length > 0 && (
          <Button look="main" isBusy={isBusy} onClick={() => run(save)}>
            {isPartial ? 'Retry the rest' : writes.length === 1 ? due[0]?.action : `${verb} ${entryCount(due.length)}`}
          </Button>
        )}
      </div>
    </Dialog>
  )
}

interface ReviewedProps {
  readonly write: Write
  readonly findings: Findings | undefined
  readonly moreNotes: readonly string[] | undefined
  readonly failure: unknown
}

function Reviewed({ write, findings, moreNotes = [], failure }: ReviewedProps) {
  const { seen, changes, loss, notes, steps, action } = write
  const { entry, env, history } = seen
  const errors = [...(write.errors ?? []), ...(findings?.errors ?? [])]
  const warnings = [...(write.warnings ?? []), ...(findings?.warnings ?? [])]
  const left = steps.filter(({ isDone }) => !isDone).map(({ name }) => name)
  const version =
    history?.state === 'there' ? `version ${history.number} to ${history.number + 1}` : `new ${kindOf(entry)}`
  const isValid = changes && entry.kind !== 'secret' && !loss && errors.length + warnings.length === 0
  return (
    <section class="reviewed">
      <div class="tools">
        <h3>
          <code>{titleOf(entry)}</code> <Tag env={env} />
        </h3>
        <small>
          {isWritten(write) ? 'Saved' : errors.length > 0 ? 'Cannot be saved' : changes ? version : action}
          {isNew(write) && entry.catalog && ` · ${entry.catalog.project}`}
        </small>
      </div>
      {changes && (
        <ul class="changes">
          {Array.from(changes, ([name, change]) => (
            <li key={name} class={change}>
              <code>{name}</code> <small>{change}</small>
            </li>
          ))}
        </ul>
      )}
      <Lines tone="bad" texts={[...errors, ...(loss ? [`Airflow cannot use this entry: ${loss}.`] : [])]} />
      <Lines tone="warn" texts={warnings} />
      <Lines
        tone="quiet"
        texts={[
          ...(isValid ? [`Valid Airflow ${entry.kind} (format checked, not tested).`] : []),
          ...notes,
          ...changeNotes(entry, [...(changes?.keys() ?? [])]),
          ...moreNotes,
        ]}
      />
      <ErrorNotice error={failure} owner={entry.catalog?.owner}>
        {isWritten(write) && `The entry was saved. Not updated: ${left.join(', ')}.`}
      </ErrorNotice>
    </section>
  )
}

/** Describes how the writes affect plenum.yaml. */
function Declarations({ due, edit }: { due: readonly Write[]; edit: Checked['edit'] }) {
  const undeclared = due.filter((write) => isNew(write) && !write.seen.entry.declared).map(({ seen }) => seen)
  const removed = due.filter(({ declaration, seen }) => declaration === 'remove' && seen.entry.declared)
  const [first] = undeclared
  const isRemoval = due.some(({ declaration }) => declaration === 'remove')
  if ('files' in edit && edit.files.length > 0) {
    if (due.every(({ declaration }) => declaration === undefined)) return null
    const them = due.length === 1 ? 'it' : 'them'
    return (
      <section class="declaration">
        <p>
          {isRemoval ? `Also removes ${them} from` : `Also declares ${them} as external in`}{' '}
          <code>{edit.files.join(', ')}</code>. Commit that change afterwards.
        </p>
        <Lines tone="quiet" texts={edit.notes.map(sentence)} />
      </section>
    )
  }
  const isLeftUndeclared = first !== undefined && (!isLocal || 'refused' in edit || !first.entry.catalog)
  if (!isLeftUndeclared && removed.length === 0) return null
  return (
    <section class="declaration">
      {'refused' in edit && (
        <Lines tone="warn" texts={[`plenum.yaml will not be changed. ${sentence(edit.refused)}`]} />
      )}
      {isLeftUndeclared ? (
        <>
          <p>
            {undeclared.length === 1
              ? `This entry will not be in plenum.yaml yet. ${untilDeclared(first.entry)} To declare it,`
              : 'The new entries will not be in plenum.yaml yet. To declare them,'}{' '}
            run this in the hub’s repository:
          </p>
          <Command
            text={undeclared.length === 1 ? declareCommand(first.env, first.entry) : `plenum declare -e ${first.env}`}
          />
        </>
      ) : (
        <p>
          The declaration stays in plenum.yaml, so <code>plenum verify</code> will report the entry as missing.{' '}
          <code>plenum remove</code> removes both the entry and its declaration.
        </p>
      )}
    </section>
  )
}

function Lines({ tone, texts }: { tone: 'bad' | 'warn' | 'quiet'; texts: readonly string[] }) {
  return (
    <>
      {texts.map((text) => (
        <p key={text} class={tone === 'quiet' ? tone : `finding ${tone}`} role={tone === 'bad' ? 'alert' : undefined}>
          <Prose text={text.replace(/(?<![.?])$/, '.')} />
        </p>
      ))}
    </>
  )
}
