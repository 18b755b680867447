/**
 * The Entry screen: one connection, variable or service secret in one environment.
 *
 * Edits are always based on the version that the form shows. The form loads a newer version only after the user saves a
 * change on this screen or is shown an edit conflict.
 */
import { useState } from 'preact/hooks'
import { formOf } from '../../src/airflow/index.ts'
import { plural } from '../../src/base/text/plural.ts'
import type { EntryChange } from '../../src/features/ui/routes/change.ts'
import type { EntryView, RevealRequest } from '../../src/features/ui/routes/entry.ts'
import type { Reviewed } from '../../src/features/ui/routes/reviewed.ts'
import { type ConnectionSummary, OMISSION_MARKER } from '../../src/hub/connection-summary.ts'
import { addressOf, setParameter } from '../address.ts'
import { applyCommand, sentence, warningText } from '../format.ts'
import { type Kind, entryName, kindOf, sharingText, titleOf } from '../model/entry.ts'
import { type Edits, enteredFields, isWhole, knownValues } from '../model/fields.ts'
import { isUri } from '../model/form.ts'
import { Button } from '../parts/controls.tsx'
import { Menu } from '../parts/dialog.tsx'
import { useAction, useLoad, useTitle } from '../parts/hooks.ts'
import { Command, ErrorNotice, Notice, Notices, Pending, Prose, Tag } from '../parts/notices.tsx'
import { Review } from '../parts/review.tsx'
import { useUnsaved } from '../parts/unsaved.ts'
import { Copied, useValues } from '../parts/values.tsx'
import { ask } from '../vault/api.ts'
import { EditConflictDialog } from './entry-conflict.tsx'
import { EntryForm } from './entry-form.tsx'
import { EntrySide } from './entry-side.tsx'
import { takeDraft } from './new-entry.tsx'
export function EntryPage({ env, kind, id, project }: { env: string; kind: Kind; id: string; project: string }) {
  useTitle(`${id} in ${env}`)
  const [draft] = useState(takeDraft)
  const found = useLoad(() => ask(env, 'entry', { kind, id, project: project || undefined }))
  return (
    <>
      {!found.value && (
        <h1>
          <code>{id}</code> <Tag env={env} />
        </h1>
      )}
      <Pending of={found} />
      {found.value && <OpenEntry env={env} loaded={found.value} draft={draft} reload={found.reload} />}
    </>
  )
}

interface OpenProps {
  readonly env: string
  readonly loaded: EntryView
  readonly draft: Edits
  readonly reload: () => void
}

