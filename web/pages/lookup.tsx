/**
 * The Lookup screen: shows what `plenum why` says: Airflow's error, its cause, the fix and each step. A value is read only when
 * the user clicks the button, and is never shown.
 */
import { useState } from 'preact/hooks'
import type { Projects } from '../../src/features/ui/routes/checks.ts'
import type { ObjectKind } from '../../src/hub/index.ts'
import { addressOf, entryAddress, go, here, parameter } from '../address.ts'
import { capitalized, warningText } from '../format.ts'
import { Button, Choice, Form, Search, Select } from '../parts/controls.tsx'
import { useLoad, useTitle, useWindowEvent } from '../parts/hooks.ts'
import { Pending, Prose } from '../parts/notices.tsx'
import { ask } from '../vault/api.ts'
import { ENVIRONMENTS } from '../vault/site.ts'

interface LookupQuery {
  readonly env: string
  readonly kind: ObjectKind
  readonly id: string
}

const OWNER = 'the owning project'

function addressFor({ env, kind, id }: LookupQuery, project = parameter('project')): string {
  return addressOf(`${env}/look-up/${kind}/${id}`, { project })
}

export function LookupPage(asked: LookupQuery) {
  useTitle('Lookup')
  const [typed, setTyped] = useState<Partial<LookupQuery & { project: string }>>({})
  useWindowEvent('popstate', () => setTyped({}))
  const form = { ...asked, project: parameter('project'), ...typed }
  const [pressed, setPressed] = useState({ at: '', times: 0 })
  const { value: hub } = useLoad(() => ask(asked.env, 'projects', {}), [asked.env])
  const submit = () => {
    go(addressFor(form, form.project))
    setPressed({ at: here(), times: pressed.times + 1 })
  }
  return (
    <>
      <div>
        <h1>Lookup</h1>
        <p class="quiet">Check whether Airflow can read a connection or variable, and find out why a lookup fails.</p>
      </div>
      <Form look={asked.id === '' ? 'tools first' : 'tools'} onSubmit={submit}>
        <Choice<ObjectKind>
          label="Kind"
          value={form.kind}
          options={[
            ['connection', 'Connection'],
            ['variable', 'Variable'],
          ]}
          onChange={(kind) => setTyped({ ...typed, kind })}
        />
        <Search
          label={form.kind === 'connection' ? 'conn_id' : 'Key'}
          value={form.id}
          onChange={(id) => setTyped({ ...typed, id })}
        />
        <Select
          label="Environment"
          value={form.env}
          options={ENVIRONMENTS}
          onChange={(env) => setTyped({ ...typed, env })}
        />
        {hub?.isApart && (
          <>
            <span class="quiet">as a task of</span>
            <Select
              label="Project"
              value={form.project || OWNER}
              options={[OWNER, ...hub.projects.map(({ name }) => name)]}
              onChange={(one) => setTyped({ ...typed, project: one === OWNER ? '' : one })}
            />
          </>
        )}
        <Button look="main">Look up</Button>
      </Form>
      {asked.id === '' ? (
        <Introduction {...form} projects={hub?.projects} />
      ) : (
        <LookupResultView key={`${pressed.times} ${here()}`} {...asked} mayRead={pressed.at === here()} />
      )}
    </>
  )
}

const MAX_EXAMPLES = 6

const STAGES = [
  ['Log in as Airflow', 'Whether Vault accepts the role that Airflow uses.'],
  [
    'Read from Vault',
    'Whether the entry exists at the path that Airflow requests, and whether Airflow’s policy allows the read.',
  ],
  ['Check the format', 'Whether your provider version can use the stored fields.'],
] as const

function Introduction({ env, kind, projects = [] }: LookupQuery & { projects: Projects['projects'] | undefined }) {
  const ids = projects.flatMap((one) => one[kind] ?? [])
  return (
    <div class="lookup stack">
      <div class="verdict">
        <h2>Why can’t a DAG find its {kind}?</h2>
        <p class="quiet">
          Enter the id exactly as it appears in the DAG, or the name of an environment variable. No value is shown.
        </p>
        {ids.length > 0 && (
          <p class="tools">
            <span class="quiet">For example:</span>
            {[...new Set(ids)].slice(0, MAX_EXAMPLES).map((id) => (
              <a key={id} href={addressFor({ env, kind, id })}>
                <code>{id}</code>
              </a>
            ))}
          </p>
        )}
      </div>
      <ol class="steps">
        {STAGES.map(([title, text], index) => (
          <li key={title}>
            <span class="quiet">{index + 1}</span>
            <b>{title}</b>
            <div class="quiet">{text}</div>
          </li>
        ))}
      </ol>
    </div>
  )
}

const VERDICTS = { good: 'found', bad: 'lost', warn: '', plain: '' }
const STATES = { ok: 'passed', failed: 'failed', unchecked: 'unknown' }

function LookupResultView({ mayRead, ...asked }: LookupQuery & { mayRead: boolean }) {
  const { env, kind, id } = asked
  const project = parameter('project') || undefined
  const loaded = useLoad(() => ask(env, 'why', { kind, id, project, readsValues: mayRead }))
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />
  const { headline, outcome, reason, hint, steps, entry, others } = loaded.value
  return (
    <div class="lookup stack">
      <div class={`verdict ${VERDICTS[headline.tone]}`} role="status">
        {!mayRead && <p class="quiet">Checked without reading a value. Press “Look up” to check as Airflow does.</p>}
        <h2>
          <Prose text={capitalized(headline.text)} />
        </h2>
        {reason && (
          <p>
            <Prose text={warningText({ text: reason, hint: hint ?? undefined })} />
          </p>
        )}
        {others.map((one) => (
          <p key={one.text} class="quiet">
            <Prose text={warningText(one)} />
          </p>
        ))}
        <div class="tools">
          {entry?.isSimilar && entry.kind !== 'secret' ? (
            <a class="button main" href={addressFor({ env, kind: entry.kind, id: entry.id })}>
              Look up {entry.id === id ? `the ${entry.kind}` : entry.id}
            </a>
          ) : entry ? (
            <a class="button" href={entryAddress(env, entry)}>
              Open the entry
            </a>
          ) : (
            outcome === 'not-found' && (
              <a class="button" href={entryAddress(env, { kind, id, project })}>
                Add this {kind}
              </a>
            )
          )}
        </div>
      </div>
      <ol class="steps">
        {steps.map(({ step, status, text }) => (
          <li key={step + text}>
            <i class={STATES[status]} role="img" aria-label={STATES[status]} />
            <b>{capitalized(step)}</b>
            <div class={status === 'failed' && headline.tone === 'bad' ? 'bad' : 'quiet'}>
              <Prose text={text} />
            </div>
          </li>
        ))}
      </ol>
    </div>
  )
}
