/**
 * Keeps `env_vars` in sync with the variables that a user adds, removes or restores in a local web UI.
 *
 * Invariant: only fields of a project's own secret for environment variables are listed or unlisted.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { capabilitiesOn } from '../../core/apply/index.ts'
import { readNames } from '../../core/entries/content.ts'
import { envVarNamed, listNewEnvVars, unlistEnvVar } from '../../core/entries/env-vars.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import type { Session } from '../../core/entries/find.ts'
import { publishHub } from '../../core/reconcile/publish.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { envSecretChooser, hasEnvSecretName } from '../../hub/env-secret.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import type { DeclarationRequest, DeclarationResponse } from '../../hub/formats/ui-format.ts'
import { namePrefix } from '../../hub/index.ts'
import type { WrittenEnvVar } from '../../hub/schema/env-vars-schema.ts'
import { savedEnvVar } from './env-var.ts'
import { saveDeclaration } from './saved-declarations.ts'
import { serveAdded } from './serve-added.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Holder = DeclarationRequest['entries'][number]

/** The caller has checked that the token may write the entries. @throws {CommandError | ProblemsError | VaultError} */
export async function followEnvVars(
  session: Session,
  { change, entries, isDryRun }: DeclarationRequest,
): Promise<DeclarationResponse> {
  const edits = new FileEdits(session)
  for (const holder of entries) {
    if (!hasEnvSecretName(holder)) throw usageError('this entry is not a secret for environment variables')
    if (change === 'unlist') await unlist(session, edits, holder, isDryRun)
    else listNewEnvVars(edits, holder.project, linesFor(session, holder, change === 'relist'))
  }
  const isServed = await mayServe(session)
  if (!isDryRun) {
    edits.write()
    for (const { project } of entries) await publishHub(edits.result().hub, { ...session, project })
    const [unfinished] = isServed ? await serveAdded(session) : []
    if (unfinished !== undefined) throw new CommandError('entry-unfinished', unfinished)
  }
  const first = isServed ? '' : `run ${plenum('up', session.environment)} or invite a joined host again, and `
  return { files: edits.paths.map((path) => shown(path)), notes: [`then ${first}restart Airflow`] }
}

function linesFor(session: Session, holder: Holder, isRestored: boolean): Map<string, WrittenEnvVar> {
  const { id, project, fields = [] } = holder
  const [secret, settings] = [id.slice(project.length + 1), new Set(holder.settings)]
  const own = session.hub.entries.filter((one) => one.project === project)
  const listed = new Map(listEnvVars(own).map(({ name, entry }) => [name, entry.id]))
  const secretFor = envSecretChooser(own)
  const lines = new Map<string, WrittenEnvVar>()
  for (const name of fields) {
    const from = listed.get(name)
    if (from !== undefined && from !== id) throw usageError(`${name} comes from ${from}`, 'change it there')
    if (from !== undefined) continue
    const saved = isRestored ? savedEnvVar(session, project, name) : undefined
    const usual = secretFor(project, { name })
    if (saved?.secret === secret) lines.set(name, saved)
    else if (usual === secret) lines.set(name, { secret, ...(settings.has(name) && { setting: true }) })
    else throw usageError(`${visible(name)} belongs in ${project}/${usual}`, 'add it there')
  }
  return lines
}

async function unlist(session: Session, edits: FileEdits, holder: Holder, isDryRun: boolean): Promise<void> {
  const { id, project, fields = [] } = holder
  for (const name of fields) {
    const variable = envVarNamed(edits.result().hub, `${project}/${name}`)
    if (variable?.entry.id !== id) continue
    if (!isDryRun) {
      const left = await readNames(session, variable.entry)
      if (left === 'hidden' || left?.fields.has(variable.field) === true)
        throw new CommandError('entry-race', `${name} still has a value in Vault, so it stays under env_vars`)
      saveDeclaration(
        session,
        { kind: 'env', id: name, project },
        edits.text(envVarPath(session.hub, project, name).file),
      )
    }
    unlistEnvVar(edits, variable)
  }
}

/** A local Vault gets the change at once, as with `plenum set`, if the user's token may write its policies. */
async function mayServe({ hub, target, client, signal }: Session): Promise<boolean> {
  if (target.kind === 'remote') return false
  const path = `sys/policies/acl/${namePrefix(hub)}airflow`
  return (await capabilitiesOn(client, [path], signal))(path, 'update') === true
}
