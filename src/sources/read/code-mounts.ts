/**
 * Finds the files and folders that are mounted or copied to where Airflow imports code from: the DAG folder, the plugins
 * folder, the config folder and PYTHONPATH. Pure.
 */
import { posix, resolve } from 'node:path'
import type { CodeMount } from '../dags/facts.ts'
import { buildSteps, copiesIn } from './build-steps.ts'
import type { Container } from './compose/containers.ts'
import { decodeLossy } from './text-files.ts'

/** `pathOf` converts an absolute path on the host to the form that the paths of the code have. */
export function codeMountsOf(containers: readonly Container[], pathOf: (file: string) => string): CodeMount[] {
  const all = containers
    .filter(({ isAirflow }) => isAirflow)
    .flatMap(mountsOf)
    .map((mount) => ({ ...mount, source: pathOf(mount.source).replace(/^\.$/, '') }))
  return [...new Map(all.map((mount) => [JSON.stringify(mount), mount])).values()]
}

function mountsOf({ mounts, dockerfile, build, args, environment }: Container): CodeMount[] {
  const steps = buildSteps(dockerfile === undefined ? '' : decodeLossy(dockerfile), (name) => args.get(name)?.reveal())
  const copies = copiesIn(steps).flatMap(({ sources, target }) =>
    sources.map((source) => ({
      source: resolve(build?.context ?? '', `./${source}`),
      // Docker copies a file into a folder, but only the contents of a folder.
      target: target.endsWith('/') && /\w\.\w+$/.test(source) ? target + posix.basename(source) : target,
    })),
  )
  // `environment` lacks a value that builds on the base image's, as in `ENV PYTHONPATH=$PYTHONPATH:/app`.
  const valueOf = (name: string): string => environment.get(name)?.reveal() ?? steps.at(-1)?.variables.get(name) ?? ''
  const configured = [
    ['dags', valueOf('AIRFLOW__CORE__DAGS_FOLDER')] as const,
    ['plugins', valueOf('AIRFLOW__CORE__PLUGINS_FOLDER')] as const,
    ...valueOf('PYTHONPATH')
      .split(':')
      .map((folder) => ['path', folder] as const),
  ].filter(([, folder]) => folder.startsWith('/'))
  return [...mounts, ...copies].flatMap(({ source, target }) =>
    [...usualRoot(target), ...configured].flatMap(([root, folder]) => {
      const [below, above] = [posix.relative(folder, target), posix.relative(target, folder)]
      if (!below.startsWith('..')) return { source, root, target: below }
      return above.startsWith('..') ? [] : { source: resolve(source, above), root, target: '' }
    }),
  )
}

/** Recognizes the default folders by name, because the image decides where Airflow's home is. */
function usualRoot(target: string): (readonly [CodeMount['root'], string])[] {
  const [folder, name] = /^.*?\/(dags|plugins|(?<=airflow\/)config)(?=\/|$)/.exec(target) ?? []
  return folder === undefined ? [] : [[name === 'dags' || name === 'plugins' ? name : 'path', folder]]
}
