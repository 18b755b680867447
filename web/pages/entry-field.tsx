/**
 * One row of an entry's form.
 *
 * The input's `value` is always a complete stored value or text that the user typed. Masking dots and truncated host
 * names go in the input's `placeholder` instead, so that they cannot be saved by accident.
 */
import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import { generateFernetKey, generateValue } from '../../src/core/apply/generate.ts'
import { alphabetOf } from '../../src/hub/alphabets.ts'
import type { Reference } from '../../src/hub/hub.ts'
import { entryAddress } from '../address.ts'
import { declaredEntries, isDefinedInConfig, isEditable, sourceOf } from '../model/entry.ts'
import { type Edit, editOf, type Edits, readEdit } from '../model/fields.ts'
import { type FormRow, isUri } from '../model/form.ts'
import { isWhole, type KnownValue, type KnownValues, mayBeSetting, SUMMARIZED } from '../model/values.ts'
import { Button, PRIVATE } from '../parts/controls.tsx'
import { useLoad } from '../parts/hooks.ts'
import { Countdown, type Revealed } from '../parts/values.tsx'
import type { EntrySnapshot } from '../vault/catalogs.ts'
import { readCatalogs } from '../vault/read-catalogs.ts'

const DOTS = '••••••••'
const DEFAULT_RECIPE = { length: 32, alphabet: alphabetOf('alphanumeric') ?? '' }
const random = (bytes: number) => crypto.getRandomValues(new Uint8Array(bytes))

export interface FormProps {
  readonly seen: EntrySnapshot
  readonly type: string
  readonly known: KnownValues
  readonly showsSettings: boolean
  readonly revealed: Revealed | undefined
  readonly edits: Edits
  readonly mayRead: boolean
  readonly mayWrite: boolean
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
  const { row, partOf, seen, type, known, showsSettings, revealed, edits, mayRead, mayWrite } = props
  const { name, label } = row
  const { entry } = seen
  const isSet = seen.names.includes(name)
  const edit = edits.get(name)
  const isRevealed = revealed?.name === name && (revealed.value !== undefined || edit !== undefined)
  const stored: KnownValue | undefined =
    isRevealed && revealed.value !== undefined ? { value: revealed.value, certainty: 'read' } : known.get(name)
  const isSecret = isSet && !isWhole(known.get(name)) && (showsSettings || !mayBeSetting(entry, type, name))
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
  if (mayWrite && partOf === undefined && isEditable(entry, name))
    return (
      <EditableRow
        {...props}
        stored={stored}
        missing={isSet ? missing : ''}
        isMasked={isMasked && !isRevealed}
        secretActions={secretActions}
      />
    )

  const source = sourceOf(entry, name)
  const text = stored && editOf(stored.value).text
  const declared = entry.declared?.fields[name]
  const literal = declared?.kind === 'literal' ? editOf(declared.value).text : undefined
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
        {(partOf || isDefinedInConfig(entry)) && !(literal !== undefined && literal !== text) && (
          <span>{partOf ? `Part of ${partOf}` : <Source env={seen.env} source={source} />}</span>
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
  readonly stored: KnownValue | undefined
  /** The placeholder for a value that is not shown. */
  readonly missing: string
  readonly isMasked: boolean
  readonly secretActions: ComponentChildren
}

function EditableRow({ row, seen, stored, missing, isMasked, secretActions, edits, onEdits, onReview }: EditableProps) {
  const id = useId()
  const { name, label, canGenerate } = row
  const { entry } = seen
  const source = sourceOf(entry, name)
  const isSet = seen.names.includes(name)
  const before = isWhole(stored) ? editOf(stored.value) : undefined
  const shortened = stored?.certainty === 'shortened' ? editOf(stored.value).text : undefined
  const edit = edits.get(name)
  const now = edit === null ? undefined : (edit ?? before)
  const isJson = now?.isJson ?? row.isJson
  const put = (next: Edit | undefined) =>
    onEdits(new Map(next === undefined ? [...edits].filter(([one]) => one !== name) : [...edits, [name, next]]))
  // Retyping the displayed value normally cancels the edit. A `reported` value is the exception: it comes from metadata
  // or plenum.yaml, so Vault may have a different value.
  const write = (text: string) =>
    put(stored?.certainty !== 'reported' && text === (before?.text ?? '') ? undefined : { text, isJson })
  const generate = () => {
    const made =
      entry.declared?.isFernetKey === true && name === 'value'
        ? generateFernetKey(random)
        : generateValue(source?.kind === 'generate' ? source : DEFAULT_RECIPE, random)
    put({ text: made.reveal(), isJson: false })
  }
  const reading = edit && readEdit(entry.kind, name, edit)
  const problem = reading && 'problem' in reading ? reading.problem : undefined
  const isCompound = entry.kind === 'connection' && (name === 'extra' || isUri([name]))
  const rule = entry.declared?.rotate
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
        aria-invalid={problem !== undefined}
        aria-describedby={problem && `${id}-problem`}
        onInput={(event) => write(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return
          event.preventDefault()
          onReview()
        }}
      />
      <span class="beside">
        {secretActions}
        {(canGenerate || source?.kind === 'generate') && !isCompound && (
          <Action text="Generate" row={row} onClick={generate} />
        )}
        {edit && row.isExtra && (
          <label>
            <input type="checkbox" checked={isJson} onChange={() => put({ ...edit, isJson: !isJson })} /> JSON
          </label>
        )}
        {isSet && edit !== undefined && <Action text="Undo" row={row} onClick={() => put(undefined)} />}
        {isSet &&
          edit === undefined &&
          !isDefinedInConfig(entry) &&
          name !== 'conn_type' &&
          name !== 'value' &&
          !row.isRequired && <Action text="Remove" row={row} onClick={() => put(null)} />}
      </span>
      {problem && (
        <small id={`${id}-problem`} class="bad">
          {problem}
        </small>
      )}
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

function Source({ env, source }: { env: string; source: Reference | undefined }) {
  if (source === undefined) return 'Not in plenum.yaml'
  if (source.kind === 'env')
    return (
      <>
        From <code>{source.name}</code>
      </>
    )
  if (source.kind === 'file')
    return (
      <>
        From the file <code>{source.path}</code>
      </>
    )
  if (source.kind === 'vault')
    return (
      <>
        From {source.field} of <Origin env={env} path={source.path} />
      </>
    )
  return source.kind === 'literal' ? 'From plenum.yaml' : 'Stored only in Vault'
}

/** Shows a Vault path, as a link if it is an entry that the user can see. */
function Origin({ env, path }: { env: string; path: string }) {
  const { value = [] } = useLoad(() => readCatalogs(env))
  const entry = declaredEntries(value).find((one) => one.path === path)
  return entry ? <a href={entryAddress(env, entry)}>{entry.id}</a> : <code>{path}</code>
}
