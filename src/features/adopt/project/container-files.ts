/** Finds the project's files that a container has, starts with, or loads as an env file. */
import { join, posix, relative } from 'node:path'
import { isInside } from '../../../base/system/programs.ts'
import { isSampleFile } from '../../../hub/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { buildSteps, type Container, copiesIn, decodeLossy } from '../../../sources/read/index.ts'
import { matchesText } from '../../../sources/read/patterns.ts'
import { projectFiles } from '../../doctor/index.ts'
import { componentOf, diskFilesWith } from '../../import/index.ts'
import { formatOf } from '../model/settings.ts'
import type { Project } from './project.ts'
import { withImports } from '../model/imported-files.ts'
import { loadsEnvFile } from '../model/other-readers.ts'
import { existsSync } from 'node:fs'

/** Returns a test for the project's files that are mounted in the container, or copied into its image. */
export function filesIn(project: Project, { mounts, build, dockerfile, args }: Container): (path: string) => boolean {
  const steps = dockerfile === undefined ? [] : buildSteps(decodeLossy(dockerfile), (name) => args.get(name)?.reveal())
  const copied = copiesIn(steps).flatMap(({ sources }) =>
    sources.map((source) => join(build?.context ?? '', source.replace(/[^/]*[*?$].*/, ''))),
  )
  const context = build?.context ?? ''
  const ignoreFile = copied.length === 0 ? undefined : diskFilesWith(new Map()).read(join(context, '.dockerignore'))
  const rules =
    ignoreFile === undefined
      ? []
      : decodeLossy(ignoreFile)
          .split('\n')
          .map((line) => line.trim())
  // Only env files matter here, and an unrecognised rule ignores nothing.
  const isIgnored = (file: string): boolean =>
    formatOf(file) === 'env' &&
    rules
      .findLast((rule) => matchesText(rule.replace(/^!?\/?(?:\*\*\/)?/, ''), relative(context, file)))
      ?.startsWith('!') === false
  return (path) =>
    mounts.some(({ source }) => isInside(source, project.at(path))) ||
    (copied.some((root) => isInside(root, project.at(path))) && !isIgnored(project.at(path)))
}

/** Returns the container's command, followed by the project's scripts and modules that the command runs. */
export function startScripts({ name, command, dockerfile, mounts }: Container, code: readonly CodeFile[]): CodeFile[] {
  const built = dockerfile === undefined ? '' : decodeLossy(dockerfile)
  const start = [command, ...(built.match(/^\s*(?:ENTRYPOINT|CMD)\b.*/gim) ?? [])].join('\n')
  // A script may have another name in the container, or replace the image's entry point.
  const renamed = [
    ...mounts.map(({ source, target }) => [source, target]),
    ...[...built.matchAll(/^\s*COPY\s+(?:--\S+\s+)*(\S+)\s+(\S+)\s*$/gim)].map((found) => found.slice(1)),
  ].flatMap(([source = '', target = '']) =>
    target.startsWith('/entrypoint') || (/\.(?:ba)?sh$/.test(target) && start.includes(target)) ? source : [],
  )
  const modules = [...start.matchAll(/ -m +([\w.]+)/g)].map(([, module]) => `import ${module}`)
  const texts = [{ path: `the command of ${name}`, text: [start, ...renamed, ...modules].join('\n') }]
  const scripts = code.filter(({ path }) => /\.(?:sh|bash|py)$|entrypoint[^/.]*$/.test(path))
  for (const { path: from, text } of texts) {
    const words = new Set(from.endsWith('.py') ? [] : text.match(/[\w.-]+/g))
    texts.push(...scripts.filter((one) => words.has(posix.basename(one.path)) && !texts.includes(one)))
  }
  return withImports(texts, code)
}

/** Returns a function that finds the env files that a container has, and that its own code loads. */
export function loadedEnvFiles(project: Project, code: readonly CodeFile[]): (container: Container) => string[] {
  const { paths } = projectFiles(project.folder, project.env.all())
  const envFiles = paths.filter((path) => formatOf(path) === 'env' && !isSampleFile(path))
  return (container) => {
    const has = filesIn(project, container)
    // A ready-made image, or a service such as airflow-init, runs only the files that its command names.
    const mayRunAny = (container.isAirflow ? componentOf(container) : container.build) !== undefined
    const own = mayRunAny ? code.filter(({ path }) => has(path)) : startScripts(container, code)
    return envFiles.filter((path) => has(path) && own.some(({ text }) => loadsEnvFile(text, path)))
  }
}

/** The working directories of the official image and of Astro's. */
const AIRFLOW_FOLDERS = ['/opt/airflow', '/usr/local/airflow']

/** Returns where a path in the container may be on this machine. */
export function onHost({ mounts }: Container, path: string): string[] {
  return AIRFLOW_FOLDERS.flatMap((folder) => {
    const inside = posix.resolve(folder, path)
    const mount = mounts.findLast(({ target }) => isInside(target, inside))
    return mount === undefined ? [] : join(mount.source, posix.relative(mount.target, inside))
  })
}

/** Returns the paths outside the project that a container mounts, or that one of its variables points to. */
export function mountedFromOutside(project: Project): string[] {
  const paths = project
    .containers()
    .flatMap((one) => [
      ...one.mounts.flatMap(({ source }) => [source, join(source, 'credentials')]),
      ...[...one.environment.values()].flatMap((value) =>
        value.reveal().startsWith('/') ? onHost(one, value.reveal()) : [],
      ),
    ])
  return [...new Set(paths)].filter((path) => !isInside(project.folder, path))
}

/**
 * Finds the folder called `name`. Searches the services' mounts first, then next to the deployment files, and finally
 * among the folders that contain the code.
 */
export function folderOf(project: Project, name: string, files: readonly string[]): string {
  const mounts = project.airflow().flatMap((one) => (one.runsDags ? one.mounts : []))
  const beside = join(project.at(project.deployment.home), name)
  const withCode = files.flatMap((file) => new RegExp(`^(?:.*?/)??${name}(?=/)`).exec(file)?.[0] ?? [])
  const all = [
    ...mounts.flatMap(({ source, target }) => (target.endsWith(`/${name}`) ? source : [])),
    beside,
    ...withCode.map((folder) => project.at(folder)),
  ]
  return all.find((folder) => existsSync(folder)) ?? beside
}
