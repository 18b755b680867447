/** Tests one connection from the machine of a local `plenum ui`. Elsewhere it shows the command. */
import { useEffect, useState } from 'preact/hooks'
import { shellQuote } from '../../src/airflow/settings.ts'
import type { UiTestResult } from '../../src/hub/ui-format.ts'
import type { Entry } from '../model/entry.ts'
import { isLocal, runLocally } from '../vault/local.ts'
import { Button } from './controls.tsx'
import { useAction } from './hooks.ts'
import { Command, Prose, Trouble } from './notices.tsx'

interface Props {
  readonly env: string
  readonly entry: Entry
}

const HEADINGS = {
  ok: ['good', 'Connected'],
  failed: ['bad', 'Failed'],
  unverified: ['warn', 'Not verified'],
  untested: ['warn', 'Not tested'],
} as const

/** Give it the entry's version as its `key`, so that a result does not outlive the value that was tested. */
export function ConnectionTest({ env, entry }: Props) {
  if (entry.kind !== 'connection') return null
  if (isLocal) return <LocalTest key={`${env}/${entry.path}`} env={env} entry={entry} />
  return (
    <div class="connection-test">
      <small>Test it from a machine that can reach the host:</small>
      <Command text={commandOf({ env, entry })} />
    </div>
  )
}

function LocalTest({ env, entry }: Props) {
  const [result, setResult] = useState<UiTestResult>()
  const [leaving] = useState(() => new AbortController())
  useEffect(() => () => leaving.abort(), [])
  const { isBusy, error, run } = useAction()
  const test = async () => {
    setResult(undefined)
    setResult(await runLocally(env, 'test', { path: entry.path }, leaving.signal))
  }
  const isIncomplete = error !== undefined || (result !== undefined && result.status !== 'ok')
  return (
    <div class="connection-test">
      <Button onClick={() => run(test)} isBusy={isBusy}>
        {isBusy ? 'Testing…' : 'Test'}
      </Button>
      <div role="status">
        {result ? (
          <Outcome {...result} />
        ) : (
          <small>Connects from this machine with the saved values. The audit log records a read.</small>
        )}
      </div>
      <Trouble error={error} />
      {isIncomplete && (
        <>
          <small>The command has more options, and can use Airflow’s own hooks:</small>
          <Command text={commandOf({ env, entry })} />
        </>
      )}
    </div>
  )
}

function Outcome({ status, method, message, address, note, hint, differs }: UiTestResult) {
  const [tone, heading] = HEADINGS[status]
  const isOnlyReachable = status === 'unverified' && method === 'reachability'
  const difference = differs.length > 0 && `plenum.yaml differs from the tested value: ${differs.join(', ')}`
  return (
    <>
      <p>
        <b class={tone}>{isOnlyReachable ? 'Reachable, login not tested' : heading}</b>
        {!isOnlyReachable && `: ${message}`} {address && <code class="quiet">{address}</code>}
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

function commandOf({ env, entry: { id, catalog } }: Props): string {
  const project = catalog?.teams === 'apart' ? ['--project', catalog.project] : []
  // Without `--`, an id that begins with a dash would be an option.
  return ['plenum', 'test', '-e', env, ...project, ...(id.startsWith('-') ? ['--'] : []), id].map(shellQuote).join(' ')
}
