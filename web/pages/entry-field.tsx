/**
 * One row of an entry's form.
 *
 * The input's `value` is always a complete stored value or text that the user typed. Masking dots and truncated host
 * names go in the input's `placeholder` instead, so that they cannot be saved by accident.
 */
import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import { generateFernetKey } from '../../src/core/apply/generate.ts'
import { generateValue } from '../../src/core/apply/index.ts'
import type { EntryView, FieldView } from '../../src/features/ui/routes/entry.ts'
import { alphabetOf } from '../../src/hub/alphabets.ts'
import { type Edit, type Edits, type KnownValue, type KnownValues, isWhole } from '../model/fields.ts'
import { type FormRow, isUri } from '../model/form.ts'
import { Button, PRIVATE } from '../parts/controls.tsx'
import { Countdown, type Revealed } from '../parts/values.tsx'

const DOTS = '••••••••'
/** The fields that Plenum records in a connection's metadata. */
const SUMMARIZED = ['conn_type', 'host', 'port']
const DEFAULT_RECIPE = { length: 32, alphabet: alphabetOf('alphanumeric') ?? '' }
const random = (bytes: number) => crypto.getRandomValues(new Uint8Array(bytes))

export interface FormProps {
  readonly entry: EntryView
  readonly type: string
  readonly known: KnownValues
  readonly showsSettings: boolean
  readonly revealed: Revealed | undefined
  readonly edits: Edits
  readonly onEdits: (edits: Edits) => void
  readonly onReview: () => void
  readonly onReveal: (name: string) => void
  readonly onHide: () => void
  readonly onCopy: (name: string) => void
}

interface RowProps extends FormProps {
  readonly row: FormRow
  /** The value that contains this field (the URI or `extra`), if the field is not stored separately. */
  readonly partOf: string | undefined
}

export function FieldRow(props: RowProps) {
  const { row, partOf, entry, known, showsSettings, revealed, edits } = props
  const { name, label } = row
  const field = entry.fields.find((one) => one.name === name)
  const { isSet = false, isEditable = !entry.isDefined, source, literal } = field ?? {}
  const mayRead = entry.may.read
  const edit = edits.get(name)
  const isRevealed = revealed?.name === name && (revealed.value !== undefined || edit !== undefined)
  const stored: KnownValue | undefined =
    isRevealed && revealed.value !== undefined ? { text: revealed.value, certainty: 'read' } : known.get(name)
  const isSecret = isSet && !isWhole(known.get(name)) && (showsSettings || !field?.mayBeSetting)
  // For an Airflow variable, mask the input only if the variable's name suggests a secret.
  const isMasked = row.isSecret || (isSecret && entry.kind === 'connection')
  const missing = isSecret ? DOTS : SUMMARIZED.includes(name) ? 'Not known' : 'Hidden'
  const secretActions = (
    <>
      {(isRevealed || (edit === undefined ? isSecret && mayRead : edit !== null && isMasked)) && (
        <Button
          look="link"
          shortcut="v"
          label={`${isRevealed ? 'Hide' : 'Reveal'} ${label}`}
          onClick={isRevealed ? props.onHide : () => props.onReveal(name)}
        >
          {isRevealed ? (
            <>
              Hide (<Countdown until={revealed.until} />)
            </>
          ) : (
            'Reveal'
          )}
        </Button>
      )}
      {isSecret && mayRead && edit === undefined && <Action text="Copy" row={row} onClick={() => props.onCopy(name)} />}
    </>
  )
  if (entry.may.write && partOf === undefined && isEditable)
    return (
      <EditableRow
        {...props}
        field={field}
        stored={stored}
        missing={isSet ? missing : ''}
        isMasked={isMasked && !isRevealed}
        secretActions={secretActions}
      />
    )

  const text = stored?.text
  return (
    <div class="line" role="group" aria-label={`${label} field`}>
      <span class="label" title={name}>
        {label}
      </span>
      {text === undefined ? (
        <span class="value quiet">{isSet || partOf ? missing : 'Not set'}</span>
      ) : (
        <code class="value" translate={false}>
          {text}
        </code>
      )}
      <span class="beside">
        {secretActions}
        {(partOf || entry.isDefined) && !(literal !== undefined && literal !== text) && (
          <span>{partOf ? `Part of ${partOf}` : sourceText(source, isEditable)}</span>
        )}
      </span>
      {literal !== undefined && literal !== text && (
        <small class="declared">
          plenum.yaml declares <code translate={false}>{literal}</code>
        </small>
      )}
    </div>
  )
}

