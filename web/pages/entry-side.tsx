/** Beside the form: what Airflow makes of the entry, the same entry in other environments, and its versions. */
import { useState } from 'preact/hooks'
import { describeFields, describeVia } from '../../src/hub/change-authors.ts'
import { addressOf, entryAddress, here, parameter, setParameter } from '../address.ts'
import { declaredType, editedIn, isDecided, type Written } from '../model/entry.ts'
import { dataOf, type Fields, lossByNames, lossOf } from '../model/fields.ts'
import { rowsOf } from '../model/form.ts'
import { Button } from '../parts/controls.tsx'
import { useLoad } from '../parts/hooks.ts'
import { Age } from '../parts/notices.tsx'
import { counterpart, type Seen } from '../vault/catalogs.ts'
import { differences } from '../vault/compare.ts'
import { isRefusal } from '../vault/request.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { copying, restoring, type Write } from '../vault/writes.ts'
import { messageOf, timeText } from '../words.ts'

interface SideProps {
  readonly seen: Seen
  readonly shown: Fields | undefined
  readonly mayRead: boolean
  readonly mayWrite: boolean
  readonly prepare: (make: () => Promise<Write>) => void
}

export function EntrySide(props: SideProps) {
  const { seen, shown, mayRead, mayWrite, prepare } = props
  const { env, entry, history, names } = seen
  const [compared, setCompared] = useState<Seen>()
  const isThere = history?.state === 'there'
  const loss = shown ? lossOf(entry, dataOf(shown)) : lossByNames(entry, names)
  const sharedWith = entry.declared?.sharedWith ?? []
  const restore = (number: number) => {
    setParameter('version', String(number))
    prepare(() => restoring(seen, number))
  }
  return (
    <div class="side">
      {entry.kind !== 'secret' && (
        <section>
          <div class="apart">
            <h2>Airflow</h2>
            <a href={addressOf(`${env}/look-up/${entry.kind}/${entry.id}`, { project: parameter('project') })}>
              Look it up
            </a>
          </div>
          <p class={isThere && loss ? 'bad' : undefined}>
            {!isThere
              ? 'Airflow does not find it in Vault.'
              : loss
                ? `Airflow cannot use it: ${loss}.`
                : `Airflow can make a ${entry.kind} of version ${history.number}.`}
          </p>
          {isThere && (
            <p class="quiet">
              Judged by {shown ? 'its values' : 'the names of its fields'}, for provider {entry.airflow.provider}
            </p>
          )}
        </section>
      )}
      {ENVIRONMENTS.length > 1 && (
        <section>
          <div class="apart">
            <h2>Other environments</h2>
            {isThere && mayRead && sessions.size > 1 && (
              <Button look="link" onClick={() => setCompared(seen)}>
                Compare values
              </Button>
            )}
          </div>
          {ENVIRONMENTS.filter((other) => other !== env).map((other) =>
            sessions.has(other) ? (
              <Elsewhere key={other} {...props} env={other} isCompared={compared === seen} />
            ) : (
              <div key={other} class="apart">
                {other}
                <a href={addressOf('sign-in', { env: other, to: here() })}>Sign in</a>
              </div>
            ),
          )}
        </section>
      )}
      {history && (
        <section>
          <div class="apart">
            <h2>Versions</h2>
          </div>
          {history.versions.map((version) => (
            <div key={version.number} class="fact" aria-current={parameter('version') === String(version.number)}>
              <span>{version.number}</span>
              <span class="author">
                {[(version.origin ?? version).by, version.state !== 'there' && version.state]
                  .filter(Boolean)
                  .join(', ')}
                <span class="quiet">{changeText(version.origin ?? version)}</span>
                {version.origin && <span class="quiet">{copyText(version)}</span>}
              </span>
              {mayRead &&
                mayWrite &&
                editedIn(entry) !== 'plenum.yaml' &&
                version.state === 'there' &&
                version.number < history.number && (
                  <Button
                    look="link"
                    label={`Restore version ${version.number}`}
                    onClick={() => restore(version.number)}
                  >
                    Restore
                  </Button>
                )}
              <Age of={version} />
            </div>
          ))}
          {history.versions.some((version) => (version.origin ?? version).reported === undefined) && (
            <p class="quiet">
              No record: written outside Plenum or by an older Plenum, or the record was not kept. See Vault's audit
              log.
            </p>
          )}
        </section>
      )}
      <section>
        <div class="apart">
          <h2>Access</h2>
          <a href={addressOf(`${env}/access`, { find: entry.path })}>Who can read it</a>
        </div>
        {entry.catalog?.owner && <p class="quiet">It belongs to {entry.catalog.owner}.</p>}
        {sharedWith.length > 0 && (
          <p class="quiet">It is shared with {sharedWith === 'all' ? 'all teams' : sharedWith.join(', ')}.</p>
        )}
      </section>
    </div>
  )
}

function copyText({ at, by = 'unknown', reported = {} }: Written): string {
  return `copied by ${by} via ${describeVia(reported)}, ${timeText(at)}`
}

function changeText({ reported }: Written): string {
  if (reported === undefined) return 'no record'
  return [describeVia(reported), describeFields(reported, 4)].filter(Boolean).join(': ')
}

function Elsewhere({ env, seen, isCompared, mayWrite, prepare }: SideProps & { env: string; isCompared: boolean }) {
  const { entry, names } = seen
  const { value, error } = useLoad(async () => {
    const other = await counterpart(env, entry)
    return {
      other,
      differing: isCompared && other.history?.state === 'there' ? await differences(seen, other) : undefined,
    }
  }, [isCompared])
  const { other, differing } = value ?? {}
  const same = rowsOf(entry, declaredType(entry) ?? '', names).filter(
    ({ name, isSecret }) => isSecret && names.includes(name) && differing?.includes(name) === false,
  )
  const history = other?.history
  return (
    <div class="fact">
      <a href={entryAddress(env, entry)}>{env}</a>
      <span class="quiet">
        {error !== undefined && (
          <span title={messageOf(error)}>
            {isRefusal(error, 'denied') ? 'no access' : isRefusal(error, 'absent') ? 'missing' : 'no answer'}
          </span>
        )}
        {other && history?.state !== 'there' && (history?.state ?? 'missing')}
        {same.length > 0 && (
          <div class="warn">
            same {same.map(({ name }) => name).join(', ')} as {seen.env}
          </div>
        )}
        {differing && (differing.length === 0 ? 'nothing differs' : `other ${differing.join(', ')}`)}
      </span>
      {other && history?.state === 'there' && (
        <>
          {mayWrite && !isDecided(entry) && seen.history?.state !== 'there' && (
            <Button look="link" onClick={() => prepare(() => copying(other, seen.env))}>
              Copy from {env}
            </Button>
          )}
          <Age of={history} />
        </>
      )}
    </div>
  )
}
