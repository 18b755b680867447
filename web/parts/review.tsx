/**
 * The confirmation dialog for every change of entries. Before saving, it shows the server's review, which has no
 * values. After saving, it shows any failures.
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ApiReply } from '../../src/features/ui/actions.ts'
import type { ChangeRequest, ChangeResult, EntryChange } from '../../src/features/ui/routes/change.ts'
import type { Reviewed } from '../../src/features/ui/routes/reviewed.ts'
import { entryCount, sentence, warningText } from '../format.ts'
import { kindOf, titleOf } from '../model/entry.ts'
import { askWithWarnings } from '../vault/api.ts'
import { isRequestFailure } from '../vault/request.ts'
import { Button } from './controls.tsx'
import { Dialog } from './dialog.tsx'
import { useAction, useLoad } from './hooks.ts'
import { Command, ErrorNotice, Pending, Prose, Tag } from './notices.tsx'
import { EnvVarMasks } from './review-env-vars.tsx'
interface ReviewProps {
  readonly env: string
  readonly change: EntryChange
  /** Called with the entries that were saved, and whether that is all of them. */
  readonly onClose: (saved: readonly Reviewed[], isComplete: boolean) => void
  /** Called instead of showing that someone else has changed the entry. */
  readonly onRace?: (() => void) | undefined
}

const keyOf = ({ kind, id, project }: Reviewed) => `${kind} ${id} ${project}`
const CONFLICT = 409

export function Review({ env, change: given, onClose, onRace }: ReviewProps) {
  const [shareSecrets, setShareSecrets] = useState(false)
  const change = given.action === 'copy' ? { ...given, shareSecrets } : given
  const [reply, setReply] = useState<ApiReply<ChangeResult>>()
  const [saved, setSaved] = useState<ReadonlyMap<string, Reviewed>>(new Map())
  const [toggled, setToggled] = useState<ReadonlySet<string>>(new Set())
  /** The request whose reply was lost. Sending the same one again returns that reply. */
  const unanswered = useRef<ChangeRequest>(null)
  const { run, isBusy, error } = useAction()
  const show = (next: ApiReply<ChangeResult>) =>
    onRace && next.result.entries[0]?.refusal?.status === CONFLICT ? onRace() : setReply(next)
  const loaded = useLoad(() => askWithWarnings(env, 'change', { change }), [shareSecrets])
  useLayoutEffect(() => loaded.value && show(loaded.value), [loaded.value])

  const entries = reply?.result.entries.map((one) => saved.get(keyOf(one)) ?? one) ?? []
  const ready = entries.filter(({ status }) => status === 'ready')
  const variables = ready.filter(({ isSetting }) => isSetting !== undefined)
  const settings = new Set(variables.flatMap(({ id, isSetting }) => (isSetting === toggled.has(id) ? [] : id)))
  const close = () => isBusy || onClose([...saved.values()], ready.length === 0)
  const save = async () => {
    const confirm = { digests: ready.flatMap(({ digest }) => digest ?? []), attempt: crypto.randomUUID() }
    const request = unanswered.current ?? { change, confirm, settings: [...settings] }
    const next = await askWithWarnings(env, 'change', request).catch((cause: unknown) => {
      if (isRequestFailure(cause, 'lost')) unanswered.current = request
      throw cause
    })
    const isRepeated = unanswered.current !== null
    unanswered.current = null
    const asked = next.result.entries.filter((one) => ready.some((it) => keyOf(it) === keyOf(one)))
    // A server that has restarted since finds that the entry has the values already.
    const done = asked.filter(({ status }) => status === 'saved' || (status === 'unchanged' && isRepeated))
    const all = new Map([...saved, ...done.map((one) => [keyOf(one), { ...one, status: 'saved' }] as const)])
    const { declaration } = next.result
    const isDeclaredAsShown =
      declaration === undefined || 'files' in declaration === 'files' in (reply?.result.declaration ?? {})
    const isClean = done.every(({ unfinished = [] }) => unfinished.length === 0) && isDeclaredAsShown
    const hasNews = next.warnings.some(({ text }) => !reply?.warnings.some((one) => one.text === text))
    if (done.length === ready.length && isClean && !hasNews) return onClose([...all.values()], true)
    setSaved(all)
    // What failed can be tried again under the same confirmation, unless the entry has changed.
    const retried = next.result.entries.map((one) => {
      const before = ready.find((it) => keyOf(it) === keyOf(one))
      return before && one.refusal && one.refusal.status !== CONFLICT ? { ...before, refusal: one.refusal } : one
    })
    show({ ...next, result: { ...next.result, entries: retried } })
  }
  const declaration = reply?.result.declaration
  return (
    <Dialog title="Review changes" onClose={isBusy ? undefined : close}>
      {entries.map((one) => (
        <ReviewedEntry key={keyOf(one)} {...one} isUndelete={given.action === 'restore' && one.fields?.length === 0} />
      ))}
      <Pending of={loaded} />
      <Lines tone="warn" texts={reply?.warnings.map(warningText) ?? []} />
      {(shareSecrets || entries.some(({ isHeld }) => isHeld)) && saved.size === 0 && (
        <label>
          <input type="checkbox" checked={shareSecrets} onChange={() => setShareSecrets(!shareSecrets)} /> Use the same
          secrets and hosts in {env}
        </label>
      )}
      {declaration && 'files' in declaration && (
        <EnvVarMasks
          entries={variables}
          settings={settings}
          onToggle={(id) => setToggled(toggled.symmetricDifference(new Set([id])))}
        />
      )}
      {declaration && <Declaration of={declaration} />}
      <ErrorNotice error={error}>
        {unanswered.current && 'The change may have been saved. Try again to find out: it will not be made twice.'}
      </ErrorNotice>
      <div class="actions">
        <Button onClick={close}>{saved.size > 0 ? 'Close' : 'Back'}</Button>
        {ready[0] && (
          <Button look="main" isBusy={isBusy} onClick={() => run(save)}>
            {saved.size > 0 ? 'Retry the rest' : buttonText(ready[0], entries.length > 1 ? ready.length : undefined)}
          </Button>
        )}
      </div>
    </Dialog>
  )
}

