/**
 * The Entry screen: one connection, variable or service secret in one environment.
 *
 * Edits are always based on the version that the form shows. The form loads a newer version only after the user saves a
 * change on this screen or is shown an edit conflict.
 */
import { useState } from 'preact/hooks'
import type { JsonObject } from '../../src/airflow/connection.ts'
import { formOf } from '../../src/airflow/connection-types.ts'
import { plural } from '../../src/base/text/plural.ts'
import { type ConnectionSummary, OMISSION_MARKER } from '../../src/hub/connection-summary.ts'
import { addressOf, setParameter } from '../address.ts'
import {
  type Attention,
  attentionOf,
  declaredType,
  editedIn,
  isDefinedInConfig,
  isEditable,
  type Kind,
  nameOf,
  nameProblem,
  kindOf,
  titleOf,
} from '../model/entry.ts'
import { editOf, type Edits, fieldsOf, readEdit } from '../model/fields.ts'
import { isUri, rowsOf } from '../model/form.ts'
import { type Indexed, indexedVersion, summaryOf } from '../model/published.ts'
import { asEnvLine, asUri, asYaml } from '../model/formats.ts'
import { isWhole, knownValues, mayBeSetting } from '../model/values.ts'
import { Button } from '../parts/controls.tsx'
import { Menu } from '../parts/dialog.tsx'
import { useAction, useLoad, useTitle } from '../parts/hooks.ts'
import { Ignored } from '../parts/ignored.tsx'
import { Command, Notice, Pending, Tag, ErrorNotice } from '../parts/notices.tsx'
import { Review } from '../parts/review.tsx'
import { useUnsaved } from '../parts/unsaved.ts'
import { Undeclared } from '../parts/undeclared.tsx'
import { Copied, useValues } from '../parts/values.tsx'
import type { EntrySnapshot } from '../vault/catalogs.ts'
import { indexedEntry } from '../vault/indexes.ts'
import { kv, readValues } from '../vault/kv.ts'
import { type CapabilityCheck, readOwnCapabilities, sessions } from '../vault/session.ts'
import { locateToRead, sharingIssue } from '../vault/sharing.ts'
import { prepareDelete, preparePatch, prepareUndelete, type Write } from '../vault/writes.ts'
import { applyCommand } from '../format.ts'
import { sharingText } from './entries-rows.ts'
import { EntryForm } from './entry-form.tsx'
import { type EditConflict, EditConflictDialog, readEditConflict } from './entry-conflict.tsx'
import { EntrySide } from './entry-side.tsx'
import { takeDraft } from './new-entry.tsx'
import { explainDenial } from '../vault/current-declarations.ts'
import { storedEnvName } from '../../src/hub/env-var-entry.ts'
import { envVarNameProblem } from '../model/env-vars.ts'

export function EntryPage({ env, kind, id, project }: { env: string; kind: Kind; id: string; project: string }) {
  useTitle(`${id} in ${env}`)
  const [draft] = useState(takeDraft)
  const found = useLoad(async () => {
    const seen = await locateToRead(env, kind, id, project).catch((error: unknown) =>
      explainDenial(env, { kind, id }, error),
    )
    const [indexed, issue] = await Promise.all([indexedEntry(env, seen.entry), sharingIssue(seen)])
    return { ...seen, indexed, issue }
  })
  const path = found.value?.entry.path
  const permissions = useLoad(
    async () =>
      path === undefined
        ? undefined
        : readOwnCapabilities(env, [kv('data', path), kv('delete', path), kv('undelete', path)]),
    [path, sessions.get(env)?.token],
  )
  return (
    <>
      {!permissions.value && (
        <h1>
          <code>{id}</code> <Tag env={env} />
        </h1>
      )}
      <Pending of={{ value: permissions.value, error: found.error ?? permissions.error }} />
      {found.value && <Ignored env={env} vaultName={found.value.entry.catalog?.vaultName} />}
      {found.value && permissions.value && (
        <OpenEntry loaded={found.value} may={permissions.value} draft={draft} reload={found.reload} />
      )}
    </>
  )
}

interface OpenProps {
  readonly loaded: EntrySnapshot & { readonly indexed: Indexed | undefined; readonly issue: Attention | undefined }
  readonly may: CapabilityCheck
  readonly draft: Edits
  readonly reload: () => void
}

