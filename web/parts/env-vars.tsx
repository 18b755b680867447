/** Shows the variables under `env_vars` that have an entry's value. */
import { WHOLE_URL } from '../../src/base/text/whole-url.ts'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { sentence } from '../format.ts'
import { overlap } from '../model/fields.ts'
import { Prose } from './notices.tsx'
export function EnvVarList({ entry: { variables = [], fields, restartNotes } }: { entry: EntryView }) {
  const hasField = (field: string) =>
    fields.some(({ name, isSet }) => isSet && (field === WHOLE_URL || overlap(name, field)))
  return (
    <>
      {variables.map(({ name, field, isFile }) => (
        <p key={name}>
          <code>{name}</code>{' '}
          <span class="quiet">
            {field !== name && field !== 'value' && `from the field ${field}`} {isFile && '(as a file)'}
          </span>{' '}
          {!hasField(field) && <span class="warn">(no value)</span>}
        </p>
      ))}
      {restartNotes.map((note) => (
        <p key={note} class="quiet">
          <Prose text={sentence(`After a change, ${note}`)} />
        </p>
      ))}
    </>
  )
}
