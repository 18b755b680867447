/**
 * A fake GitHub and GitLab runner. It selects a pipeline's jobs by their conditions and runs their steps in a fresh
 * clone. A job gets a token only if the pipeline file requests one, and gets the secret values only if it specifies an
 * environment.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parse } from 'yaml'
import { work } from '../support/hub-place.helper.ts'
import type { Issuer } from './platform.helper.ts'

export type Texts = Readonly<Record<string, string>>
export type System = 'github' | 'gitlab'

export interface Ran {
  readonly isOk: boolean
  readonly log: string
}

export function shell(cwd: string, script: string, variables: Texts = {}): Promise<Ran> {
  const env = {
    PATH: process.env['PATH'],
    HOME: work,
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
    ...variables,
  }
  return new Promise((resolve) => {
    execFile('bash', ['-ec', script], { cwd, env }, (error, out, err) =>
      resolve({ isOk: error === null, log: out + err }),
    )
  })
}

export interface Run {
  readonly system: System
  readonly origin: string
  readonly file: string
  readonly event: 'push' | 'request' | 'fork'
  readonly values?: Texts
  /** Run only this job, regardless of its condition, and with the packages installed in `origin`. */
  readonly only?: string
  readonly commit?: string
}

interface Job {
  readonly if?: string
  readonly rules?: { if: string }[]
  readonly environment?: string
  readonly permissions?: Texts
  readonly id_tokens?: Record<string, { aud: string }>
  readonly steps?: { run?: string; env?: Texts }[]
  readonly before_script: string[]
  readonly script: string[]
}

export function claimsOf({ system, file, event }: Omit<Run, 'origin'>, environment = ''): Texts {
  const isPush = event === 'push'
  const ref = isPush ? 'refs/heads/main' : 'refs/pull/7/merge'
  const github = {
    iss: 'https://token.actions.githubusercontent.com',
    repository: 'acme/hub',
    ref,
    event_name: isPush ? 'push' : 'pull_request',
    workflow_ref: `acme/hub/${file}@${ref}`,
  }
  const gitlab = {
    iss: 'https://gitlab.com',
    project_path: event === 'fork' ? 'other/hub' : 'acme/hub',
    ref: isPush ? 'main' : 'change',
    ref_type: 'branch',
    ref_protected: String(isPush),
    pipeline_source: isPush ? 'push' : 'merge_request_event',
  }
  return { sub: 'job', environment, ...(system === 'github' ? github : gitlab) }
}

