/**
 * The "New entry" dialog: asks for the kind, environment, project and name, then opens the entry's form. Nothing is
 * written until the user has reviewed the new entry.
 */
import { useId, useState } from 'preact/hooks'
import { CONNECTION_TYPES, OTHER_CONNECTION_TYPES } from '../../src/airflow/connection-types.ts'
import { entryAddress, go } from '../address.ts'
import {
  declaredElsewhere,
  belongsToOtherProject,
  entryIn,
  findDeclared,
  isDefinedInConfig,
  type Kind,
  nameProblem,
} from '../model/entry.ts'
import { idErrors } from '../model/checks.ts'
import { envVarFinder, envVarNameProblem, newEnvVarEntry } from '../model/env-vars.ts'
import { editOf, type Edits, fieldsOf } from '../model/fields.ts'
import { connectionFrom } from '../model/formats.ts'
import { Button, Choice, Field, Form } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useAction } from '../parts/hooks.ts'
import { Notice, ErrorNotice } from '../parts/notices.tsx'
import { type WritableEnvironments, useDestination } from '../parts/destination.tsx'
import { readEntrySnapshot } from '../vault/catalogs.ts'
import { kv } from '../vault/kv.ts'
import { RequestFailure } from '../vault/request.ts'
import { readOwnCapabilities } from '../vault/session.ts'
import { sharedIdErrors } from '../vault/new-entry-checks.ts'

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

export function NewEntry({ places, onClose }: { places: WritableEnvironments; onClose: () => void }) {
  const { env, catalogs, catalog, controls } = useDestination(places)
  const [kind, setKind] = useState<Kind | 'env'>('connection')
  const [name, setName] = useState('')
  const [type, setType] = useState('postgres')
  const [customType, setCustomType] = useState('')
  const [text, setText] = useState('')
  const [taken, setTaken] = useState<string>()
  const { run, error, isBusy } = useAction()
  const isFromFields = kind === 'connection' && text.trim() === ''
  const openEnvVar = () => {
    const problem = envVarNameProblem(name.trim())
    if (problem !== undefined) throw new Error(problem)
    const listed = envVarFinder(catalog.teams === 'apart' ? [catalog] : catalogs)(name.trim())[0]
    if (listed) setTaken(entryAddress(env, listed.entry))
    else go(entryAddress(env, newEnvVarEntry(catalog)(name.trim())))
  }
  const proceed = async () => {
    setTaken(undefined)
    if (kind === 'env') return openEnvVar()
    const fresh = entryIn(catalog, kind, name.trim())
    const problem = nameProblem(kind, name.trim())
    if (problem !== undefined) throw new Error(problem)
    const connType = type === CUSTOM ? customType.trim() : type
    if (isFromFields && !/^[\w.+-]+$/.test(connType))
      throw new Error('The connection type must be a single word, such as my_api.')
    const data = kind !== 'connection' ? {} : isFromFields ? { conn_type: connType } : connectionFrom(fresh.id, text)
    const entry = findDeclared([catalog], kind, fresh.id) ?? findDeclared(catalogs, kind, fresh.id) ?? fresh
    if (belongsToOtherProject(entry, catalog)) throw new Error(declaredElsewhere(entry))
    const [clash] = [...idErrors(entry, catalogs), ...(await sharedIdErrors(env, entry))]
    if (clash !== undefined) throw new Error(clash)
    const path = kv('data', entry.path)
    if (!(await readOwnCapabilities(env, [path]))('create', path))
      throw new RequestFailure(
        'denied',
        kind !== 'secret' && catalog.newIds && !entry.id.startsWith(catalog.newIds)
          ? `Your role only allows new names that start with ${catalog.newIds}`
          : `You need the create capability on ${path} in ${env}.`,
      )
    if (isDefinedInConfig(entry) || (await readEntrySnapshot(env, entry)).history?.state === 'there')
      return setTaken(entryAddress(env, entry))
    draft = new Map(Array.from(fieldsOf(data), ([field, value]) => [field, editOf(value)]))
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
          hint={`${NAME_HINTS[kind]}${kind !== 'secret' && kind !== 'env' && catalog.newIds ? ` If your role covers only this project, the name must start with ${catalog.newIds}` : ''}`}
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
        <ErrorNotice error={error} owner={catalog.owner} />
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
