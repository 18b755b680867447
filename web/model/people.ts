/** An access change requested on the People screen, and the equivalent CLI command. Pure. */
import { shellQuote } from '../../src/airflow/index.ts'
import type { AccessChange } from '../../src/core/people/grants.ts'
import type { PersonChange } from '../../src/core/people/person.ts'

export type PeopleRequest = { readonly name: string } & (
  | { readonly of: 'person'; readonly change: PersonChange; readonly validHours?: number | undefined }
  | { readonly of: 'group'; readonly change: AccessChange; readonly mount: string | undefined }
)

/**
 * Returns the `plenum people` command that makes the requested change. `url` is the web UI's URL. Pass undefined if
 * other users cannot reach the web UI.
 */
export function commandOf(env: string, request: PeopleRequest, url: string | undefined): string {
  const { name, change } = request
  const options = [
    ...(request.of === 'group' ? ['--group', ...(request.mount ? ['--oidc-mount', request.mount] : [])] : []),
    ...('role' in change ? ['--role', change.role] : []),
    ...('projects' in change
      ? change.projects === 'all'
        ? ['--all-projects']
        : change.projects.flatMap((project) => ['--project', project])
      : []),
    ...(request.of === 'person' && request.validHours ? ['--valid', `${request.validHours}h`] : []),
    ...(url === undefined || change.kind === 'remove' ? [] : ['--url', url]),
    '-e',
    env,
  ]
  const words = name.startsWith('-') ? [...options, '--', name] : [name, ...options]
  return ['plenum', 'people', change.kind, ...words].map(shellQuote).join(' ')
}
