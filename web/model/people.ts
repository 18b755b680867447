/** The command for an access change that was requested on the People screen. Pure. */
import { shellQuote } from '../../src/airflow/index.ts'
import type { Grantee } from '../../src/features/ui/routes/people.ts'

/**
 * Returns the `plenum people` command that makes the requested change. `url` is the web UI's URL. Pass undefined if
 * other users cannot reach the web UI.
 */
export function commandOf(env: string, request: Grantee, url: string | undefined): string {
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
