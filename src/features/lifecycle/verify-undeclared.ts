/**
 * Verifies entries that were created in the web UI and are not yet declared in plenum.yaml. Problems with these entries
 * are only warnings. If they were errors, a web UI user could break the hub's CI pipeline without having access to the
 * repository.
 */
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { type Entry, titleOf } from '../../core/entries/entry.ts'
import { awaitingDeclaration } from '../../core/entries/undeclared.ts'
import { verifyWithCredentials } from '../../core/reconcile/verify-roles.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { type OperationOptions, silent, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { problemsOf } from '../../core/verify/render.ts'
import { accessOf, type DeclaredEntry } from '../../hub/index.ts'
import { declareHint, NOT_DECLARED } from '../../hub/external.ts'
import { VaultError } from '../../vault/index.ts'

/**
 * Verifies the undeclared entries and returns a summary line, or undefined if there are none. Finding them requires a
 * token that can list their folders.
 */
export async function verifyUndeclared(
  hub: OpenHub,
  { project, observer, signal }: OperationOptions & { readonly project?: string | undefined },
): Promise<string | undefined> {
  let entries: Entry[] = []
  let outcome: string
  try {
    const problems = await withVault({
      hub,
      observer: silent,
      signal,
      readOnly: true,
      async work(endpoint, client) {
        const all = await awaitingDeclaration({ hub: hub.hub, client, signal })
        entries = all.filter((one) => one.project !== undefined && one.project === (project ?? one.project))
        return entries.length === 0 ? [] : problemsWhenDeclared(hub, entries, { endpoint, project, signal })
      },
    })
    for (const problem of problems) warn(observer, problem)
    outcome = problems.length === 0 ? 'verified' : plural(problems.length, 'warning')
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof CommandError || error instanceof ProblemsError || error instanceof VaultError)) throw error
    outcome = `not verified: ${error.message}`
  }
  if (entries.length === 0) return undefined
  return `${abridged(entries.map(titleOf), 3)}: ${NOT_DECLARED} (${outcome})\n  ${declareHint()}`
}

async function problemsWhenDeclared(
  open: OpenHub,
  undeclared: readonly Entry[],
  options: { readonly endpoint: Endpoint; readonly project: string | undefined; readonly signal: AbortSignal },
): Promise<string[]> {
  const at = { file: open.hub.file, line: 1, column: 1 }
  const entries = undeclared.map(
    ({ kind, id, path, copies, project = '' }): DeclaredEntry => ({
      kind,
      id,
      path,
      copies,
      project,
      at,
      external: true,
      fields: new Map(),
    }),
  )
  const access = accessOf(open.hub, open.target)
  const hub = { ...open, hub: { ...open.hub, entries } }
  const report = await verifyWithCredentials(hub, { ...options, access, observer: silent })
  // Report only the reads and logins that should have succeeded. Requests that Vault should deny were already tested
  // along with the declared entries.
  const isolation = report.isolation.filter(({ expected }) => expected === 'found' || expected === 'login')
  return problemsOf({ ...report, isolation }).map(({ kind, name, text }) => `${kind} ${name}: ${text}`)
}
