/** The "Paste .env" dialog: previews how each line will be imported before anything is written. */
import { useMemo, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { inStoredForm } from '../model/checks.ts'
import type { Entry } from '../model/entry.ts'
import { dataOf, fieldsOf } from '../model/fields.ts'
import { readPasted } from '../model/paste.ts'
import { Button, Field, Form, PRIVATE } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useAction } from '../parts/hooks.ts'
import { ErrorNotice } from '../parts/notices.tsx'
import { type WritableEnvironments, useDestination } from '../parts/destination.tsx'
import { readEntrySnapshot } from '../vault/catalogs.ts'
import { MAX_PARALLEL_REQUESTS } from '../vault/kv.ts'
import { preparePatch, prepareReplace, type Write } from '../vault/writes.ts'
import { entryCount } from '../format.ts'
import { isEnvVarEntry } from '../../src/hub/env-var-entry.ts'

const EXAMPLE = 'API_KEY=…\nAIRFLOW_CONN_ORDERS=postgres://app:password@db:5432/orders\nAIRFLOW_VAR_REGION=eu-west-1'

export function Paste({
  places,
  onClose,
  onReview,
}: {
  places: WritableEnvironments
  onClose: () => void
  onReview: (writes: Write[]) => void
}) {
  const { env, catalogs, catalog, controls } = useDestination(places)
  const [text, setText] = useState('')
  const [secret, setSecret] = useState('')
  const { run, error, isBusy } = useAction()
  const lines = useMemo(() => readPasted(text, catalogs, catalog, secret.trim()), [text, catalog, secret])
  const taken = lines.filter((line) => 'entry' in line)
  const targets = [...new Map(taken.map((line) => [line.entry.path, line])).values()]
  const prepare = async () => {
    onReview(
      await mapBounded(targets, MAX_PARALLEL_REQUESTS, async ({ entry }) => {
        const seen = await readEntrySnapshot(env, entry)
        const own = taken.filter((line) => line.entry.path === entry.path)
        const isPart = ({ field }: (typeof own)[number]) => entry.kind === 'secret' || field !== undefined
        const parts = own.filter(isPart)
        const patch = new Map(parts.flatMap(({ data }) => [...fieldsOf(data)]))
        const whole = own.findLast((line) => !isPart(line))?.data
        if (whole === undefined) return preparePatch(seen, patch)
        return prepareReplace(
          seen,
          patch.size === 0 ? whole : dataOf([...fieldsOf(inStoredForm(entry, whole)), ...patch]),
        )
      }),
    )
  }
  return (
    <Dialog title="Paste .env" onClose={onClose}>
      <Form onSubmit={() => targets.length > 0 && run(prepare)}>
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
                  {'entry' in line ? <Target {...line} /> : <td class="quiet">Skipped. {line.leftOut}</td>}
                </tr>
              ))}
            </tbody>
          </table>
        )}
        <ErrorNotice error={error} owner={catalog.owner} />
        <div class="actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button look="main" isBusy={isBusy || targets.length === 0}>
            {targets.length === 0 ? 'Review' : `Review ${entryCount(targets.length)}`}
          </Button>
        </div>
      </Form>
    </Dialog>
  )
}

function Target({ name, entry, field }: { name: string; entry: Entry; field?: string }) {
  if (isEnvVarEntry(entry)) return <td>environment variable</td>
  const part = field !== undefined && field !== name ? `${field} of` : entry.kind === 'secret' ? 'field of' : entry.kind
  return (
    <td>
      {part} <code>{entry.id}</code>
    </td>
  )
}
