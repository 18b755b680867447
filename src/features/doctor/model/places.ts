/**
 * Infers a file's purpose, such as test or template, from its path. The purpose affects the severity of the findings in
 * that file.
 */
import type { FilePosition } from '../../../base/findings/index.ts'
import type { Facts, Service } from './facts.ts'
import type { Level } from './rule.ts'

export const NOT_IN_USE: RegExp = /\.(?:bak|old|save|disabled|orig)$/i

const SAMPLE =
  /[._-](?:example|sample|template|dist)(?:\.\w+)?$|(?:^|\/)(?:tests?|\.?ci|\.github|\.circleci)\/|(?:^|[/._-])(?:(?:unit_?)?tests?|ci|travis|pipelines|example|sample)\.[^/]*$|\.(?:test|ci)$|Jenkinsfile$/i
const LOCAL = /(?:^|[/._-])(?:dev|development|local|override|devcontainer)(?:[/._-]|$)/i

/** Checks whether the file is a test or CI configuration, or a template that users copy and fill in. */
export function isSample({ file }: FilePosition): boolean {
  return SAMPLE.test(file)
}

export function noteInSample(at: FilePosition): Level | undefined {
  return isSample(at) ? 'note' : undefined
}

export function noteInDevelopment(at: FilePosition): Level | undefined {
  return LOCAL.test(at.file) ? 'note' : noteInSample(at)
}

/**
 * Lowers a finding's severity to `note` if the container does not run Airflow. Such a container runs no DAG code, so
 * its privileges matter less.
 */
export function noteOutsideAirflow({ isAirflow }: Pick<Service, 'isAirflow'>, at: FilePosition): Level | undefined {
  return isAirflow ? noteInDevelopment(at) : 'note'
}

/**
 * Returns the settings or passwords that anyone with access to the repository can read, including those in inactive
 * files.
 */
export function inRepository<List extends 'settings' | 'passwords'>(facts: Facts, list: List): Facts[List][number][] {
  const nested = list === 'settings' ? [...facts.nestedSettings, ...facts.unused.nestedSettings] : []
  return [...facts[list], ...facts.unused[list], ...(nested as Facts[List])].filter(({ at }) => facts.isShared(at.file))
}

export function placeName(at: FilePosition | string): string {
  return typeof at === 'string' ? at : `${at.file}:${at.line}`
}
