/** Tells from the path of a file what it is for. The place decides how much a finding weighs. */
import type { FilePlace } from '../../../base/findings/index.ts'
import type { Facts, Service } from './facts.ts'
import type { Level } from './rule.ts'

export const NOT_IN_USE: RegExp = /\.(?:bak|old|save|disabled|orig)$/i

const SAMPLE =
  /[._-](?:example|sample|template|dist)(?:\.\w+)?$|(?:^|\/)(?:tests?|\.?ci|\.github|\.circleci)\/|(?:^|[/._-])(?:(?:unit_?)?tests?|ci|travis|pipelines|example|sample)\.[^/]*$|\.(?:test|ci)$|Jenkinsfile$/i
const LOCAL = /(?:^|[/._-])(?:dev|development|local|override|devcontainer)(?:[/._-]|$)/i

/** Settings of tests, CI jobs, and files that people copy before they fill them in. */
export function isSample({ file }: FilePlace): boolean {
  return SAMPLE.test(file)
}

export function noteInSample(at: FilePlace): Level | undefined {
  return isSample(at) ? 'note' : undefined
}

export function noteInDevelopment(at: FilePlace): Level | undefined {
  return LOCAL.test(at.file) ? 'note' : noteInSample(at)
}

/** DAG code runs only in Airflow's containers, so the rights of the others matter less here. */
export function noteOutsideAirflow({ isAirflow }: Pick<Service, 'isAirflow'>, at: FilePlace): Level | undefined {
  return isAirflow ? noteInDevelopment(at) : 'note'
}

/** What everybody with the repository can read, whether it is in use or not. */
export function inRepository<List extends 'settings' | 'passwords'>(facts: Facts, list: List): Facts[List][number][] {
  const nested = list === 'settings' ? [...facts.nestedSettings, ...facts.unused.nestedSettings] : []
  return [...facts[list], ...facts.unused[list], ...(nested as Facts[List])].filter(({ at }) => facts.isShared(at.file))
}

export function placeName(at: FilePlace | string): string {
  return typeof at === 'string' ? at : `${at.file}:${at.line}`
}
