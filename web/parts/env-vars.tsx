/** Shows the variables under `env_vars`: those of one entry, or the result of looking up a name. */
import { WHOLE_URL } from '../../src/base/text/whole-url.ts'
import type { EnvVar } from '../../src/hub/hub.ts'
import { isForAirflow } from '../../src/hub/env-vars.ts'
import { entryAddress } from '../address.ts'
import { type Listed, restartText } from '../model/env-vars.ts'
import { overlap } from '../model/fields.ts'
import { readEntrySnapshot } from '../vault/catalogs.ts'
import { useLoad } from './hooks.ts'
import { Pending, Prose } from './notices.tsx'
import { isPointer } from '../../src/hub/env-var-entry.ts'

const hasField = (names: readonly string[], { field }: EnvVar) =>
  names.some((name) => field === WHOLE_URL || overlap(name, field))

export function EnvVarList({ variables, names }: { variables: readonly EnvVar[]; names: readonly string[] }) {
  return (
    <>
      {variables.map((one) => (
        <p key={one.name}>
          <code>{one.name}</code>{' '}
          <span class="quiet">
            {one.field !== one.name && one.field !== 'value' && `from the field ${one.field}`}{' '}
            {one.isFile && '(as a file)'}
          </span>{' '}
          {!hasField(names, one) && <span class="warn">(no value)</span>}
        </p>
      ))}
      <p class="quiet">
        <Prose text={`After a change, ${restartText(variables)}`} />
      </p>
    </>
  )
}

export function EnvVarVerdict({ env, listed }: { env: string; listed: Listed }) {
  const { name, field, entry } = listed
  const seen = useLoad(() => readEntrySnapshot(env, entry))
  const isMissing = seen.value !== undefined && !hasField(seen.value.names, listed)
  return (
    <div class={isMissing ? 'verdict lost' : 'verdict'} role="status">
      <h2>
        <code>{name}</code> is an environment variable{isMissing && ` without a value in ${env}`}
      </h2>
      <p>
        {!isPointer(listed) ? (
          <a href={entryAddress(env, entry)}>Open {name}</a>
        ) : (
          <>
            It comes from the field <code>{field}</code> of <a href={entryAddress(env, entry)}>{entry.id}</a>
          </>
        )}
        .{' '}
        <Prose
          text={
            isForAirflow(listed)
              ? `A DAG of ${entry.project} reads it with \`os.environ["${name}"]\`.`
              : 'Airflow does not get it.'
          }
        />
      </p>
      <Pending of={seen} />
      <p class="quiet">
        <Prose
          text={`Not checked in running programs: use \`plenum verify -e ${env}\`. After a change, ${restartText([listed])}`}
        />
      </p>
    </div>
  )
}
