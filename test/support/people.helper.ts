/** Shared helpers for the tests of `plenum people` and `plenum ui`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Sensitive } from '../../src/api/index.ts'
import type { AccessOptions } from '../../src/core/runtime/steps.ts'
import { field, type RawAnswer } from './target.helper.ts'
import type { TeamsHub } from './teams.helper.ts'

/** Returns options that approve every step and collect warning codes. */
export function agreeing(warnings: unknown[] = []): AccessOptions {
  return {
    observer: { tell: (event) => void (event.kind === 'warning' && warnings.push(event.code)) },
    signal: AbortSignal.timeout(100_000),
    approve: async () => true,
  }
}

export async function tokenOf({ target }: TeamsHub, ...policies: string[]): Promise<string> {
  return String(
    field(await target.request('POST', 'auth/token/create', { body: { policies } }), 'auth', 'client_token'),
  )
}

export function unwrap({ target }: TeamsHub, link: Sensitive<string> | undefined): Promise<RawAnswer> {
  return target.request('POST', 'sys/wrapping/unwrap', { token: link?.reveal().match(/#wrap=([^&]+)/)?.[1] ?? '' })
}

/** Returns the projects in `PROJECTS` in which this token can read a value. */
export async function readable({ target, name }: TeamsHub, token: string): Promise<string[]> {
  const projects = []
  for (const [project, id] of Object.entries({ trading: 'broker', analytics: 'warehouse' })) {
    const { status } = await target.request('GET', `${name}/data/airflow/connections/${project}/${id}`, { token })
    if (status === 200) projects.push(project)
  }
  return projects
}

/** Writes a minimal two-file web UI to a new folder, and returns the folder. */
export function smallPage(parent: string): string {
  const folder = join(parent, 'page')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'index.html'), 'the page')
  writeFileSync(join(folder, 'page.js'), 'the script')
  return folder
}