function buttonText({ action, follows = 0, fields = [] }: Reviewed, count: number | undefined): string {
  const verb = action === 'remove' ? 'Delete' : action === 'restore' && fields.length === 0 ? 'Undelete' : 'Save'
  return count === undefined ? `${verb} version ${follows + Number(verb === 'Save')}` : `${verb} ${entryCount(count)}`
}

function ReviewedEntry(entry: Reviewed & { isUndelete: boolean }) {
  const {
    environment,
    status,
    action,
    follows = 0,
    fields = [],
    files = [],
    notes = [],
    unfinished = [],
    refusal,
  } = entry
  const state = {
    saved: 'Saved',
    unchanged: 'Nothing to save',
    refused: 'Cannot be saved',
    ready:
      action === 'add'
        ? `new ${kindOf(entry)}${entry.project ? ` · ${entry.project}` : ''}`
        : action === 'remove' || entry.isUndelete
          ? buttonText(entry, undefined)
          : `version ${follows} to ${follows + 1}`,
  }[status]
  return (
    <section class="reviewed">
      <div class="tools">
        <h3>
          <code>{titleOf(entry)}</code> <Tag env={environment} />
        </h3>
        <small>{state}</small>
      </div>
      {fields.length > 0 && (
        <ul class="changes">
          {fields.map(({ name, change }) => (
            <li key={name} class={change}>
              <code>{name}</code> <small>{change}</small>
            </li>
          ))}
        </ul>
      )}
      <Lines tone="bad" texts={[...(refusal ? [warningText(refusal)] : []), ...unfinished]} />
      <Lines tone="warn" texts={notes} />
      <Lines
        tone="quiet"
        texts={[
          ...(status === 'unchanged' ? ['The entry already has these values'] : []),
          ...(files.length > 0 ? [`Also edits \`${files.join(', ')}\`. Commit that change afterwards`] : []),
        ]}
      />
    </section>
  )
}

function Declaration({ of: declaration }: { of: NonNullable<ChangeResult['declaration']> }) {
  if ('files' in declaration && declaration.files.length === 0) return null
  return (
    <section class="declaration">
      {'files' in declaration ? (
        <p>
          Also declares what is new as external in <code>{declaration.files.join(', ')}</code>. Commit that change
          afterwards.
        </p>
      ) : (
        <>
          <p>What is new will not be in plenum.yaml yet. To declare it, run this in the hub’s repository:</p>
          <Command text={declaration.command} />
        </>
      )}
      <Lines tone="quiet" texts={declaration.notes} />
    </section>
  )
}

function Lines({ tone, texts }: { tone: 'bad' | 'warn' | 'quiet'; texts: readonly string[] }) {
  return (
    <>
      {texts.map((text) => (
        <p key={text} class={tone === 'quiet' ? tone : `finding ${tone}`} role={tone === 'bad' ? 'alert' : undefined}>
          <Prose text={sentence(text)} />
        </p>
      ))}
    </>
  )
}
