/** The dialog for one access change: its form, the review of its steps, and the result. */
import { useState } from 'preact/hooks'
import { CommandError } from '../../src/base/findings/failure.ts'
import { isLoopbackHost } from '../../src/base/text/loopback.ts'
import type { PersonOutcome } from '../../src/core/people/person.ts'
import { VaultError } from '../../src/vault/index.ts'
import { commandOf, type PeopleRequest } from '../model/people.ts'
import { Button, Form } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useAction } from '../parts/hooks.ts'
import { Command, Notice, Prose } from '../parts/notices.tsx'
import { type PeoplePlan, planRequest, type Warning } from '../vault/people.ts'
import { messageOf } from '../format.ts'
import { type Choices, DraftFields, draftOf, requestOf, type Task } from './people-form.tsx'
import { InviteLink } from './people-link.tsx'

interface ChangeProps {
  readonly env: string
  readonly task: Task
  readonly choices: Choices
  readonly onWritten: () => void
  readonly onClose: () => void
}

type Stage =
  | { readonly name: 'form' }
  /** `failedAt` is the index of the step that failed. */
  | { readonly name: 'review'; readonly plan: PeoplePlan; readonly failedAt?: number }
  | { readonly name: 'done'; readonly outcome: PersonOutcome; readonly warnings: readonly Warning[] }

const CONFIRM = { invite: 'Create invite', 'add-group': 'Grant access', change: 'Change roles', link: 'Create link' }

export function ChangeDialog({ env, task, choices, onWritten, onClose }: ChangeProps) {
  const { action, holder } = task
  const [draft, setDraft] = useState(() => draftOf(task, choices))
  const [request, setRequest] = useState<PeopleRequest>()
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

  // Plans the steps of the access change. After a failure, this function runs again and plans the remaining steps from
  // Vault's current state.
  const review = async () => {
    const asked = requestOf(task, draft)
    setRequest(asked)
    const plan = await planRequest(env, asked)
    setStage({ name: 'review', plan: { ...plan, steps: plan.steps.filter(({ says }) => says.length > 0) } })
  }
  const write = async (plan: PeoplePlan) => {
    const reviewed = plan.warnings.length
    let index = 0
    try {
      for (const step of plan.steps) {
        await step.take()
        index += 1
      }
      setStage({ name: 'done', outcome: plan.outcome(), warnings: plan.warnings.slice(reviewed) })
    } catch (failure) {
      setStage({ name: 'review', plan, failedAt: index })
      throw failure
    } finally {
      onWritten()
    }
  }

  const hasFailed = stage.name === 'review' && stage.failedAt !== undefined
  const url = isLoopbackHost(location.hostname) ? undefined : location.origin
  const failure = error !== undefined && (
    <>
      <Message
        tone="bad"
        of={{ text: messageOf(error), hint: error instanceof CommandError ? error.hint : undefined }}
      />
      {request && (hasFailed || needsCommand(error)) && (
        <p>
          {hasFailed ? 'Review the remaining steps, or finish the change with' : 'The command for this change is'}{' '}
          <Command text={commandOf(env, request, url)} />
        </p>
      )}
    </>
  )
  return (
    // Changing `key` remounts the dialog at each stage. Remounting moves the focus to the dialog's first control.
    <Dialog key={stage.name} title={title} onClose={isBusy ? undefined : onClose}>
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
      {stage.name === 'review' && (
        <>
          {action === 'invite' && !stage.plan.invites && (
            <Notice tone="warn">
              {name} already has an account, so no link is created. To send them a link, use “New link”.
            </Notice>
          )}
          <Steps plan={stage.plan} failedAt={stage.failedAt} />
          {stage.plan.warnings.map((warning) => (
            <Message key={warning.text} tone="warn" of={warning} />
          ))}
          {failure}
          <div class="actions">
            <Button onClick={hasFailed ? close : () => run(async () => setStage({ name: 'form' }))}>
              {hasFailed ? 'Close' : 'Back'}
            </Button>
            {stage.plan.steps.length > 0 && (
              <Button look="main" isBusy={isBusy} onClick={() => run(hasFailed ? review : () => write(stage.plan))}>
                {hasFailed
                  ? 'Review remaining steps'
                  : action === 'remove'
                    ? 'Remove'
                    : CONFIRM[action === 'invite' && !stage.plan.invites ? 'change' : action]}
              </Button>
            )}
          </div>
        </>
      )}
      {stage.name === 'done' && (
        <>
          {stage.outcome.link ? (
            <InviteLink env={env} name={name} link={stage.outcome.link} />
          ) : (
            <p role="status">
              {action === 'remove' ? `${name} was removed.` : `The roles of ${name} were changed.`}{' '}
              {stage.outcome.sessions === 'ended' && 'Their sessions have ended.'}
            </p>
          )}
          {stage.warnings.map((warning) => (
            <Message key={warning.text} tone={stage.outcome.sessions === 'left' ? 'bad' : 'warn'} of={warning} />
          ))}
          <div class="actions">
            <Button onClick={close}>Close</Button>
          </div>
        </>
      )}
    </Dialog>
  )
}

/**
 * Returns whether the user must make this change with the CLI. The web UI cannot make a change that needs the audit
 * log, or that needs more permissions than the signed-in user has.
 */
function needsCommand(error: unknown): boolean {
  return (
    (error instanceof CommandError || error instanceof VaultError) &&
    ['people-needs-administrator', 'administrator-needed', 'vault-denied'].includes(error.code)
  )
}

function Steps({ plan: { steps }, failedAt }: { plan: PeoplePlan; failedAt: number | undefined }) {
  if (steps.length === 0) return <p>Nothing to change: they already have this role.</p>
  return (
    <ul class="people-steps" aria-label="Steps">
      {steps.flatMap(({ says }, index) =>
        says.map((text) => (
          <li key={text}>
            <span>{capitalized(text)}</span>
            {failedAt !== undefined && (
              <span class={index === failedAt ? 'bad' : 'quiet'}>
                {index < failedAt ? 'Done' : index === failedAt ? 'Not confirmed' : 'Not started'}
              </span>
            )}
          </li>
        )),
      )}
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
            <Prose text={capitalized(line)} />
          </p>
        ))}
      </div>
    </Notice>
  )
}

/** Capitalizes a message, unless it starts with a user name followed by "is". */
function capitalized(text: string): string {
  return /^\S+ is /.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1)
}
