/** The one door of all writes. It shows what will change, without a value, and afterwards what was not written. */
import { useState } from 'preact/hooks'
import { plural } from '../../src/base/text/plural.ts'
import { isRefusal } from '../vault/request.ts'
import { executeWrites, isWritten, type Write } from '../vault/writes.ts'
import { Button } from './controls.tsx'
import { Dialog } from './dialog.tsx'
import { useAction } from './hooks.ts'
import { Tag, Trouble } from './notices.tsx'

interface ReviewProps {
  readonly writes: readonly Write[]
  /** For the button, when there are several. */
  readonly verb?: string
  /** Gets the writes that changed their entry. */
  readonly onClose: (written: readonly Write[]) => void
  readonly onRace?: (() => Promise<void>) | undefined
}

export function Review({ writes, verb = 'Save', onClose, onRace }: ReviewProps) {
  const [failures, setFailures] = useState<ReadonlyMap<Write, unknown>>(new Map())
  const { run, isBusy, error } = useAction()
  const due = writes.filter(({ steps }) => steps.length > 0)
  const written = () => due.filter(isWritten)
  const close = () => isBusy || onClose(written())
  const save = async () => {
    const failed = await executeWrites(due)
    if (failed.size === 0) return onClose(due)
    if (onRace && written().length === 0 && [...failed.values()].some((one) => isRefusal(one, 'race'))) return onRace()
    setFailures(failed)
  }
  const isPartly = failures.size > 0 && written().length > 0
  return (
    <Dialog title="Review" onClose={isBusy ? undefined : close}>
      {writes.map((write) => (
        <Reviewed write={write} failure={failures.get(write)} />
      ))}
      <Trouble error={error} />
      <div class="actions">
        <Button onClick={close}>{isPartly ? 'Close' : 'Back'}</Button>
        {due.length > 0 && (
          <Button look="main" isBusy={isBusy} onClick={() => run(save)}>
            {isPartly
              ? 'Try the rest again'
              : writes.length === 1
                ? due[0]?.action
                : `${verb} ${plural(due.length, 'entry', 'entries')}`}
          </Button>
        )}
      </div>
    </Dialog>
  )
}

function Reviewed({ write, failure }: { write: Write; failure: unknown }) {
  const {
    seen: { entry, env, history },
    changes,
    loss,
    notes,
    steps,
    action,
  } = write
  const left = steps.filter(({ isDone }) => !isDone).map(({ name }) => name)
  const isBegun = left.length < steps.length
  return (
    <section class="reviewed">
      <h3>
        <code>{entry.id}</code> <Tag env={env} />{' '}
        <small>
          {isBegun
            ? 'Written'
            : changes
              ? history
                ? `follows version ${history.number}`
                : `new ${entry.kind}`
              : action}
        </small>
      </h3>
      {changes && (
        <table>
          <tbody>
            {Array.from(changes, ([name, change]) => (
              <tr key={name}>
                <th scope="row">
                  <code>{name}</code>
                </th>
                <td class="end">{change}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {changes && entry.kind !== 'secret' && (
        <p class={loss ? 'bad' : 'quiet'}>
          {loss ? `Airflow will not be able to use it: ${loss}.` : `Airflow can make a ${entry.kind} of these fields.`}
        </p>
      )}
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
      <Trouble error={failure} owner={entry.catalog?.owner}>
        {isBegun && `The entry is written, but not ${left.join(', ')}.`}
      </Trouble>
    </section>
  )
}