function holds(condition: string, context: Texts): boolean {
  const valueOf = (word = '') => (/^["']/.test(word) ? word.slice(1, -1) : context[word.replace('$', '')])
  return condition.split(' && ').every((part) => {
    const [left, operator, right] = part.split(' ')
    return (valueOf(left) === valueOf(right)) === (operator === '==')
  })
}

export class Runner {
  readonly comments: { id: number; body: string; user: { type: string }; author: { id: number } }[] = []
  readonly #issuer: Issuer
  readonly #server = createServer((request, response) => {
    if (request.headers.authorization !== 'Bearer planted-job-token') response.writeHead(401).end()
    else
      void text(request).then((body) =>
        response.end(JSON.stringify(this.#answer(`${request.method} ${request.url}`, body))),
      )
  })

  constructor(issuer: Issuer) {
    this.#issuer = issuer
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
  }

  close(): void {
    this.#server.close()
  }

  /** Runs the pipeline's jobs. A pull request is simulated by the branch `change`, one commit ahead of main. */
  async run(run: Run): Promise<Record<string, Ran>> {
    const clone = mkdtempSync(join(work, 'job-'))
    await shell(
      clone,
      `git clone -q ${run.origin} .; git checkout -q ${run.commit ?? (run.event === 'push' ? 'main' : 'change')}`,
    )
    const file = parse(readFileSync(join(clone, run.file), 'utf8')) as { jobs?: object }
    const ran: Record<string, Ran> = {}
    for (const [key, job] of Object.entries<Job>((file.jobs ?? file) as Record<string, Job>)) {
      const name = key.replace(/.*:/, '')
      const values = job.environment === undefined ? {} : { ...run.values }
      const { isDue, script, env } =
        run.system === 'github' ? this.#github(run, job, values) : this.#gitlab(run, job, values)
      if (run.only !== undefined) script.unshift(`npm() { ln -s ${run.origin}/node_modules .; }`)
      if (run.only === undefined ? isDue : run.only === name) ran[name] = await shell(clone, script.join('\n'), env)
    }
    return ran
  }

  get #address(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  #github(run: Run, job: Job, values: Texts) {
    const claims = claimsOf(run, job.environment)
    const head = run.event === 'fork' ? 'other/hub' : 'acme/hub'
    const below = (top: string, texts: Texts) =>
      Object.entries(texts).map(([key, one]) => [`${top}.${key}`, one] as const)
    const context = Object.fromEntries([
      ...below('github', { ...claims, token: 'planted-job-token', 'event.pull_request.head.repo.full_name': head }),
      ...below('secrets', values),
    ])
    const request = { number: 7, head: { repo: { full_name: head } }, base: { repo: { full_name: 'acme/hub' } } }
    const event = join(work, `${run.event}.json`)
    writeFileSync(event, JSON.stringify(run.event === 'push' ? {} : { pull_request: request }))
    const identity = {
      ACTIONS_ID_TOKEN_REQUEST_URL: `${this.#address}/token?${new URLSearchParams(claims).toString()}`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'planted-job-token',
    }
    return {
      isDue: holds(job.if ?? '', context),
      script: (job.steps ?? []).map(({ run: command = '', env = {} }) =>
        [...Object.entries(env).map(([key, one]) => `${key}='${context[one.slice(4, -3)] ?? ''}'`), command].join(' '),
      ),
      env: {
        GITHUB_ACTIONS: 'true',
        GITHUB_API_URL: this.#address,
        GITHUB_EVENT_PATH: event,
        GITHUB_REF_NAME: run.event === 'push' ? 'main' : '7/merge',
        GITHUB_REPOSITORY: 'acme/hub',
        ...(job.permissions?.['id-token'] === 'write' && run.event !== 'fork' ? identity : {}),
      },
    }
  }

  #gitlab(run: Run, job: Job, values: Texts) {
    const tokens = Object.entries(job.id_tokens ?? {}).map(
      ([key, { aud }]) => [key, this.#issuer.token({ ...claimsOf(run, job.environment), aud })] as const,
    )
    const request = {
      CI_PIPELINE_SOURCE: 'merge_request_event',
      CI_MERGE_REQUEST_IID: '7',
      CI_MERGE_REQUEST_PROJECT_ID: '1',
      CI_MERGE_REQUEST_SOURCE_PROJECT_ID: run.event === 'fork' ? '2' : '1',
      CI_MERGE_REQUEST_TARGET_BRANCH_NAME: 'main',
      CI_MERGE_REQUEST_DIFF_BASE_SHA: 'HEAD~1',
    }
    const env = {
      ...values,
      ...Object.fromEntries(tokens),
      CI_API_V4_URL: this.#address,
      PLENUM_COMMENT_TOKEN: 'planted-job-token',
      ...(run.event === 'push' ? { CI_PIPELINE_SOURCE: 'push', CI_COMMIT_BRANCH: 'main' } : request),
    }
    return {
      isDue: job.rules?.some((rule) => holds(rule.if, env)) === true,
      script: [...job.before_script, ...job.script],
      env,
    }
  }

  #answer(request: string, sent: string): unknown {
    const [call = '', query] = request.split('?')
    const { audience, page, ...claims } = Object.fromEntries(new URLSearchParams(query))
    if (call === 'GET /token') return { value: this.#issuer.token({ ...claims, aud: audience }) }
    if (call === 'GET /user') return { id: 5 }
    const isList = /(?:repos\/acme\/hub\/issues\/7\/comments|projects\/1\/merge_requests\/7\/notes)$/.test(call)
    if (isList && call.startsWith('GET')) return this.comments.slice((Number(page) - 1) * 100, Number(page) * 100)
    const id = isList
      ? this.comments.length
      : Number(/^(?:PATCH .*issues\/comments|PUT .*7\/notes)\/(\d+)$/.exec(call)?.[1])
    this.comments[id] = { id, ...(JSON.parse(sent) as { body: string }), user: { type: 'Bot' }, author: { id: 5 } }
    return { id }
  }
}
