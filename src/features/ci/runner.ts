/** What a job gets from GitHub or GitLab: its branch, its OIDC token, and the comments of its pull request. */
import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { EnvSource } from '../../hub/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { printable } from '../../base/text/printable.ts'

const isGithub = (env: EnvSource): boolean => env.get('GITHUB_ACTIONS') === 'true'

const IN_A_JOB = 'this is a step of the pipeline that `plenum ci github` or `plenum ci gitlab` writes'

/** @throws {CommandError} */
export function jobVariable(env: EnvSource, name: string, hint: string = IN_A_JOB): string {
  const value = env.get(name) ?? ''
  if (value === '') throw new CommandError('pipeline-variable', `${name} is empty or not set`, { hint })
  return value
}

export function jobBranch(env: EnvSource): string {
  return jobVariable(env, isGithub(env) ? 'GITHUB_REF_NAME' : 'CI_COMMIT_BRANCH')
}

const SIDE = z.object({ repo: z.object({ full_name: z.string() }).nullable() })
const EVENT = z.object({ pull_request: z.object({ number: z.number(), head: SIDE, base: SIDE }).optional() })

function pullRequest(env: EnvSource): z.infer<typeof EVENT>['pull_request'] {
  return EVENT.parse(JSON.parse(readFileSync(jobVariable(env, 'GITHUB_EVENT_PATH'), 'utf8'))).pull_request
}

/** This only explains. A fork is kept out because it gets no token that a role admits. @throws {CommandError} */
export function refuseFork(env: EnvSource): void {
  const request = isGithub(env) ? pullRequest(env) : undefined
  const [from, to] = [env.get('CI_MERGE_REQUEST_SOURCE_PROJECT_ID'), env.get('CI_MERGE_REQUEST_PROJECT_ID')]
  if (from === to && request?.head.repo?.full_name === request?.base.repo?.full_name) return
  throw new CommandError('pipeline-fork', 'a pull request from a fork gets no credential', {
    hint: 'the log of the job `check` has its plan, which is made without Vault',
  })
}

export async function identityToken(env: EnvSource, audience: string, signal: AbortSignal): Promise<Sensitive<string>> {
  const hint = `${IN_A_JOB}; write it with --approle where jobs get no OIDC token`
  if (!isGithub(env)) return sensitive(jobVariable(env, 'PLENUM_ID_TOKEN', hint))
  const url = new URL(jobVariable(env, 'ACTIONS_ID_TOKEN_REQUEST_URL', hint))
  url.searchParams.set('audience', audience)
  const call = caller("get the job's token", jobVariable(env, 'ACTIONS_ID_TOKEN_REQUEST_TOKEN', hint), signal)
  return sensitive((await call(z.object({ value: z.string() }), 'GET', url.href)).value)
}

const WITH_ID = z.object({ id: z.number() })
const COMMENTS = z.array(
  WITH_ID.extend({ body: z.string(), user: z.object({ type: z.string() }).nullish(), author: WITH_ID.optional() }),
)
const PAGE = 100

/** Replaces the pipeline's own comment with the same first line, or adds one. @throws {CommandError} */
export async function putComment(env: EnvSource, text: string, signal: AbortSignal): Promise<void> {
  const body = printable(text)
  const call = caller('write the comment', jobVariable(env, 'PLENUM_COMMENT_TOKEN'), signal)
  const { all, each, replace } = commentUrls(env)
  const self = isGithub(env) ? undefined : await call(WITH_ID, 'GET', `${jobVariable(env, 'CI_API_V4_URL')}/user`)
  const heading = body.slice(0, body.indexOf('\n'))
  for (let page = 1; ; page += 1) {
    const comments = await call(COMMENTS, 'GET', `${all}?per_page=${PAGE}&page=${page}`)
    const own = comments
      .filter(({ user, author }) => (self === undefined ? user?.type === 'Bot' : author?.id === self.id))
      .find((one) => one.body.startsWith(heading))
    if (own === undefined && comments.length === PAGE) continue
    await (own === undefined ? call(WITH_ID, 'POST', all, body) : call(WITH_ID, replace, `${each}/${own.id}`, body))
    return
  }
}

function commentUrls(env: EnvSource): Record<'all' | 'each' | 'replace', string> {
  if (isGithub(env)) {
    const issues = `${jobVariable(env, 'GITHUB_API_URL')}/repos/${jobVariable(env, 'GITHUB_REPOSITORY')}/issues`
    const request = pullRequest(env)
    if (request === undefined)
      throw new CommandError('pipeline-variable', 'this job has no pull request', { hint: IN_A_JOB })
    return { all: `${issues}/${request.number}/comments`, each: `${issues}/comments`, replace: 'PATCH' }
  }
  const project = `${jobVariable(env, 'CI_API_V4_URL')}/projects/${jobVariable(env, 'CI_MERGE_REQUEST_PROJECT_ID')}`
  const notes = `${project}/merge_requests/${jobVariable(env, 'CI_MERGE_REQUEST_IID')}/notes`
  return { all: notes, each: notes, replace: 'PUT' }
}

/** A failure quotes neither the answer nor the cause, because both can hold a token. */
function caller(purpose: string, token: string, signal: AbortSignal) {
  return async <T>(form: z.ZodType<T>, method: string, url: string, body?: string): Promise<T> => {
    const fail = (why: string): never => {
      signal.throwIfAborted()
      throw new CommandError('pipeline-api', `could not ${purpose}: ${new URL(url).host} ${why}`, {
        hint: "check the job's permissions and its token, and run it again",
      })
    }
    const response = await fetch(url, {
      method,
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: body === undefined ? null : JSON.stringify({ body }),
      redirect: 'manual',
      signal: AbortSignal.any([signal, AbortSignal.timeout(30_000)]),
    }).catch(() => fail('was not reached'))
    if (!response.ok) fail(`answered with status ${response.status}`)
    const answer: unknown = await response.json().catch(() => fail('answered with no JSON'))
    return form.safeParse(answer).data ?? fail('answered in an unknown form')
  }
}
