/** The screen of one environment variable, whose value is a field of its project's secret for such variables. */
import { useState } from 'preact/hooks'
import { containersOf, isForAirflow } from '../../src/hub/env-vars.ts'
import type { EnvVar } from '../../src/hub/hub.ts'
import { addressOf, envVarAddress, parameter } from '../address.ts'
import { messageOf } from '../format.ts'
import { entryIn, findDeclared, nameOf } from '../model/entry.ts'
import {
  envVarNameProblem,
  envVarsIn,
  historyOfField,
  holdsEnvVars,
  indexOfVariable,
  restartText,
  unlistedVariable,
} from '../model/env-vars.ts'
import { editOf, type Edits, fieldsOf } from '../model/fields.ts'
import type { Indexed } from '../model/published.ts'
import { Button } from '../parts/controls.tsx'
import { useAction, useLoad, useTitle } from '../parts/hooks.ts'
import { Age, ErrorNotice, Notice, Pending, Prose, Tag } from '../parts/notices.tsx'
import { Review } from '../parts/review.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { useUnsaved } from '../parts/unsaved.ts'
import { Copied, useValues } from '../parts/values.tsx'
import { counterpart, type EntrySnapshot, locate } from '../vault/catalogs.ts'
import { explainDenial, readCurrentCatalogs } from '../vault/current-declarations.ts'
import { prepareRemoval, prepareReturn, prepareValueFrom } from '../vault/env-var-writes.ts'
import { indexedEntry } from '../vault/indexes.ts'
import { kv, readValues } from '../vault/kv.ts'
import { isRequestFailure } from '../vault/request.ts'
import { readOwnCapabilities, sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { preparePatch, type Write } from '../vault/writes.ts'
import { FieldRow } from './entry-field.tsx'
import { EntryHistory } from './entry-history.tsx'
import { UsedBy } from './entry-published.tsx'
import { Section } from './entry-section.tsx'

interface Loaded {
  readonly seen: EntrySnapshot
  readonly variable: EnvVar
  readonly isListed: boolean
  readonly indexed: Indexed | undefined
  readonly mayRead: boolean
  readonly mayWrite: boolean
}

async function load(env: string, id: string, name: string): Promise<Loaded> {
  const [found, catalogs] = await Promise.all([
    locate(env, 'secret', id).catch((error: unknown) => explainDenial(env, { kind: 'secret', id }, error)),
    readCurrentCatalogs(env),
  ])
  const own = catalogs.find(({ project }) => project === found.entry.catalog?.project)
  const entry = own ? (findDeclared([own], 'secret', id) ?? entryIn(own, 'secret', nameOf(found.entry))) : found.entry
  const problem = holdsEnvVars(entry) ? envVarNameProblem(name) : `${id} does not hold environment variables.`
  if (problem !== undefined) throw new Error(problem)
  const listed = envVarsIn(entry).find((one) => one.name === name)
  const variable = listed ?? unlistedVariable(name, parameter('field') || name)
  const path = kv('data', entry.path)
  const [may, indexed] = await Promise.all([readOwnCapabilities(env, [path]), indexedEntry(env, entry)])
  const { history } = found
  return {
    seen: { ...found, entry },
    variable,
    isListed: listed !== undefined,
    indexed: indexOfVariable(indexed, variable),
    mayRead: may('read', path),
    mayWrite: may(history?.state === 'there' ? 'patch' : history ? 'update' : 'create', path),
  }
}

export function EnvVarPage({ env, id, name }: { env: string; id: string; name: string }) {
  useTitle(`${name} in ${env}`)
  const found = useLoad(() => load(env, id, name), [sessions.get(env)?.token])
  if (found.value) return <OpenEnvVar {...found.value} reload={found.reload} />
  return (
    <>
      <h1>
        <code>{name}</code> <Tag env={env} />
      </h1>
      <Pending of={found} />
    </>
  )
}

function OpenEnvVar({ reload, ...loaded }: Loaded & { reload: () => void }) {
  const { seen, variable, isListed, indexed, mayRead, mayWrite } = loaded
  const { env, entry } = seen
  const { name, field } = variable
  const [edits, setEdits] = useState<Edits>(new Map())
  const [review, setReview] = useState<Write>()
  const [news, setNews] = useState<string>()
  const [isCopied, setIsCopied] = useState(false)
  const values = useValues(seen)
  const { run, error } = useAction()
  useUnsaved(edits.size > 0)

  const hasValue = seen.names.includes(field)
  const history = seen.history && historyOfField(seen.history, field)
  const prepare = (make: () => Write | Promise<Write>) => run(async () => setReview(await make()))
  const text = edits.get(field)?.text
  const reviewEdit = () => text && setReview(preparePatch(seen, new Map([[field, text]])))
  const finish = ([written]: readonly Write[]) => {
    setReview(undefined)
    if (!written) return
    setEdits(new Map())
    setNews(`You ${written.variable?.change === 'unlist' ? 'removed' : 'saved'} ${name}.`)
    reload()
  }
  const loseRace = async () => {
    setReview(undefined)
    setNews('Nothing was saved, because someone changed a variable of this project. Check the history, and try again.')
    reload()
  }
  const copy = async () => {
    const data = await readValues(env, entry.path, seen.history?.number)
    await navigator.clipboard.writeText(editOf(fieldsOf(data).get(field) ?? '').text)
    setIsCopied(true)
  }
  const project = entry.catalog?.project ?? ''
  const label = variable.isFile ? 'File content' : 'Value'
  return (
    <>
      <div class="tools title">
        <div>
          <p class="quiet">
            <a href="/ui/entries">Entries</a> / <a href={addressOf('entries', { find: project })}>{project}</a> /
            environment variable · <a href={addressOf(`${env}/access`, { find: entry.path })}>Who can read it</a>
          </p>
          <h1>
            <code>{name}</code> <Tag env={env} />
          </h1>
        </div>
        {mayWrite && (hasValue || isListed) && (
          <div class="actions">
            <Button onClick={() => prepare(() => prepareRemoval(seen, variable, indexed))}>Remove</Button>
          </div>
        )}
      </div>
      <div class="entry">
        <div class="stack">
          <ErrorNotice error={error} owner={entry.catalog?.owner} />
          {news && <Notice>{news}</Notice>}
          {isCopied && <Copied what={name} onCleared={() => setIsCopied(false)} />}
          {hasValue && !isListed && (
            <Notice tone="warn">Programs do not get this variable, because plenum.yaml does not list it.</Notice>
          )}
          {!hasValue && (
            <Notice {...(isListed ? { tone: 'warn' } : {})}>
              <span>
                {name} has no value in {env}. {mayWrite && 'Enter one to save it.'}
              </span>
              {mayWrite && history?.state === 'deleted' && (
                <Button look="link" onClick={() => prepare(() => prepareReturn(seen, variable))}>
                  Undelete
                </Button>
              )}
            </Notice>
          )}
          <div class="fields">
            <FieldRow
              row={{
                name: field,
                label,
                isExtra: false,
                isSecret: !variable.isSetting,
                isJson: false,
                canGenerate: !variable.isSetting && !variable.isFile,
                isRequired: true,
              }}
              partOf={undefined}
              seen={seen}
              type=""
              known={new Map()}
              showsSettings={false}
              revealed={values.revealed}
              edits={edits}
              mayRead={mayRead}
              mayWrite={mayWrite}
              onEdits={setEdits}
              onReview={reviewEdit}
              onReveal={() => (edits.has(field) ? values.unmask(field) : run(() => values.reveal(field)))}
              onHide={values.hide}
              onCopy={() => run(copy)}
            />
          </div>
          {isListed && <Recipients variable={variable} />}
          {text && (
            <div class="tools foot">
              <span>1 change</span>
              <div class="actions">
                <Button onClick={() => setEdits(new Map())}>Discard</Button>
                <Button look="main" shortcut="Control+Enter" onClick={reviewEdit}>
                  Review changes
                </Button>
              </div>
            </div>
          )}
        </div>
        <div class="side">
          <div>{isListed && isForAirflow(variable) && <UsedBy seen={seen} indexed={indexed} />}</div>
          <div>
            {history && (
              <EntryHistory
                history={history}
                onRestore={
                  mayRead && mayWrite
                    ? (version) => prepare(() => prepareValueFrom(seen, variable, { ...seen, version }))
                    : undefined
                }
              />
            )}
          </div>
        </div>
        {ENVIRONMENTS.length > 1 && (
          <div class="side below">
            <Section title="Other environments">
              {ENVIRONMENTS.filter((other) => other !== env).map((other) => (
                <Elsewhere key={other} {...loaded} env={other} prepare={mayWrite && !hasValue ? prepare : undefined} />
              ))}
            </Section>
          </div>
        )}
      </div>
      {review && <Review writes={[review]} onClose={finish} onRace={loseRace} />}
    </>
  )
}

function Recipients({ variable }: { variable: EnvVar }) {
  const all = [...(isForAirflow(variable) ? ['Airflow'] : []), ...containersOf(variable), '`plenum exec`']
  const masking = variable.isSetting ? ' It is a setting, so task logs show it.' : ''
  return (
    <p class="quiet">
      <Prose text={`Given to ${all.join(', ')}.${masking} After a change, ${restartText([variable])}`} />
    </p>
  )
}

interface ElsewhereProps extends Loaded {
  readonly env: string
  /** Set if the value may be copied from there. */
  readonly prepare: ((make: () => Promise<Write>) => void) | undefined
}

function Elsewhere({ env, seen, variable, prepare }: ElsewhereProps) {
  const { value: other, error } = useLoad(async () => (sessions.has(env) ? counterpart(env, seen.entry) : undefined))
  const whole = other?.names.includes(variable.field) ? other.history : undefined
  const history = whole && (historyOfField(whole, variable.field) ?? whole)
  return (
    <div class="fact">
      <a href={envVarAddress(env, seen.entry, variable)}>{env}</a>
      <span class="quiet">
        {!sessions.has(env) && <SignInLink env={env} />}
        {error !== undefined && (
          <span title={messageOf(error)}>{isRequestFailure(error, 'denied') ? 'no access' : 'unavailable'}</span>
        )}
        {other && (history ? `v${history.number}` : <span class="warn">missing</span>)}
      </span>
      {other && whole && prepare && (
        <Button
          look="link"
          onClick={() => prepare(() => prepareValueFrom(seen, variable, { ...other, version: whole.number }))}
        >
          Copy from {env}
        </Button>
      )}
      {history && <Age of={history} />}
    </div>
  )
}