function OpenEntry({ loaded, may, draft, reload }: OpenProps) {
  const [caughtUp, setCaughtUp] = useState<{ from: EntrySnapshot; to: EntrySnapshot }>()
  const seen = caughtUp?.from === loaded ? caughtUp.to : loaded
  const { env, entry, history, names } = seen
  const [edits, setEdits] = useState(draft)
  const [review, setReview] = useState<{ write: Write; isOfForm?: true }>()
  const [race, setRace] = useState<EditConflict>()
  const [copied, setCopied] = useState<string>()
  const [saved, setSaved] = useState<number>()
  const values = useValues(seen)
  const { reading, settings } = values
  const { run, error } = useAction()
  useUnsaved(edits.size > 0)

  const isThere = history?.state === 'there'
  const variable = entry.declared ? undefined : storedEnvName(entry)?.split('.')[0]
  const badName =
    history || entry.declared
      ? undefined
      : variable
        ? envVarNameProblem(variable)
        : nameProblem(entry.kind, nameOf(entry))
  const mayRead = may('read', kv('data', entry.path))
  const isOwn = entry.sharedBy === undefined
  const mayWrite =
    isOwn &&
    may(isThere ? 'patch' : history ? 'update' : 'create', kv('data', entry.path)) &&
    (isThere || !isDefinedInConfig(entry)) &&
    !badName
  const row = loaded.indexed?.row
  const summary = reading ? reading.summary : summaryOf(entry, history, row)
  const known = knownValues({ entry, history, names, summary, settings })
  const type = edits.get('conn_type')?.text ?? summary?.type ?? declaredType(entry) ?? ''

  const reviewEdits = (base: EntrySnapshot, typed: Edits) => {
    const read = Array.from(typed, ([name, edit]) => ({ name, ...readEdit(entry.kind, name, edit) }))
    if (read.some((one) => 'problem' in one)) return document.querySelector<HTMLElement>('[aria-invalid=true]')?.focus()
    const patch = new Map(
      read.flatMap((one) =>
        'value' in one && (typed.get(one.name) || base.names.includes(one.name))
          ? [[one.name, one.value] as const]
          : [],
      ),
    )
    // Get the connection's previous type, host and port. Do not take them from plenum.yaml, which may differ from
    // Vault. They must be accurate, because they are saved in the entry's metadata. `plenum apply` later trusts that
    // metadata without reading the entry.
    const before = (base === seen ? reading?.summary : undefined) ?? indexedVersion(row, base.history)?.connection
    if (patch.size > 0) setReview({ write: preparePatch({ ...base, summary: before }, patch), isOfForm: true })
  }
  const prepare = (make: () => Write | Promise<Write>) => run(async () => setReview({ write: await make() }))
  const finish = ([written]: readonly Write[]) => {
    setReview(undefined)
    if (written) {
      if (review?.isOfForm) setEdits(new Map())
      setSaved(written.changes && (written.seen.history?.number ?? 0) + 1)
      setParameter('version', '')
    }
    if (written || edits.size === 0) reload()
  }
  const loseRace = async () => {
    setRace(await readEditConflict(seen, mayRead))
    setReview(undefined)
  }
  const catchUp = (to: EntrySnapshot, kept: Edits) => {
    setCaughtUp({ from: loaded, to })
    setEdits(kept)
    setRace(undefined)
    if (to.history?.state === 'there') reviewEdits(to, kept)
  }
  const copy = (what: string, textOf: (data: JsonObject) => string, needsValues = true) =>
    run(async () => {
      await navigator.clipboard.writeText(textOf(needsValues ? await readValues(env, entry.path, history?.number) : {}))
      setCopied(what)
    })
  const copyYaml = () => {
    const open = rowsOf(entry, type, names).filter(
      ({ isSecret, isExtra }) => entry.kind === 'connection' && !isSecret && !isExtra,
    )
    const lacksType = !isDefinedInConfig(entry) && names.includes('conn_type') && type === ''
    const whole = open.flatMap(({ name }) => {
      const one = known.get(name)
      return isWhole(one) ? [[name, one.value] as const] : []
    })
    copy(`the YAML${lacksType ? '. Fill in its conn_type' : ''}`, () => asYaml(entry, names, new Map(whole)), false)
  }
  const forms: [string, () => void][] = []
  if (mayRead && entry.kind === 'connection') forms.push(['URI', () => copy('the URI', (data) => asUri(entry, data))])
  if (mayRead) forms.push(['JSON', () => copy('the JSON', (value) => JSON.stringify(value))])
  if (mayRead && entry.kind !== 'secret')
    forms.push(['Environment variable', () => copy('the environment variable', (data) => asEnvLine(entry, data))])

  const drift = isThere ? attentionOf(env, entry, history) : undefined
  const hidden = names.filter((name) => !isWhole(known.get(name)))
  const hasHiddenSettings =
    entry.kind === 'connection' &&
    hidden.some((name) => name === 'extra' || isUri([name]) || mayBeSetting(entry, type, name))
  const project = entry.catalog?.project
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
            {[isOwn && entry.catalog?.owner && `Owner: ${entry.catalog.owner}`, sharingText(entry)].map(
              (fact) => fact && ` · ${fact}`,
            )}{' '}
            · <a href={addressOf(`${env}/access`, { find: entry.path })}>Who can read it</a>
          </p>
          <h1>
            <code>{titleOf(entry)}</code> <Tag env={env} />
          </h1>
          {isThere && entry.kind === 'connection' && <Address summary={summary} />}
        </div>
        {isThere && (
          <div class="actions">
            <Menu label="Copy as" items={[...forms, ['YAML for plenum.yaml', copyYaml]]} />
            {isOwn && !isDefinedInConfig(entry) && may('update', kv('delete', entry.path)) && (
              <Button onClick={() => prepare(() => prepareDelete(seen))}>Delete</Button>
            )}
          </div>
        )}
      </div>
      <div class="entry">
        <div class="stack">
          <ErrorNotice error={error} owner={entry.catalog?.owner} />
          {saved !== undefined && saved === history?.number && <Notice>You saved version {saved}.</Notice>}
          {copied && <Copied what={copied} onCleared={() => setCopied(undefined)} />}
          {isOwn ? (
            !loaded.issue && <Undeclared seen={seen} />
          ) : (
            <Notice>
              <span>
                Read-only: {entry.sharedBy} shares this {entry.kind} with {project}, and only {entry.sharedBy} can
                change it.
              </span>
            </Notice>
          )}
          {loaded.issue && (
            <Notice tone={loaded.issue.tone}>
              <span>{loaded.issue.text}</span>
            </Notice>
          )}
          {drift && (
            <Notice tone="warn">
              <span>{drift.text}</span>
              <Command text={`plenum plan -e ${env}`} />
            </Notice>
          )}
          {isThere && (hidden.length > 0 || settings) && (
            <Notice>
              <span>
                {mayRead
                  ? values.revealed
                    ? 'One value is revealed at a time, for 60 seconds.'
                    : 'Secrets are hidden. Revealing or copying a secret reads it from Vault.'
                  : `You do not have permission to read the values${mayWrite && names.some((name) => isEditable(entry, name)) ? ', but you can replace them' : ''}.`}
              </span>
              {mayRead && (settings || hasHiddenSettings) && (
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
            <Notice {...(history || entry.declared ? { tone: 'warn' } : {})}>
              <span>
                {history
                  ? `Version ${history.number} is ${history.state}.`
                  : `This ${kindOf(entry)} does not exist in ${env}.`}{' '}
                {badName} {mayWrite && `Fill in the fields to ${history ? 'save a new version' : 'create it'}.`}
              </span>
              {isOwn && history?.state === 'deleted' && may('update', kv('undelete', entry.path)) && (
                <Button look="link" onClick={() => prepare(() => prepareUndelete(seen))}>
                  Undelete
                </Button>
              )}
            </Notice>
          )}
          <EntryForm
            seen={seen}
            type={type}
            known={known}
            showsSettings={settings !== undefined}
            revealed={values.revealed}
            edits={edits}
            mayRead={mayRead}
            mayWrite={mayWrite}
            onEdits={setEdits}
            onReview={() => reviewEdits(seen, edits)}
            onReveal={(name) => (edits.has(name) ? values.unmask(name) : run(() => values.reveal(name)))}
            onHide={values.hide}
            onCopy={(name) => copy(name, (data) => editOf(fieldsOf(data).get(name) ?? '').text)}
          />
          {isDefinedInConfig(entry) && (!isThere || editedIn(entry) !== 'here') && (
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
                <Button look="main" shortcut="Control+Enter" onClick={() => reviewEdits(seen, edits)}>
                  Review changes
                </Button>
              </div>
            </div>
          )}
        </div>
        <EntrySide
          seen={seen}
          type={type}
          indexed={loaded.indexed}
          reading={reading}
          mayRead={mayRead}
          mayWrite={mayWrite}
          prepare={prepare}
        />
      </div>
      {review && <Review writes={[review.write]} onClose={finish} onRace={review.isOfForm && loseRace} />}
      {race && (
        <EditConflictDialog
          race={race}
          edits={edits}
          onClose={() => setRace(undefined)}
          onSettle={(kept) => catchUp(race.now, kept)}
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
