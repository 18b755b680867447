/**
 * Tests a connection. The test runs in the `plenum ui` process on the user's machine. If the web UI is hosted
 * elsewhere, this component shows the equivalent CLI command instead.
 */
import { shellQuote } from '../../src/airflow/index.ts'
import { useEffect, useState } from 'preact/hooks'
import type { TestResult } from '../../src/features/ui/routes/checks.ts'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { MINUTE, agoText, timeText } from '../format.ts'
import { entryName } from '../model/entry.ts'
import { ask } from '../vault/api.ts'
import { site } from '../vault/site.ts'
import { Button } from './controls.tsx'
import { useAction, useNow, useWindowEvent } from './hooks.ts'
import { Command, ErrorNotice, Prose } from './notices.tsx'

interface Props {
  readonly env: string
  readonly entry: EntryView
}

const HEADINGS = {
  ok: ['good', 'Connected'],
  failed: ['bad', 'Failed'],
  unverified: ['warn', 'Not verified'],
  untested: ['warn', 'Not tested'],
} as const

/**
 * The "Test" button and its result. Pass the entry's version as `key`, so that the result is cleared when the value
 * changes.
 */
export function ConnectionTest({ env, entry }: Props) {
  if (entry.kind !== 'connection') return null
  if (site.isLocal) return <LocalTest key={`${env}/${entry.path}`} env={env} entry={entry} />
  return (
    <div class="connection-test">
      <small>Test this connection from a machine that can reach Airflow or the host:</small>
      <Command text={commandOf({ env, entry })} />
    </div>
  )
}

type Version = EntryView['written']

interface Tested extends TestResult {
  readonly version: NonNullable<Version>
  readonly testedAt: number
}

/** Compares the write time too, because version numbers restart when a path is removed and created again. */
function isSameVersion(one: NonNullable<Version>, other: Version): boolean {
  return one.version === other?.version && one.at === other.at
}

async function readVersion({ env, entry }: Props): Promise<Version> {
  const { state, written } = await ask(env, 'entry', entryName(entry))
  return state === 'there' ? written : undefined
}

function LocalTest({ env, entry }: Props) {
  const [result, setResult] = useState<Tested | 'outdated'>()
  const [leaving] = useState(() => new AbortController())
  useEffect(() => () => leaving.abort(), [])
  const { isBusy, error, run } = useAction()
  const recheck = useAction()
  const test = async () => {
    setResult(undefined)
    // The test reads the newest version, which may not be the one on screen.
    const version = await readVersion({ env, entry })
    const outcome = await ask(env, 'test', { path: entry.path }, leaving.signal)
    const isCurrent = version !== undefined && isSameVersion(version, await readVersion({ env, entry }))
    setResult(isCurrent ? { ...outcome, version, testedAt: Date.now() } : 'outdated')
  }
  // The entry may have been changed while the window was in the background, for example from a terminal.
  useWindowEvent('focus', () => {
    if (typeof result === 'object')
      recheck.run(async () => {
        if (!isSameVersion(result.version, await readVersion({ env, entry })))
          setResult((now) => (now === result ? 'outdated' : now))
      })
  })
  const isIncomplete = error !== undefined || (typeof result === 'object' && result.status !== 'ok')
  return (
    <div class="connection-test">
      <Button onClick={() => run(test)} isBusy={isBusy}>
        {isBusy ? 'Testing…' : 'Test'}
      </Button>
      <div role="status">
        {result === 'outdated' ? (
          <p class="warn">The entry has changed since the test began. Test it again.</p>
        ) : result ? (
          <Outcome {...result} />
        ) : (
          <small>Connects from this machine with the saved values. The audit log records a read.</small>
        )}
      </div>
      <ErrorNotice error={error ?? recheck.error} />
      {isIncomplete && (
        <>
          <small>To test where Airflow’s tasks run:</small>
          <Command text={commandOf({ env, entry })} />
        </>
      )}
    </div>
  )
}

function Outcome({ status, method, message, address, note, hint, differs, version, testedAt }: Tested) {
  const now = useNow(MINUTE)
  const [tone, heading] = HEADINGS[status]
  const isOnlyReachable = status === 'unverified' && method === 'reachability'
  const difference =
    differs.length > 0 && `These fields differ between plenum.yaml and the tested connection: ${differs.join(', ')}`
  return (
    <>
      <p>
        <b class={tone}>{isOnlyReachable ? 'Reachable, login not tested' : heading}</b>
        {!isOnlyReachable && `: ${message}`}
      </p>
      <p class="quiet" title={timeText(testedAt)}>
        Version {version.version}, tested {agoText(now - testedAt)}
        {address && (
          <>
            {' '}
            against <code>{address}</code>
          </>
        )}{' '}
        from this machine, not checked in Airflow
      </p>
      {[note, hint, difference].map(
        (text) =>
          text && (
            <p class="quiet">
              <Prose text={text} />
            </p>
          ),
      )}
    </>
  )
}

function commandOf({ env, entry: { id, isApart, project: name } }: Props): string {
  const project = isApart && name ? ['--project', name] : []
  // Without `--`, an id that begins with a dash would be parsed as an option.
  return ['plenum', 'test', '-e', env, ...project, ...(id.startsWith('-') ? ['--'] : []), id].map(shellQuote).join(' ')
}
