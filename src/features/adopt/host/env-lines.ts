/** Sorts the lines of a host's env files into those that Vault replaces, and the secrets that must stay. */
import { classifyName } from '../../../airflow/detect/index.ts'
import { mentions } from '../../../base/text/mentions.ts'
import { REVOKED, type VaultValue } from '../../../core/switch-over/compare.ts'
import { variableOf } from '../../../core/switch-over/in-variables.ts'
import { composeVariables, envFilesOf } from '../clone/clone-files.ts'
import type { Project } from '../project/project.ts'
import { isExcepted } from './model/kept-values.ts'

export interface EnvLines {
  readonly file: string
  /** Names that nothing needs once Airflow reads from Vault. */
  readonly replaced: readonly string[]
  /** Names that look like secrets, and that some process still gets only from this file. */
  readonly needed: readonly string[]
}

export function envLinesOf(project: Project, inVault: readonly VaultValue[], except: readonly string[]): EnvLines[] {
  const containers = project.containers()
  const stored = inVault.filter(
    (one) => one.digests !== undefined && one.digests !== REVOKED && !isExcepted(one, except),
  )
  const delivered = new Set(stored.map((one) => `${one.service ?? ''} ${variableOf(one)}`))
  const names = new Set(stored.map(variableOf))
  // What the moved compose lines were built from, unless Vault lacks one of their values.
  const sources = (isStored: boolean): Set<string> =>
    mentions([...project.moveRecord()].flatMap(([name, template]) => (names.has(name) === isStored ? template : [])))
  const [moved, unmoved, inCompose] = [sources(true), sources(false), composeVariables(project)]
  const isReplaced = (name: string): boolean =>
    (names.has(name) || moved.has(name)) &&
    !unmoved.has(name) &&
    !inCompose.has(name) &&
    containers.every((one) => !one.environment.has(name) || delivered.has(`${one.isAirflow ? '' : one.name} ${name}`))
  return envFilesOf(project, containers).map(({ where: file, names: all, get }) => {
    const isSecret = (name: string): boolean => {
      const value = get(name)
      return value !== undefined && classifyName(name, value).kind === 'secret'
    }
    return { file, replaced: all.filter(isReplaced), needed: all.filter((name) => !isReplaced(name) && isSecret(name)) }
  })
}