function OpenEntry({ env, loaded, draft, reload }: OpenProps) {
  const [caughtUp, setCaughtUp] = useState<{ from: EntryView; to: EntryView }>()
  const entry = caughtUp?.from === loaded ? caughtUp.to : loaded
  const { kind, state, may, fields, project, owner, sharedBy, issue, connection } = entry
  const name = entryName(entry)
  const version = entry.written?.version ?? 0
  const [edits, setEdits] = useState(draft)
  const [review, setReview] = useState<EntryChange>()
  const [race, setRace] = useState<EntryView>()
  const [copied, setCopied] = useState<string>()
  const [saved, setSaved] = useState<number>()
  const values = useValues(env, entry)
  const { settings } = values
  const { run, error } = useAction()
  useUnsaved(edits.size > 0)

  const isThere = state === 'there'
  const known = knownValues(entry, settings)
  const type = edits.get('conn_type')?.text ?? known.get('conn_type')?.text ?? ''

  const reviewEdits = (base: EntryView, typed: Edits) => {
    const entered = enteredFields(base, typed)
    const shown = base.state === 'there' ? (base.written?.version ?? 0) : 0
    if (Object.keys(entered).length > 0) setReview({ action: 'save', entry: name, version: shown, fields: entered })
  }
  const finish = ([written]: readonly Reviewed[]) => {
    setReview(undefined)
    if (written) {
      if (review?.action === 'save') setEdits(new Map())
      setSaved(written.version === version ? undefined : written.version)
      setParameter('version', '')
    }
    if (written || edits.size === 0) reload()
  }
  const loseRace = () => {
    setReview(undefined)
    run(async () => setRace(await ask(env, 'entry', name)))
  }
  const catchUp = (to: EntryView, kept: Edits) => {
    setCaughtUp({ from: loaded, to })
    setEdits(kept)
    setRace(undefined)
    if (to.state === 'there') reviewEdits(to, kept)
  }
  const copy = (what: string, text: () => string | Promise<string>) =>
    run(async () => {
      await navigator.clipboard.writeText(await text())
      setCopied(what)
    })
  const copyValue = (label: string, what: RevealRequest['what']) =>
    copy(label, () => ask(env, 'reveal', { entry: name, what }))
  const forms: [string, () => void][] = []
  if (may.read && kind === 'connection') forms.push(['URI', () => copyValue('the URI', { format: 'uri' })])
  if (may.read) forms.push(['JSON', () => copyValue('the JSON', { format: 'json' })])
  if (may.read && kind !== 'secret')
    forms.push(['Environment variable', () => copyValue('the environment variable', { format: 'env' })])

  const hidden = fields.filter((one) => one.isSet && !isWhole(known.get(one.name)))
  const hasHiddenSettings =
    kind === 'connection' && hidden.some((one) => one.name === 'extra' || isUri([one.name]) || one.mayBeSetting)
  return (
    <>
      <div class="tools title">
        <div>
          <p class="quiet">
            <a href="/ui/entries">Entries</a>
            {project && (
              <>
                {' '}
                / <a href={addressOf('entries', { find: project })}>{project}</a>
              </>
            )}{' '}
            / {kindOf(entry)}
            {[owner && `Owner: ${owner}`, sharingText(entry)].map((fact) => fact && ` · ${fact}`)} ·{' '}
            <a href={addressOf(`${env}/access`, { find: entry.path })}>Who can read it</a>
          </p>
          <h1>
            <code>{titleOf(entry)}</code> <Tag env={env} />
          </h1>
          {isThere && kind === 'connection' && <Address summary={connection} />}
        </div>
        {isThere && (
          <div class="actions">
            <Menu
              label="Copy as"
              items={[...forms, ['YAML for plenum.yaml', () => copy('the YAML', () => entry.yaml)]]}
            />
            {may.remove && <Button onClick={() => setReview({ action: 'remove', entries: [name] })}>Delete</Button>}
          </div>
        )}
      </div>
      <div class="entry">
        <div class="stack">
          <ErrorNotice error={error} owner={owner} />
          <Notices texts={entry.notices} />
          {saved === version && <Notice>You saved version {saved}.</Notice>}
          {copied && <Copied what={copied} onCleared={() => setCopied(undefined)} />}
          {entry.declareCommand && (
            <Notice>
              <span>This entry is not in plenum.yaml yet. To declare it, run</span>
              <Command text={entry.declareCommand} />
            </Notice>
          )}
          {sharedBy && (
            <Notice>
              <span>
                Read-only: {sharedBy} shares this {kind} with {project}, and only {sharedBy} can change it.
              </span>
            </Notice>
          )}
          {isThere && issue && (
            <Notice tone={issue.tone}>
              <span>
                <Prose text={sentence(issue.text)} />
              </span>
              {issue.label === 'drift' && <Command text={`plenum plan -e ${env}`} />}
            </Notice>
          )}
          {isThere && (hidden.length > 0 || settings) && (
            <Notice>
              <span>
                {may.read
                  ? values.revealed
                    ? 'One value is revealed at a time, for 60 seconds.'
                    : 'Secrets are hidden. Revealing or copying a secret reads it from Vault.'
                  : `You do not have permission to read the values${may.write && entry.source !== 'plenum.yaml' ? ', but you can replace them' : ''}.`}
              </span>
              {may.read && (settings || hasHiddenSettings) && (
                <Button
                  look="link"
                  shortcut="s"
                  onClick={settings ? values.hideSettings : () => run(values.showSettings)}
                >
                  {settings ? 'Hide settings' : 'Show settings'}
                </Button>
              )}
            </Notice>
          )}
          {!isThere && (
            <Notice {...(version > 0 || entry.isDeclared ? { tone: 'warn' } : {})}>
              <span>
                {version > 0 ? `Version ${version} is ${state}.` : `This ${kindOf(entry)} does not exist in ${env}.`}{' '}
                {entry.refusal && <Prose text={warningText(entry.refusal)} />}{' '}
                {may.write && `Fill in the fields to ${version > 0 ? 'save a new version' : 'create it'}.`}
              </span>
              {state === 'deleted' && may.undelete && (
                <Button look="link" onClick={() => setReview({ action: 'restore', entries: [{ ...name, version }] })}>
                  Undelete
                </Button>
              )}
            </Notice>
          )}
          <EntryForm
            entry={entry}
            type={type}
            known={known}
            showsSettings={settings !== undefined}
            revealed={values.revealed}
            edits={edits}
            onEdits={setEdits}
            onReview={() => reviewEdits(entry, edits)}
            onReveal={(field) => (edits.has(field) ? values.unmask(field) : run(() => values.reveal(field)))}
            onHide={values.hide}
            onCopy={(field) => copyValue(field, { field })}
          />
          {entry.isDefined && (!isThere || entry.source !== 'Vault') && (
            <p class="quiet">
              {isThere
                ? 'To change a field declared in plenum.yaml, edit the value at its source and run'
                : 'This entry is declared in plenum.yaml. To write it to Vault, run'}{' '}
              <Command text={applyCommand(env)} />
            </p>
          )}
          {edits.size > 0 && (
            <div class="tools foot">
              <span>{plural(edits.size, 'change')}</span>
              <div class="actions">
                <Button onClick={() => setEdits(new Map())}>Discard</Button>
                <Button look="main" shortcut="Control+Enter" onClick={() => reviewEdits(entry, edits)}>
                  Review changes
                </Button>
              </div>
            </div>
          )}
        </div>
        <EntrySide env={env} entry={entry} onChange={setReview} />
      </div>
      {review && (
        <Review env={env} change={review} onClose={finish} onRace={review.action === 'save' ? loseRace : undefined} />
      )}
      {race && (
        <EditConflictDialog
          seen={version}
          now={race}
          edits={edits}
          onClose={() => setRace(undefined)}
          onSettle={(kept) => catchUp(race, kept)}
        />
      )}
    </>
  )
}

function Address({ summary }: { summary: ConnectionSummary | undefined }) {
  if (summary === undefined) return <p class="quiet">Type, host and port are not recorded for this version.</p>
  const { type, host, port } = summary
  const isName = host !== undefined && /^[\w.-]+$/.test(host) && !host.endsWith(OMISSION_MARKER)
  const address =
    isName && port
      ? `${host}:${port}`
      : [host !== OMISSION_MARKER && host, port && `port ${port}`].filter(Boolean).join(', ')
  return (
    <p class="address">
      {type && <span>{formOf(type).title}</span>} {address && <code translate={false}>{address}</code>}
    </p>
  )
}
