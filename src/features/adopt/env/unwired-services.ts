/** Finds the services under `to` whose env files the compose files lack. */
import { basename } from 'node:path'
import { describeFailure } from '../../../base/findings/failure.ts'
import { type Finding, note } from '../../../core/health/outcome.ts'
import { serviceEnvFiles } from '../../../core/runtime/compose-links.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub } from '../../../core/runtime/open-hub.ts'
import { containerEnvsOf } from '../../../hub/env-vars.ts'
import { writeFiles } from '../project/journal.ts'
import { projectOf } from '../project/project-of.ts'
import type { Project } from '../project/project.ts'
import { wireListedServices } from './wire-containers.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function warnOfUnwiredServices(open: OpenHub, observer: Observer): void {
  for (const { message, hint } of findUnwiredServices(open)) warn(observer, message, hint ?? undefined)
}

/** These are only warnings, because the user may start Compose with more files than Plenum knows. */
export function findUnwiredServices(open: OpenHub): Finding[] {
  const envs = containerEnvsOf(open.hub)
  const hasEnvFiles = envs.length + serviceEnvFiles(open).length > 0
  if (open.served?.environment !== open.environment || !hasEnvFiles) return []
  let named: Map<string, string[]>
  try {
    named = envFilesByService(projectOf(open))
  } catch (error) {
    const why = describeFailure(error).problems[0]?.message
    return [note(`the compose files were not checked: ${why}`, 'run `docker compose config --quiet`')]
  }
  const unread = (named.size === 0 ? [] : envs).filter(({ service, file }) => !named.get(service)?.includes(file))
  const unlisted = [...named].flatMap(([service, files]) =>
    files.flatMap((file) => (file.includes('@') && !envs.some((env) => env.file === file) ? { service, file } : [])),
  )
  return [
    ...unread.map(({ service, project }) =>
      named.has(service)
        ? note(
            `service ${service} does not read the env file of project ${project}`,
            `run ${plenum('adopt --allow-dirty', open.environment)}`,
          )
        : note(
            `project ${project} gives variables to ${service}, but the compose files have no such service`,
            'correct `to` in plenum.yaml',
          ),
    ),
    ...unlisted.map(({ service, file }) =>
      note(
        `service ${service} reads ${file}, for which plenum.yaml lists no variable`,
        'remove that env_file, or Compose fails in every new clone',
      ),
    ),
  ]
}

/** Adds the missing `env_file` lines, and returns the files that changed. */
export async function wireServices(open: OpenHub): Promise<string[]> {
  const project = projectOf(open)
  wireListedServices(project, open.hub)
  const changed = project.draft.changed()
  if (changed.length > 0) writeFiles(await project.edits())
  return changed
}

function envFilesByService(project: Project): Map<string, string[]> {
  const containers = project.containers()
  return new Map(containers.map(({ name, plenumFiles }) => [name, plenumFiles.map((one) => basename(one))]))
}

/** An undo cannot restore a line that the user removed. `restored` has the files as they will be. */
export function warnOfLostVariables({ hub }: OpenHub, restored: Project, observer: Observer): void {
  for (const { service, project, file, variables } of containerEnvsOf(hub)) {
    const container = restored.containers().find(({ name }) => name === service)
    if (container === undefined || container.plenumFiles.some((one) => basename(one) === file)) continue
    const lost = variables.flatMap(({ name }) => (container.environment.get(name)?.reveal() ? [] : name))
    if (lost.length > 0)
      warn(
        observer,
        `after the undo, service ${service} does not get ${lost.join(', ')}`,
        `export the values first, with ${plenum(`env --project ${project} --format compose --out FILE`)}`,
      )
  }
}
