/** An entry's form: its field rows and the "Add a field" dialog. */
import { useState } from 'preact/hooks'
import { formOf } from '../../src/airflow/index.ts'
import { isEnvVarEntry } from '../../src/hub/env-var-entry.ts'
import { joinFieldPath } from '../../src/hub/index.ts'
import { overlap } from '../model/fields.ts'
import { type FormRow, isUri, rowsOf } from '../model/form.ts'
import { Button, Field, Form } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { Notice } from '../parts/notices.tsx'
import { FieldRow, type FormProps } from './entry-field.tsx'

export function EntryForm(props: FormProps) {
  const { entry, type, known, edits } = props
  const mayWrite = entry.may.write
  const [added, setAdded] = useState([...edits.keys()])
  const [key, setKey] = useState<string>()
  const names = [...entry.fields.map(({ name }) => name), ...added, ...edits.keys()]
  // Some of a connection's fields are not stored separately, but inside the URI or `extra`.
  const whole = isUri(names) ? 'the URI' : names.includes('extra') ? 'extra' : undefined
  const parts = new Map([...known.keys()].flatMap((name) => (whole && !names.includes(name) ? [[name, whole]] : [])))
  const present = [...names, ...parts.keys()]
  const rows = rowsOf(entry, type, present).filter(({ name }) => mayWrite || present.includes(name))
  const line = (row: FormRow) => <FieldRow key={row.name} {...props} row={row} partOf={parts.get(row.name)} />
  const extra = rows.filter(({ isExtra }) => isExtra)
  const isConnection = entry.kind === 'connection'
  const mayAdd =
    mayWrite &&
    !entry.isDefined &&
    (isConnection ? !names.includes('extra') && !isUri(names) : entry.kind === 'secret' && !isEnvVarEntry(entry))
  const fresh = joinFieldPath([...(isConnection ? ['extra'] : []), key?.trim() ?? ''])
  const isTaken = names.some((name) => overlap(name, fresh))
  const add = () => {
    if (isTaken || !key?.trim()) return
    setAdded([...added, fresh])
    setKey(undefined)
  }
  const form = formOf(type)
  return (
    <div class={entry.kind === 'variable' || isEnvVarEntry(entry) ? 'fields wide' : 'fields'}>
      {rows.filter(({ isExtra }) => !isExtra).map(line)}
      {extra.length > 0 && <h2>{form.extraLabel}</h2>}
      {extra.map(line)}
      {mayAdd && (
        <Button look="link" onClick={() => setKey('')}>
          Add a field
        </Button>
      )}
      {key !== undefined && (
        <Dialog title={`Add a field${isConnection ? ' to extra' : ''}`} onClose={() => setKey(undefined)}>
          <Form onSubmit={add}>
            <Field
              label="Name"
              value={key}
              onChange={setKey}
              hint={
                form.extra.length > 0
                  ? `Known keys for ${form.title}: ${form.extra.map(({ name }) => name).join(', ')}.`
                  : undefined
              }
            />
            {isTaken && <Notice tone="warn">This field already exists.</Notice>}
            <div class="actions">
              <Button onClick={() => setKey(undefined)}>Cancel</Button>
              <Button look="main">Add field</Button>
            </div>
          </Form>
        </Dialog>
      )}
    </div>
  )
}
