/**
 * The sidebar of an entry's form: whether Airflow can use the entry, its DAGs, rotation and history, and its state in
 * other environments.
 */
import { useState } from 'preact/hooks'
import type { EntryChange } from '../../src/features/ui/routes/change.ts'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { addressOf, entryAddress, setParameter } from '../address.ts'
import { messageOf, sentence } from '../format.ts'
import { entryName } from '../model/entry.ts'
import { ConnectionTest } from '../parts/connection-test.tsx'
import { Button } from '../parts/controls.tsx'
import { EnvVarList } from '../parts/env-vars.tsx'
import { useLoad } from '../parts/hooks.ts'
import { Age, Prose } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { ask } from '../vault/api.ts'
import { isRequestFailure } from '../vault/request.ts'
import { sessions, tokenFor } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { EntryHistory } from './entry-history.tsx'
import { Rotation, UsedBy } from './entry-published.tsx'
import { Section } from './entry-section.tsx'
interface SideProps {
  readonly env: string
  readonly entry: EntryView
  readonly onChange: (change: EntryChange) => void
}

export function EntrySide(props: SideProps) {
  const { env, entry, onChange } = props
  const { kind, may, history, envVar, variables } = entry
  // Only the owner's index has the DAG usage and rotation status of a shared entry.
  const isOwn = entry.sharedBy === undefined
  const restore = (version: number) => {
    setParameter('version', String(version))
    onChange({ action: 'restore', entries: [{ ...entryName(entry), version }] })
  }
  return (
    <>
      <div class="side">
        {kind !== 'secret' && (
          <div>
            <InAirflow {...props} />
            {isOwn && <UsedBy env={env} entry={entry} />}
          </div>
        )}
        <div>
          {envVar !== undefined && variables?.[0]?.isForAirflow && <UsedBy env={env} entry={entry} />}
          {variables && (
            <Section title="Environment variables">
              <EnvVarList entry={entry} />
            </Section>
          )}
          {isOwn && <Rotation entry={entry} />}
          {history.length > 0 && (
            <EntryHistory
              history={history}
              onRestore={may.read && may.write && entry.source !== 'plenum.yaml' ? restore : undefined}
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

function InAirflow({ env, entry }: SideProps) {
  const { kind, id, state, issue, provider, may, sharedBy, written } = entry
  const lookup = addressOf(`${env}/look-up/${kind}/${id}`, { project: entry.isApart ? entry.project : undefined })
  return (
    <Section title="Airflow" aside={<a href={lookup}>Look it up</a>}>
      {state !== 'there' ? (
        <p>Airflow will not find this entry in Vault.</p>
      ) : (
        <>
          {issue?.tone === 'bad' ? (
            <p class="bad">
              <Prose text={sentence(issue.text)} />
            </p>
          ) : (
            <p>
              Valid field names, values not checked <span class="quiet">(provider {provider})</span>
            </p>
          )}
          {may.read && sharedBy === undefined && <ConnectionTest key={written?.at} env={env} entry={entry} />}
        </>
      )}
    </Section>
  )
}

function Environments(props: SideProps) {
  const { env, entry } = props
  const [compared, setCompared] = useState<EntryView>()
  const compare = entry.state === 'there' && entry.may.read && sessions.size > 1 && (
    <Button look="link" onClick={() => setCompared(entry)}>
      Compare values
    </Button>
  )
  return (
    <Section title="Other environments" aside={compare}>
      {ENVIRONMENTS.filter((other) => other !== env).map((other) =>
        sessions.has(other) ? (
          <OtherEnvironment key={other} {...props} other={other} isCompared={compared === entry} />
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
  entry,
  other,
  isCompared,
  onChange,
}: SideProps & { other: string; isCompared: boolean }) {
  const name = entryName(entry)
  const { value, error } = useLoad(async () => {
    const there = await ask(other, 'entry', name)
    const isDue = isCompared && there.state === 'there'
    return {
      there,
      compared: isDue ? await ask(env, 'compare', { tokens: { [other]: tokenFor(other) }, entry: name }) : undefined,
    }
  }, [isCompared])
  const { there, compared } = value ?? {}
  const differing = compared?.entries[0]?.differing
  const same = new Set(compared?.sharedSecrets.flat().flatMap((one) => (one.environment === env ? one.field : [])))
  const copy = () =>
    onChange({ action: 'copy', entries: [name], from: other, token: tokenFor(other), shareSecrets: false })
  return (
    <div class="fact">
      <a href={entryAddress(other, entry)}>{other}</a>
      <span class="quiet">
        {error !== undefined && (
          <span title={messageOf(error)}>
            {isRequestFailure(error, 'denied', 'absent') ? 'no access' : 'unavailable'}
          </span>
        )}
        {!there && error === undefined && <span class="bar" />}
        {there && there.state !== 'there' && <span class="warn">{there.state}</span>}
        {there?.state === 'there' && !differing && `v${there.written?.version}`}
        {same.size > 0 && (
          <div class="warn">
            same {[...same].join(', ')} as {env}
          </div>
        )}
        {differing && (differing.length === 0 ? 'identical' : `different ${differing.join(', ')}`)}
      </span>
      {there?.state === 'there' && there.written && (
        <>
          {entry.may.write && entry.state !== 'there' && (
            <Button look="link" onClick={copy}>
              Copy from {other}
            </Button>
          )}
          <Age of={there.written} />
        </>
      )}
    </div>
  )
}