interface EditableProps extends RowProps {
  readonly field: FieldView | undefined
  readonly stored: KnownValue | undefined
  /** The placeholder for a value that is not shown. */
  readonly missing: string
  readonly isMasked: boolean
  readonly secretActions: ComponentChildren
}

function EditableRow(props: EditableProps) {
  const { row, entry, field, stored, missing, isMasked, secretActions, edits, onEdits, onReview } = props
  const id = useId()
  const { name, label, canGenerate } = row
  const { isSet = false, recipe } = field ?? {}
  const before = isWhole(stored) ? stored : undefined
  const shortened = stored?.certainty === 'shortened' ? stored.text : undefined
  const edit = edits.get(name)
  const now = edit === null ? undefined : (edit ?? before)
  const isJson = edit?.isJson ?? row.isJson
  const put = (next: Edit | undefined) =>
    onEdits(new Map(next === undefined ? [...edits].filter(([one]) => one !== name) : [...edits, [name, next]]))
  // Retyping the displayed value normally cancels the edit. A `reported` value is the exception: it comes from metadata
  // or plenum.yaml, so Vault may have a different value.
  const write = (text: string) =>
    put(
      stored?.certainty !== 'reported' && text === (before?.text ?? '')
        ? undefined
        : { ...(row.isJson && { isJson }), ...edit, text },
    )
  const generate = () => {
    const made =
      entry.isFernetKey && name === 'value'
        ? generateFernetKey(random)
        : generateValue(recipe ?? DEFAULT_RECIPE, random)
    put({ text: made.reveal(), isJson: false })
  }
  const isCompound = entry.kind === 'connection' && (name === 'extra' || isUri([name]))
  const { rule } = entry
  const isRotated = edit && isSet && rule?.field === name && rule.by !== 'generate'
  // Use a textarea, because an input element would drop the line breaks of a pasted key.
  return (
    <div class={edit === undefined ? 'line' : 'line changed'}>
      <label class="label" for={id} title={name}>
        {label}
      </label>
      <textarea
        {...PRIVATE}
        id={id}
        rows={1}
        aria-keyshortcuts="e"
        class={isMasked && edit ? `masked ${isCompound ? 'whole' : ''}` : undefined}
        placeholder={edit === null ? 'Will be removed' : before ? '' : (shortened ?? missing)}
        value={now?.text ?? ''}
        onInput={(event) => write(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return
          event.preventDefault()
          onReview()
        }}
      />
      <span class="beside">
        {secretActions}
        {(canGenerate || recipe) && !isCompound && <Action text="Generate" row={row} onClick={generate} />}
        {edit && row.isExtra && (
          <label>
            <input type="checkbox" checked={isJson} onChange={() => put({ ...edit, isJson: !isJson })} /> JSON
          </label>
        )}
        {isSet && edit !== undefined && <Action text="Undo" row={row} onClick={() => put(undefined)} />}
        {isSet && edit === undefined && !entry.isDefined && name !== 'conn_type' && name !== 'value' && (
          <Action text="Remove" row={row} onClick={() => put(null)} />
        )}
      </span>
      {isRotated && <small>This field has a rotation rule. Saving updates only Vault, not the target service.</small>}
    </div>
  )
}

function Action({ text, row, onClick }: { text: string; row: FormRow; onClick: () => void }) {
  return (
    <Button look="link" label={`${text} ${row.label}`} onClick={onClick}>
      {text}
    </Button>
  )
}

function sourceText(source: string | undefined, isEditable: boolean): string {
  if (source === undefined) return 'Not in plenum.yaml'
  return isEditable ? 'Stored only in Vault' : `From ${source}`
}
