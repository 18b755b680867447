/**
 * Resolves an edit conflict. Shows the other user's changes next to this user's changes. If both users changed the same
 * field, asks which change to keep.
 */
import { useState } from 'preact/hooks'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { timeText } from '../format.ts'
import { type Edits, overlap } from '../model/fields.ts'
import { Button, Choice } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
interface ConflictProps {
  /** The version that the form showed. */
  readonly seen: number
  readonly now: EntryView
  readonly edits: Edits
  readonly onClose: () => void
  readonly onSettle: (kept: Edits) => void
}

export function EditConflictDialog({ seen, now, edits, onClose, onSettle }: ConflictProps) {
  const [choices, setChoices] = useState<ReadonlyMap<string, 'theirs' | 'mine'>>(new Map())
  const later = now.history.filter(({ version }) => version > seen)
  const isRecorded = later.every(({ fields }) => fields !== undefined)
  const changed = later.flatMap(({ fields = [] }) => fields)
  const contested = [...edits.keys()].filter((name) => changed.some((one) => overlap(one, name)))
  const isOpen = contested.some((name) => !choices.has(name))
  const settle = () => isOpen || onSettle(new Map([...edits].filter(([name]) => choices.get(name) !== 'theirs')))
  const { state, written, history } = now
  if (state !== 'there' || written === undefined) {
    return (
      <Dialog title="Nothing was saved" onClose={() => onSettle(edits)}>
        <p>
          {history[0]?.deletion?.how === 'rename'
            ? 'This entry was renamed while you were editing. Find it in the list, and make your changes there.'
            : 'Someone deleted this entry while you were editing. Undelete it, then review your changes again.'}
        </p>
        <div class="actions">
          <Button look="main" onClick={() => onSettle(edits)}>
            Back to the entry
          </Button>
        </div>
      </Dialog>
    )
  }
  return (
    <Dialog title="Nothing was saved" onClose={onClose}>
      <p>
        {written.by || 'Someone'} saved version {written.version} at {timeText(written.at)}.{' '}
        {!isRecorded && 'It is not known what changed. Only the fields that you edited will be overwritten.'}{' '}
        {contested.length > 0 && 'You both changed some of the same fields. Choose which values to keep.'}
      </p>
      <table>
        <thead>
          <tr>
            <th>Field</th>
            <th>Their change</th>
            <th>Your change</th>
            <th>Keep</th>
          </tr>
        </thead>
        <tbody>
          {[...new Set([...changed, ...edits.keys()])].map((name) => (
            <tr key={name}>
              <th scope="row">
                <code>{name}</code>
              </th>
              <td>{changed.includes(name) ? 'changed' : !isRecorded && 'unknown'}</td>
              <td>{edits.has(name) && (edits.get(name) ? 'changed' : 'removed')}</td>
              <td>
                {contested.includes(name) ? (
                  <Choice<'theirs' | 'mine' | undefined>
                    label={`Value to keep for ${name}`}
                    value={choices.get(name)}
                    options={[
                      ['theirs', 'Theirs'],
                      ['mine', 'Mine'],
                    ]}
                    onChange={(one) => one && setChoices(new Map(choices).set(name, one))}
                  />
                ) : edits.has(name) ? (
                  'mine'
                ) : (
                  'theirs'
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <div class="actions">
        <Button onClick={onClose}>Back</Button>
        <Button look="main" isBusy={isOpen} onClick={settle}>
          Continue from version {written.version}
        </Button>
      </div>
    </Dialog>
  )
}
