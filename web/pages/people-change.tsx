/** The dialog for one access change: its form, the review of its steps, and the result. */
import { useState } from 'preact/hooks'
import { isLoopbackHost } from '../../src/base/text/index.ts'
import type { ApiReply } from '../../src/features/ui/actions.ts'
import type { Warning } from '../../src/features/ui/routes/action.ts'
import type { GrantRequest, GrantResult, Grantee, PeopleScreen } from '../../src/features/ui/routes/people.ts'
import { addressOf } from '../address.ts'
import { capitalized, messageOf } from '../format.ts'
import { commandOf } from '../model/people.ts'
import { Button, Form } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useAction } from '../parts/hooks.ts'
import { Command, Notice, Prose } from '../parts/notices.tsx'
import { askWithWarnings } from '../vault/api.ts'
import { isRequestFailure } from '../vault/request.ts'
import { DraftFields, type Task, draftOf, requestOf } from './people-form.tsx'
import { InviteLink } from './people-link.tsx'

interface ChangeProps {
  readonly env: string
  readonly task: Task
  readonly choices: PeopleScreen
  readonly onWritten: () => void
  readonly onClose: () => void
}

type Stage =
  | { readonly name: 'form' }
  | (ApiReply<GrantResult> & { readonly name: 'review' | 'failed' | 'done'; readonly request: GrantRequest })

const CONFIRM = { invite: 'Create invite', 'add-group': 'Grant access', change: 'Change roles', link: 'Create link' }

export function ChangeDialog({ env, task, choices, onWritten, onClose }: ChangeProps) {
  const { action, holder } = task
  const [draft, setDraft] = useState(() => draftOf(task, choices))
  const [request, setRequest] = useState<Grantee>()
  const [stage, setStage] = useState<Stage>({ name: 'form' })
  const { run, isBusy, error } = useAction()
  const name = holder?.name ?? draft.name.trim()
  const title = {
    invite: `Invite to ${env}`,
    'add-group': `Add an SSO group to ${env}`,
    change: `Change roles of ${name} in ${env}`,
    link: `New link for ${name} in ${env}`,
    remove: `Remove ${name} from ${env}`,
  }[action]
  const close = () => isBusy || onClose()

  // After a failure, this runs again and returns the steps that remain.
  const review = async () => {
    const asked = requestOf(task, draft)
    setRequest(asked)
    const reply = await askWithWarnings(env, 'grant', asked)
    const confirm = { digests: [reply.result.digest], attempt: crypto.randomUUID() }
    setStage({ ...reply, name: 'review', request: { ...asked, confirm } })
  }
  const write = async (reviewed: Exclude<Stage, { name: 'form' }>) => {
    try {
      const { result, warnings } = await askWithWarnings(env, 'grant', reviewed.request)
      if (result.outcome === 'declined')
        throw new Error('Their access has changed since this review, so nothing was done.')
      const news = warnings.filter(({ text }) => !reviewed.warnings.some((one) => one.text === text))
      setStage({ ...reviewed, name: 'done', result, warnings: news })
    } catch (failure) {
      // After a lost reply, the same request returns that reply.
      if (!isRequestFailure(failure, 'lost')) setStage({ ...reviewed, name: 'failed' })
      throw failure
    } finally {
      onWritten()
    }
  }

  const hasFailed = stage.name === 'failed'
  const isKnown =
    action === 'invite' &&
    choices.people?.holders.some((one) => one.kind === 'person' && one.name === name.toLowerCase())
  const url = isLoopbackHost(location.hostname) ? undefined : location.origin
  const failure = error !== undefined && (
    <>
      <Message tone="bad" of={{ text: messageOf(error) }} />
      {request && (hasFailed || isRequestFailure(error, 'denied')) && (
        <p>
          {hasFailed ? 'Review the remaining steps, or finish the change with' : 'The command for this change is'}{' '}
          <Command text={commandOf(env, request, url)} />
        </p>
      )}
    </>
  )
  return (
    // Changing `key` remounts the dialog at each stage. Remounting moves the focus to the dialog's first control.
    <Dialog key={hasFailed ? 'review' : stage.name} title={title} onClose={isBusy ? undefined : onClose}>
      {stage.name === 'form' && (
        <Form onSubmit={() => run(review)}>
          {action === 'remove' ? (
            <p>
              <code>{name}</code> will lose access to {env}. Entries and their history are not affected.
            </p>
          ) : (
            <DraftFields
              task={task}
              choices={choices}
              draft={draft}
              onChange={(changed) => setDraft((before) => ({ ...before, ...changed }))}
            />
          )}
          {failure}
          <div class="actions">
            <Button onClick={close}>Cancel</Button>
            <Button look="main" isBusy={isBusy}>
              Review
            </Button>
          </div>
        </Form>
      )}
      {(stage.name === 'review' || stage.name === 'failed') && (
        <>
          {isKnown && (
            <Notice tone="warn">
              {name} already has an account, so no link is created. To send them a link, use “New link”.
            </Notice>
          )}
          <Steps steps={stage.result.steps} />
          {stage.warnings.map((warning) => (
            <Message key={warning.text} tone="warn" of={warning} />
          ))}
          {failure}
          <div class="actions">
            <Button onClick={hasFailed ? close : () => run(async () => setStage({ name: 'form' }))}>
              {hasFailed ? 'Close' : 'Back'}
            </Button>
            {stage.result.steps.length > 0 && (
              <Button look="main" isBusy={isBusy} onClick={() => run(hasFailed ? review : () => write(stage))}>
                {hasFailed
                  ? 'Review remaining steps'
                  : action === 'remove'
                    ? 'Remove'
                    : CONFIRM[isKnown ? 'change' : action]}
              </Button>
            )}
          </div>
        </>
      )}
      {stage.name === 'done' && (
        <>
          {stage.result.link ? (
            <InviteLink env={env} name={name} link={stage.result.link} />
          ) : (
            <p role="status">
              {action === 'remove' ? `${name} was removed.` : `The roles of ${name} were changed.`}{' '}
              {stage.result.sessions === 'ended' && 'Their sessions have ended.'}
            </p>
          )}
          {stage.result.leavesExposure && (
            <p class="warn">
              {name} may still know the secrets that they could read. <a href={addressOf('overview')}>Overview</a> lists
              those to replace.
            </p>
          )}
          {stage.warnings.map((warning) => (
            <Message key={warning.text} tone={stage.result.sessions === 'left' ? 'bad' : 'warn'} of={warning} />
          ))}
          <div class="actions">
            <Button onClick={close}>Close</Button>
          </div>
        </>
      )}
    </Dialog>
  )
}

function Steps({ steps }: { steps: readonly string[] }) {
  if (steps.length === 0) return <p>Nothing to change: they already have this role.</p>
  return (
    <ul class="people-steps" aria-label="Steps">
      {steps.map((text) => (
        <li key={text}>
          <span>
            <Prose text={sentenceCase(text)} />
          </span>
        </li>
      ))}
    </ul>
  )
}

/** Shows a message that the command line also uses. Backticks in the message mark commands. */
function Message({ tone, of: { text, hint } }: { tone: 'warn' | 'bad'; of: Warning }) {
  return (
    <Notice tone={tone}>
      <div class="people-message">
        {[text, ...(hint === undefined ? [] : [hint])].map((line) => (
          <p key={line}>
            <Prose text={sentenceCase(line)} />
          </p>
        ))}
      </div>
    </Notice>
  )
}

/** Capitalizes a message, unless it starts with a user name followed by "is". */
function sentenceCase(text: string): string {
  return /^\S+ is /.test(text) ? text : capitalized(text)
}
