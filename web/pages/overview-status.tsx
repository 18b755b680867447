/** Shows the `plenum status` result for one environment. */
import { useEffect, useState } from 'preact/hooks'
import { plural } from '../../src/base/text/plural.ts'
import type { Status } from '../../src/features/ui/routes/checks.ts'
import type { SectionName, StatusFinding, StatusSection } from '../../src/hub/formats/status-format.ts'
import { MINUTE, agoText } from '../format.ts'
import { Button, type WithChildren } from '../parts/controls.tsx'
import { type Loaded, useLoad, useNow } from '../parts/hooks.ts'
import { Pending, Prose, Tag } from '../parts/notices.tsx'
import { ask } from '../vault/api.ts'
import { sessions } from '../vault/session.ts'

/** A section with more findings than this is collapsed, so that the lists below the cards stay visible. */
const MAX_FINDINGS = 2

const TITLES: Readonly<Record<SectionName, string>> = {
  server: 'Server',
  login: 'Login',
  entries: 'Entries',
  drift: 'Drift',
  credentials: 'Credentials',
  rotations: 'Rotations',
  backup: 'Backup',
  maintenance: 'Maintenance',
  airflow: 'Airflow',
}

const MARKS = {
  ok: ['good', '✓', 'OK'],
  problem: ['bad', '!', 'Problem'],
  'not-checked': ['quiet', '?', 'Not checked'],
  note: ['quiet', '–', 'Note'],
} as const

interface StatusLoad extends Loaded<(Status & { readonly at: number }) | undefined> {
  readonly isBusy: boolean
  /** Runs the full check, which also reads values. */
  readonly checkFully: () => void
}

/** Loads an environment's status. To reload it, increment `round`. */
export function useStatus(env: string, round: number): StatusLoad {
  const token = sessions.get(env)?.token
  const [run] = useState({ readsValues: false, isBusy: false, stop: new AbortController() })
  useEffect(() => () => run.stop.abort(), [])
  const { value, error, reload } = useLoad(async () => {
    run.stop.abort()
    const { readsValues } = run
    const stop = new AbortController()
    Object.assign(run, { readsValues: false, isBusy: token !== undefined, stop })
    if (token === undefined) return undefined
    try {
      return { at: Date.now(), ...(await ask(env, 'status', { readsValues }, stop.signal)) }
    } finally {
      if (run.stop === stop) run.isBusy = false
    }
  }, [token, round])
  const checkFully = () => {
    if (run.isBusy) return
    Object.assign(run, { readsValues: true, isBusy: true })
    reload()
  }
  // After a failure, hide the previous result because it is no longer current.
  return { value: error === undefined ? value : undefined, error, isBusy: run.isBusy, checkFully }
}

export function StatusCard({ env, status }: { env: string; status: StatusLoad }) {
  const { value, isBusy, checkFully } = status
  const now = useNow(MINUTE)
  return (
    <section class="card" aria-label={`Status of ${env}`}>
      <h3>
        <Tag env={env} />
        <small>{isBusy ? 'Checking…' : value && `Checked ${agoText(now - value.at)}`}</small>
      </h3>
      <Pending of={status} />
      {value && (
        <dl>
          {value.sections.map((one) => (
            <Section key={one.name} {...one} />
          ))}
        </dl>
      )}
      {value?.canCheckMore && (
        <p class="gap">
          <Button look="link" label={`Run full check of ${env}`} isBusy={isBusy} onClick={checkFully}>
            Run full check
          </Button>
          <small>Reads secret values. Each read is recorded in the audit log.</small>
        </p>
      )}
    </section>
  )
}

function Section({ name, state, summary, findings }: StatusSection) {
  const problems = findings.filter((one) => one.state === 'problem').length
  // Problems come first, and notes must not hide them.
  const shown = [findings.length, problems].find((count) => count <= MAX_FINDINGS) ?? 0
  const rest = findings.slice(shown)
  return (
    <Line name={name} state={state}>
      {summary && state !== 'problem' && <p>{summary}</p>}
      {findings.slice(0, shown).map(findingOf)}
      {rest.length > 0 && (
        <details>
          <summary>{problems > shown ? plural(problems, 'problem') : plural(rest.length, 'note')}</summary>
          {rest.map(findingOf)}
        </details>
      )}
    </Line>
  )
}

function Line({ name, state, children }: WithChildren & Pick<StatusSection, 'name' | 'state'>) {
  const [tone, mark, label] = MARKS[state]
  return (
    <div>
      <dt>
        <b class={tone} role="img" aria-label={label} title={label}>
          {mark}
        </b>
        {TITLES[name]}
      </dt>
      <dd>{children}</dd>
    </div>
  )
}

function findingOf({ state, message, hint }: StatusFinding) {
  return (
    <p class={state === 'problem' ? undefined : 'quiet'}>
      <Prose text={state === 'not-checked' && !message.includes('not checked') ? `not checked: ${message}` : message} />
      {state !== 'note' && hint && (
        <small>
          <Prose text={hint} />
        </small>
      )}
    </p>
  )
}
