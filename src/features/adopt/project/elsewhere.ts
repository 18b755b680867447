/** Suggests where to run adopt if the given folder contains several Airflow deployments, or only part of one. */
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { type ChartOptions, chartFlags } from './chart-release.ts'
import type { Deployment } from '../model/deployment.ts'
import type { Step } from '../model/step.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { HUB_FILE, shown, type EnvironmentOptions } from '../../../core/runtime/open-hub.ts'
import { Project } from './project.ts'
import { repositoryOf } from '../../../base/system/git.ts'
import { isInside } from '../../../base/system/programs.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

export function whereToRun(
  path: string,
  deployments: readonly [Deployment, ...Deployment[]],
  options: EnvironmentOptions & ChartOptions,
): Step | undefined {
  const flags = chartFlags(options).map(([flag, value]) => `${flag} ${shellQuote(value)}`)
  const from = (folder: string): string => shellQuote(relative('.', folder) || '.')
  // One file may declare several releases.
  const namesOf = ({ files, chart }: Deployment): string[] =>
    deployments.filter((one) => one.files.join() === files.join()).length > 1
      ? [`--release ${chart?.release ?? 'NAME'} --namespace ${chart?.namespace ?? 'NAME'}`]
      : []
  const withFiles = (folder: string, one: Deployment): string =>
    commandLine(
      [
        `adopt ${from(folder)}`,
        ...one.files.map((file) => `--file ${from(resolve(path, file))}`),
        ...flags,
        ...namesOf(one),
      ].join(' '),
    )
  if (deployments.length > 1) {
    const commands = deployments.map((one) =>
      one.isNamed === true ? withFiles(path, one) : commandLine(`adopt ${from(resolve(path, one.home))}`),
    )
    if (new Set(commands).size > 1 || deployments[0].kind === 'helm')
      return {
        kind: 'wiring',
        text: `${shown(resolve(path))} contains ${Math.max(2, new Set(commands).size)} Airflow deployments. Choose one`,
        commands: [...new Set(commands)],
      }
  }
  const [deployment] = deployments
  const root = repositoryOf(resolve(path))
  if (root === undefined || root === resolve(path) || existsSync(join(path, HUB_FILE))) return undefined
  const project = new Project(path, deployment, options)
  const mounted = project.airflow().flatMap(({ runsDags, mounts }) => (runsDags ? mounts : []))
  const above = mounted.find(({ source }) => !isInside(project.folder, source) && isInside(root, source))
  if (above === undefined) return undefined
  const text = `Airflow also mounts ${shown(above.source)}, and code in that folder may depend on the values that would be moved. Run ${plenum('adopt')} on the whole repository`
  return { kind: 'wiring', text, commands: [withFiles(root, deployment)] }
}
