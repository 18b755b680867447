/** The "Paste .env" dialog: previews how each line will be imported before anything is written. */
import { useMemo, useRef, useState } from 'preact/hooks'
import type { EntryName } from '../../src/features/ui/routes/action.ts'
import type { EntryChange } from '../../src/features/ui/routes/change.ts'
import { isEnvVarEntry } from '../../src/hub/env-var-entry.ts'
import { entryCount, sentence } from '../format.ts'
import { Button, Field, Form, PRIVATE } from '../parts/controls.tsx'
import { type Destinations, useDestination } from '../parts/destination.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useLoad } from '../parts/hooks.ts'
import { ErrorNotice, Prose } from '../parts/notices.tsx'
import { ask } from '../vault/api.ts'
import { pause } from '../vault/pause.ts'

const EXAMPLE = 'API_KEY=…\nAIRFLOW_CONN_ORDERS=postgres://app:password@db:5432/orders\nAIRFLOW_VAR_REGION=eu-west-1'

interface PasteProps extends Destinations {
  readonly onClose: () => void
  readonly onReview: (env: string, change: EntryChange) => void
}

/** How long the preview waits for more typing. */
const PAUSE_MS = 200

export function Paste({ onClose, onReview, ...destinations }: PasteProps) {
  const { env, project, controls } = useDestination(destinations)
  const [text, setText] = useState('')
  const [secret, setSecret] = useState('')
  const request = useMemo(() => ({ text, project: project.name, secret: secret.trim() }), [text, project, secret])
  const newest = useRef(request)
  newest.current = request
  const preview = useLoad(async () => {
    await pause(PAUSE_MS)
    return { request, lines: text === '' || newest.current !== request ? [] : await ask(env, 'paste', request) }
  }, [env, request])
  const lines = preview.value?.lines ?? []
  const targets = new Set(lines.flatMap((line) => ('entry' in line ? `${line.entry.kind} ${line.entry.id}` : [])))
  const isReady = preview.value?.request === request && targets.size > 0
  return (
    <Dialog title="Paste .env" onClose={onClose}>
      <Form onSubmit={() => isReady && onReview(env, { action: 'paste', ...request })}>
        {controls}
        <div class="field">
          <label for="lines">Lines</label>
          <textarea
            {...PRIVATE}
            id="lines"
            rows={6}
            wrap="off"
            placeholder={EXAMPLE}
            aria-describedby="lines-hint"
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
          <small id="lines-hint">
            AIRFLOW_CONN_ lines become connections and AIRFLOW_VAR_ lines become variables, with lowercase names. Other
            lines become environment variables.
          </small>
        </div>
        <Field
          label="Secret for other lines"
          isOptional
          hint="Optional. Stores the other lines in the service secret with this name instead. Airflow does not get them."
          value={secret}
          onChange={setSecret}
        />
        {lines.length > 0 && (
          <table class="pasted">
            <thead>
              <tr>
                <th>Line</th>
                <th>Name</th>
                <th>Imported as</th>
              </tr>
            </thead>
            <tbody>
              {lines.map((line) => (
                <tr key={line.line}>
                  <td class="quiet">{line.line}</td>
                  <td>
                    <code>{line.name}</code>
                  </td>
                  {'entry' in line ? (
                    <Target {...line} />
                  ) : (
                    <td class="quiet">
                      Skipped. <Prose text={sentence(line.leftOut)} />
                    </td>
                  )}
                </tr>
              ))}
            </tbody>
          </table>
        )}
        <ErrorNotice error={preview.error} owner={project.owner} />
        <div class="actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button look="main" isBusy={!isReady}>
            {targets.size === 0 ? 'Review' : `Review ${entryCount(targets.size)}`}
          </Button>
        </div>
      </Form>
    </Dialog>
  )
}

function Target({ name, entry, field }: { name: string; entry: EntryName; field: string | undefined }) {
  if (isEnvVarEntry(entry)) return <td>environment variable</td>
  const part =
    field === name ? 'field of' : field === undefined || entry.kind === 'variable' ? entry.kind : `${field} of`
  return (
    <td>
      {part} <code>{entry.id}</code>
    </td>
  )
}
