/** The "Paste .env" dialog: previews how each line will be imported before anything is written. */
import { useMemo, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { isReservedName } from '../../src/base/text/reserved-variables.ts'
import { inStoredForm } from '../model/checks.ts'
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

const EXAMPLE = 'AIRFLOW_CONN_ORDERS=postgres://app:password@db:5432/orders\nAIRFLOW_VAR_REGION=eu-west-1'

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
        const parts = own.filter(({ field }) => entry.kind === 'secret' || field !== undefined)
        const patch = new Map(parts.flatMap(({ data }) => [...fieldsOf(data)]))
        const whole = own.findLast((line) => !parts.includes(line))?.data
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
            AIRFLOW_CONN_ lines become connections and AIRFLOW_VAR_ lines become variables, with lowercase names. A name
            under env_vars updates its entry.
          </small>
        </div>
        <Field
          label="Secret for other lines"
          isOptional
          hint="Optional. All other lines become fields of the service secret with this name. For new environment variables, enter airflow_env."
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
                    <td>
                      {line.field !== undefined && line.field !== line.name
                        ? `${line.field} of`
                        : line.entry.kind === 'secret'
                          ? 'field of'
                          : line.entry.kind}{' '}
                      <code>{line.entry.id}</code>
                      {line.entry.kind === 'secret' && line.field === undefined && (
                        <div class="quiet">
                          {isReservedName(line.name)
                            ? 'Airflow does not get it: the name is reserved.'
                            : 'Airflow gets it only once plenum.yaml lists it under env_vars.'}
                        </div>
                      )}
                    </td>
                  ) : (
                    <td class="quiet">Skipped. {line.leftOut}</td>
                  )}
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
