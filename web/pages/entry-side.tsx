/**
 * The sidebar of an entry's form: whether Airflow can use the entry, its DAGs, rotation and history, and its state in
 * other environments.
 */
import { useState } from 'preact/hooks'
import { addressOf, entryAddress, parameter, setParameter } from '../address.ts'
import { editedIn, findDeclared, isDefinedInConfig } from '../model/entry.ts'
import { envVarsIn } from '../model/env-vars.ts'
import { unusableReasonFromNames } from '../model/fields.ts'
import { rowsOf } from '../model/form.ts'
import { type Indexed, indexedVersion } from '../model/published.ts'
import type { Reading } from '../model/values.ts'
import { ConnectionTest } from '../parts/connection-test.tsx'
import { Button } from '../parts/controls.tsx'
import { EnvVarList } from '../parts/env-vars.tsx'
import { useLoad } from '../parts/hooks.ts'
import { Age } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { counterpart, type EntrySnapshot } from '../vault/catalogs.ts'
import { differences } from '../vault/compare.ts'
import { isRequestFailure } from '../vault/request.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { prepareCopy, prepareRestore, type Write } from '../vault/writes.ts'
import { messageOf } from '../format.ts'
import { EntryHistory } from './entry-history.tsx'
import { Rotation, UsedBy } from './entry-published.tsx'
import { Section } from './entry-section.tsx'
import { explainDenial, readCurrentCatalogs } from '../vault/current-declarations.ts'
import { isForAirflow, ownEnvVar } from '../../src/hub/env-var-entry.ts'

interface SideProps {
  readonly seen: EntrySnapshot
  readonly type: string
  readonly indexed: Indexed | undefined
  readonly reading: Reading | undefined
  readonly mayRead: boolean
  readonly mayWrite: boolean
  readonly prepare: (make: () => Promise<Write>) => void
}

export function EntrySide(props: SideProps) {
  const { seen, indexed, mayRead, mayWrite, prepare } = props
  const { entry, history } = seen
  // DAG usage and rotation status are not available for an entry that another project shares. They are stored only in
  // that project's index.
  const isOwn = entry.sharedBy === undefined
  const variable = entry.declared && ownEnvVar(entry.declared)
  const restore = (number: number) => {
    setParameter('version', String(number))
    prepare(() => prepareRestore(seen, number))
  }
  return (
    <>
      <div class="side">
        {entry.kind !== 'secret' && (
          <div>
            <InAirflow {...props} />
            {isOwn && <UsedBy seen={seen} indexed={indexed} />}
          </div>
        )}
        <div>
          {variable && isForAirflow(variable) && <UsedBy seen={seen} indexed={indexed} />}
          {isOwn && <EnvVars {...props} />}
          {isOwn && <Rotation seen={seen} indexed={indexed} />}
          {history && (
            <EntryHistory
              history={history}
              onRestore={mayRead && mayWrite && editedIn(entry) !== 'plenum.yaml' ? restore : undefined}
            />
          )}
        </div>
      </div>
      {isOwn && ENVIRONMENTS.length > 1 && (
        <div class="side below">
          <Environments {...props} />
        </div>
      )}
    </>
  )
}

function EnvVars({ seen: { env, entry, history, names } }: SideProps) {
  const { value: catalogs } = useLoad(() => readCurrentCatalogs(env), [history])
  const own = catalogs?.find(({ project }) => project === entry.catalog?.project)
  const variables = envVarsIn((own && findDeclared([own], entry.kind, entry.id)) ?? entry)
  return variables.length === 0 ? null : (
    <Section title="Environment variables">
      <EnvVarList variables={variables} names={names} />
    </Section>
  )
}

function InAirflow({ seen: { env, entry, history, names }, indexed, reading, mayRead }: SideProps) {
  const published = indexedVersion(indexed?.row, history)?.loss
  const loss = reading ? reading.loss : (published ?? unusableReasonFromNames(entry, names))
  const isChecked = reading !== undefined || published !== undefined
  const lookup = addressOf(`${env}/look-up/${entry.kind}/${entry.id}`, { project: parameter('project') })
  return (
    <Section title="Airflow" aside={<a href={lookup}>Look it up</a>}>
      {history?.state !== 'there' ? (
        <p>Airflow will not find this entry in Vault.</p>
      ) : (
        <>
          {loss ? (
            <p class="bad">Airflow cannot use it: {loss}.</p>
          ) : (
            <p>
              {isChecked ? `Valid ${entry.kind} format` : 'Valid field names, values not checked'}{' '}
              <span class="quiet">(provider {entry.airflow.provider})</span>
            </p>
          )}
          {mayRead && entry.sharedBy === undefined && <ConnectionTest key={history.number} env={env} entry={entry} />}
        </>
      )}
    </Section>
  )
}

function Environments(props: SideProps) {
  const { seen, mayRead } = props
  const [compared, setCompared] = useState<EntrySnapshot>()
  const compare = seen.history?.state === 'there' && mayRead && sessions.size > 1 && (
    <Button look="link" onClick={() => setCompared(seen)}>
      Compare values
    </Button>
  )
  return (
    <Section title="Other environments" aside={compare}>
      {ENVIRONMENTS.filter((other) => other !== seen.env).map((other) =>
        sessions.has(other) ? (
          <OtherEnvironment key={other} {...props} env={other} isCompared={compared === seen} />
        ) : (
          <div key={other} class="apart">
            {other}
            <SignInLink env={other} />
          </div>
        ),
      )}
    </Section>
  )
}

function OtherEnvironment({
  env,
  seen,
  type,
  isCompared,
  mayWrite,
  prepare,
}: SideProps & { env: string; isCompared: boolean }) {
  const { entry, names } = seen
  const { value, error } = useLoad(async () => {
    const other = await counterpart(env, entry).catch((cause: unknown) => explainDenial(env, entry, cause))
    return {
      other,
      differing: isCompared && other.history?.state === 'there' ? await differences(seen, other) : undefined,
    }
  }, [isCompared])
  const { other, differing } = value ?? {}
  const same = rowsOf(entry, type, names).filter(
    ({ name, isSecret }) => isSecret && names.includes(name) && differing?.includes(name) === false,
  )
  const history = other?.history
  return (
    <div class="fact">
      <a href={entryAddress(env, entry)}>{env}</a>
      <span class="quiet">
        {error !== undefined && (
          <span title={messageOf(error)}>
            {isRequestFailure(error, 'denied')
              ? 'no access'
              : isRequestFailure(error, 'absent')
                ? 'missing'
                : 'unavailable'}
          </span>
        )}
        {!other && error === undefined && <span class="bar" />}
        {other && history?.state !== 'there' && <span class="warn">{history?.state ?? 'missing'}</span>}
        {history?.state === 'there' && !differing && `v${history.number}`}
        {same.length > 0 && (
          <div class="warn">
            same {same.map(({ name }) => name).join(', ')} as {seen.env}
          </div>
        )}
        {differing && (differing.length === 0 ? 'identical' : `different ${differing.join(', ')}`)}
      </span>
      {other && history?.state === 'there' && (
        <>
          {mayWrite && !isDefinedInConfig(entry) && seen.history?.state !== 'there' && (
            <Button look="link" onClick={() => prepare(() => prepareCopy(other, seen.env))}>
              Copy from {env}
            </Button>
          )}
          <Age of={history} />
        </>
      )}
    </div>
  )
}
