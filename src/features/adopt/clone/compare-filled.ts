/** Warns if a clone was filled with other values than its services had before the adoption. */
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { warn } from '../../../core/runtime/observer.ts'
import { interpolate } from '../../../sources/read/compose/interpolation.ts'
import type { TextFile } from '../../../sources/read/index.ts'
import type { Resolved } from '../model/observed.ts'
import { formatOf } from '../model/settings.ts'
import { someOf } from '../model/step.ts'
import type { Project } from '../project/project.ts'
import { resolveFiles } from '../project/resolved.ts'
import type { Clone } from './choose-values.ts'
import { envFilesOf, processVariables } from './clone-files.ts'
import { filesBeforeAdoption } from './history.ts'
import { differingNames, servedVariables } from './model/differences.ts'
import type { Held } from './model/given-values.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** `filled` is only what this run wrote, because an older value may have been changed on purpose. */
export async function compareFilled(clone: Clone, filled: readonly Held[]): Promise<void> {
  const {
    hub,
    project,
    withFile,
    source: { file },
    observer,
    signal,
  } = clone
  const served = filled.flatMap((one) => servedVariables(hub.hub, one))
  if (served.length === 0) return
  if (project.deployment.kind !== 'compose') return
  const old = filesBeforeAdoption(project)
  const before = await resolveOld(project, old, signal)
  if ('problem' in before) {
    // Only a line of an env file can be mistaken for the containers' value.
    const files = [...(file ? [file] : []), ...envFilesOf(project, project.containers())]
    const names = [...new Set(served.map(({ name }) => name))].filter((name) => files.some(({ get }) => get(name)))
    if (names.length > 0)
      warn(observer, `not checked whether the containers had the same ${someOf(names)} before: ${before.problem}`)
    return
  }
  const airflow = project.airflow().map(({ name }) => name)
  const names = differingNames(comparable(before, project, withFile, old), { served, airflow, resolved: [] })
  if (names.length > 0)
    warn(
      observer,
      `the containers get other values from Vault than the compose files gave them before the adoption: ${names.join(', ')}`,
      `if that is not intended, correct them with ${plenum('set')}`,
    )
}

function resolveOld(
  project: Project,
  old: ReadonlyMap<string, TextFile>,
  signal: AbortSignal,
): ReturnType<typeof resolveFiles> | { readonly problem: string } {
  const { files, included = [] } = project.deployment
  if (old.size === 0) return { problem: `git history does not have the files from before ${plenum('adopt')} ran` }
  // Compose reads these from disk, where the old content must not go.
  const other = [...old.values()].find(
    ({ shown }) => included.includes(shown) || (formatOf(shown) === 'env' && project.settings.includes(shown)),
  )
  if (other !== undefined) return { problem: `the adoption changed ${other.shown}` }
  const texts = files.map((path) => old.get(project.at(path)) ?? project.originalFile(path))
  return resolveFiles(
    project,
    signal,
    texts.filter(({ bytes }) => bytes.length > 0),
  )
}

/** Leaves out the values that this clone's own files cannot build, because a variable is unset or comes with `--from`. */
function comparable(
  before: readonly Resolved[],
  project: Project,
  withFile: Project,
  old: ReadonlyMap<string, TextFile>,
): Resolved[] {
  const scope = [processVariables(project.env), ...envFilesOf(project, [])]
  const lookup = (name: string): string | undefined => scope.flatMap(({ get }) => get(name) ?? [])[0]?.reveal()
  const record = project.moveRecord()
  const models = [project.containers(old), withFile.containers(old)]
  return before.filter(({ service, name, value }) => {
    const built = interpolate(record.get(name) ?? '', lookup, new ExpansionBudget())
    const [own, given] = models.map((all) =>
      all
        .find((one) => one.name === service)
        ?.environment.get(name)
        ?.reveal(),
    )
    return value.reveal() !== '' && built.kind === 'text' && !built.hasUnset && own === given
  })
}
