/**
 * The "New entry" dialog: asks for the kind, environment, project and name, then opens the entry's form. Nothing is
 * written until the user has reviewed the new entry.
 */
import { useId, useState } from 'preact/hooks'
import { CONNECTION_TYPES, OTHER_CONNECTION_TYPES } from '../../src/airflow/connection-types.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { readConnectionText } from '../../src/hub/connection-text.ts'
import { textOf } from '../../src/hub/index.ts'
import { entryAddress, go } from '../address.ts'
import { warningText } from '../format.ts'
import type { Kind } from '../model/entry.ts'
import type { Edits } from '../model/fields.ts'
import { Button, Choice, Field, Form } from '../parts/controls.tsx'
import { type Destinations, useDestination } from '../parts/destination.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useAction } from '../parts/hooks.ts'
import { ErrorNotice, Notice } from '../parts/notices.tsx'
import { ask } from '../vault/api.ts'
import { RequestFailure } from '../vault/request.ts'

let draft: Edits | undefined

/**
 * Returns and clears the values that the user entered in the "New entry" dialog. They reach the Entry screen through
 * memory, because a URL must never contain a value.
 */
export function takeDraft(): Edits {
  const taken = draft
  draft = undefined
  return taken ?? new Map()
}

const KINDS = [
  ['connection', 'Connection'],
  ['variable', 'Variable'],
  ['env', 'Environment variable'],
  ['secret', 'Service secret'],
] as const

const NAME_HINTS: Readonly<Record<Kind | 'env', string>> = {
  env: 'The name that programs read, such as API_KEY.',
  connection: 'The conn_id that DAGs use.',
  variable: 'The key that DAGs pass to Variable.get.',
  secret: 'For the project’s own services. Airflow cannot read it.',
}

export function NewEntry({ onClose, ...destinations }: Destinations & { onClose: () => void }) {
  const { env, project, controls } = useDestination(destinations)
  const [kind, setKind] = useState<Kind | 'env'>('connection')
  const [name, setName] = useState('')
  const [type, setType] = useState('postgres')
  const [customType, setCustomType] = useState('')
  const [text, setText] = useState('')
  const [taken, setTaken] = useState<string>()
  const { run, error, isBusy } = useAction()
  const isFromFields = kind === 'connection' && text.trim() === ''
  const proceed = async () => {
    setTaken(undefined)
    const connType = type === CUSTOM ? customType.trim() : type
    if (isFromFields && !/^[\w.+-]+$/.test(connType))
      throw new Error('The connection type must be a single word, such as my_api.')
    const id = kind === 'secret' ? `${project.name}/${name.trim()}` : name.trim()
    const edits = isFromFields
      ? new Map([['conn_type', { text: connType }]])
      : kind === 'connection' && editsOf(id, text)
    const entry = await ask(env, 'entry', { kind, id, project: project.name })
    if (entry.state === 'there' || entry.isDefined || (entry.isDeclared && entry.project !== project.name))
      return setTaken(entryAddress(env, entry))
    if (entry.refusal) throw new RequestFailure('refused', warningText(entry.refusal))
    draft = edits || undefined
    go(entryAddress(env, entry))
  }
  return (
    <Dialog title="New entry" onClose={onClose}>
      <Form onSubmit={() => run(proceed)}>
        <Choice<Kind | 'env'> label="Kind" value={kind} options={KINDS} onChange={setKind} />
        {controls}
        <Field
          label="Name"
          value={name}
          onChange={setName}
          hint={`${NAME_HINTS[kind]}${kind !== 'secret' && kind !== 'env' && project.newIds ? ` With your role, the name must start with ${project.newIds}` : ''}`}
        />
        {isFromFields && (
          <div class={type === CUSTOM ? 'pair' : undefined}>
            <TypeSelect value={type} onChange={setType} />
            {type === CUSTOM && <Field label="Custom type" value={customType} onChange={setCustomType} />}
          </div>
        )}
        {kind === 'connection' && (
          <Field
            label="URI or JSON"
            isSecret
            isOptional
            hint="Optional. Paste a connection URI or Airflow’s JSON to fill in the type and the fields."
            value={text}
            onChange={setText}
          />
        )}
        {taken && (
          <Notice tone="warn">
            <span>
              This name already exists. Choose another, or <a href={taken}>open that entry</a>.
            </span>
          </Notice>
        )}
        <ErrorNotice error={error} owner={project.owner} />
        <div class="actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button look="main" isBusy={isBusy}>
            Continue
          </Button>
        </div>
      </Form>
    </Dialog>
  )
}

/** Fills the form from a URI or JSON, which is read as `plenum add` reads it. */
function editsOf(id: string, text: string): Edits {
  const reading = readConnectionText(id, sensitive(text))
  if ('problem' in reading) throw new Error(warningText({ text: reading.problem, hint: reading.hint }))
  return new Map(
    [...reading.fields].map(([name, value]) => [
      name,
      { text: textOf(value).reveal(), isJson: typeof value.reveal() !== 'string' },
    ]),
  )
}

const CUSTOM = ''

const TYPE_GROUPS = [
  ['Common', CONNECTION_TYPES.toSorted()],
  ['More providers', OTHER_CONNECTION_TYPES],
] as const

function TypeSelect({ value, onChange }: { value: string; onChange: (type: string) => void }) {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>Type</label>
      <select id={id} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        <option value={CUSTOM}>Other…</option>
        {TYPE_GROUPS.map(([label, types]) => (
          <optgroup key={label} label={label}>
            {types.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </optgroup>
        ))}
      </select>
    </div>
  )
}
