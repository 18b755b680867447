/** What the probe saw in Airflow's containers before the adoption, and how a later answer differs from that. Pure. */
import { getsEnvVars } from '../../../airflow/env-vars.ts'
import { type FingerprintKey, fingerprint, isSameJson, type Sensitive } from '../../../base/sensitive/index.ts'
import { type Answered, type ProbedId, subjectOf } from '../../../core/probe/answer.ts'
import { explainFailure } from '../../../core/probe/causes.ts'
import { type Container, decodeLossy } from '../../../sources/read/index.ts'
import { type EnvMove, isReader, type Reason } from './env-moves.ts'

export interface Start {
  /** Whether the image has the entry point of apache/airflow. */
  readonly isOfficial: boolean
  readonly scripts: string
}

export interface ServiceAnswer extends Answered {
  readonly start: Start
}

/** A variable as Compose gives it to a service. */
export interface Resolved {
  readonly service: string
  readonly name: string
  readonly value: Sensitive<string>
}

export interface Observed {
  readonly key: FingerprintKey
  /** By service. Empty in a dry run, which assumes that Airflow can be asked. */
  readonly answers: ReadonlyMap<string, ServiceAnswer>
  readonly resolved?: readonly Resolved[]
  /** The `--env-file` arguments of the project's existing containers. */
  readonly envFiles?: readonly string[]
  /** Set if Airflow cannot be asked after it is connected to Vault. */
  readonly unasked?: Reason | undefined
}

/** Variables that do not affect what Airflow looks up. The official compose file sets them for single services. */
const IRRELEVANT = /^(?:DUMB_INIT_SETSID|CONNECTION_CHECK_MAX_COUNT|PYTHONUNBUFFERED)$/

export function imageKey({ image, build, args }: Container): string {
  return JSON.stringify([build ?? image, [...args].map(([name, value]) => [name, value.reveal()])])
}

/** Services with the same key give the same answer. */
export function answerKey(service: Container): string {
  const variables = [...service.environment].flatMap(([name, value]) =>
    IRRELEVANT.test(name) ? [] : `${name}=${value.reveal()}`,
  )
  return JSON.stringify([imageKey(service), variables.sort(), service.mounts, service.networks, service.networkMode])
}

/** Includes what the image sets. A service that was not asked has the value of another one with its image. */
export function pythonPathOf({ answers }: Observed, service: Container, services: readonly Container[]): string {
  const written = (one: Container): string | undefined => one.environment.get('PYTHONPATH')?.reveal()
  const alike = services.filter((one) => imageKey(one) === imageKey(service) && written(one) === written(service))
  return alike.flatMap(({ name }) => answers.get(name)?.pythonPath ?? [])[0] ?? written(service) ?? ''
}

/** Another entry point may make up a key if the variable is unset. A dry run has only the files to go by. */
export function hasOfficialEntryPoint({ answers }: Observed, service: Container): boolean {
  const { name, image = '', dockerfile, mounts, hasEntrypoint } = service
  const built = dockerfile === undefined ? `FROM ${image}` : decodeLossy(dockerfile)
  const isReplaced =
    mounts.some(({ target }) => target === '/entrypoint') || /^\s*(?:COPY|ADD)\b.*\s\/entrypoint\s*$/im.test(built)
  if (hasEntrypoint || isReplaced) return false
  return answers.get(name)?.start.isOfficial ?? (/\bapache\/airflow\b/.test(built) && !/^\s*ENTRYPOINT\b/im.test(built))
}

function hasValue(answer: Answered, id: ProbedId, value: Sensitive<string> | undefined, key: FingerprintKey): boolean {
  const expected = value?.reveal() ? fingerprint(value, key) : undefined
  return answer.results.get(subjectOf(id))?.digests['value'] === expected
}

const probedId = ({ name, option }: EnvMove): ProbedId =>
  option === undefined ? { kind: 'env', id: name } : { kind: 'option', id: option }

/** Returns why the answers rule out moving this variable. */
export function objection(
  { answers, key }: Observed,
  move: EnvMove,
  services: readonly Container[],
): Reason | undefined {
  const { name, option, value } = move
  for (const { name: service, environment } of services) {
    const answer = answers.get(service)
    if (answer === undefined) continue
    if (option !== undefined && answer.secretOptions?.includes(option) !== true)
      return { why: `Airflow ${answer.airflow} cannot read this option from Vault`, todo: 'delete it if it is unused' }
    if (option === undefined && !getsEnvVars(answer.airflow))
      return { why: `Airflow ${answer.airflow} cannot get variables from Vault`, todo: 'upgrade to 2.6.2 or later' }
    if (!isReader(move, service)) continue
    // A variable that code loads from a file is not in the container's environment.
    if (!hasValue(answer, probedId(move), option === undefined ? environment.get(name) : value, key))
      return { why: `${service} has another value than Plenum read from the files`, todo: 'find out where it is set' }
  }
  return undefined
}

export interface Difference {
  /** The variable or ID for `--except`, if the difference is limited to one. */
  readonly id?: string
  readonly text: string
}

export interface Trial {
  readonly service: string
  readonly key: FingerprintKey
  readonly before: Answered
  readonly after: Answered
  readonly lookups: readonly ProbedId[]
  readonly moves: readonly EnvMove[]
}

/** `after` is from a service that is connected to Vault, without the variables that are about to be removed. */
export function differencesIn({ service, key, before, after, lookups, moves }: Trial): Difference[] {
  const resultOf = (answer: Answered, id: ProbedId) => answer.results.get(subjectOf(id))
  const failure = [...after.results.values()].find((one) => one.failure && one.failure.cause !== 'error')?.failure
  if (failure !== undefined) {
    const { message, hint } = explainFailure(failure, after.backend.kwargsFrom)
    return [{ text: `${service} cannot read Vault: ${message}; ${hint}` }]
  }
  if (!after.backend.isVault) return [{ text: `${service} does not use the Vault backend` }]
  const folders = after.pythonPath?.split(':') ?? []
  const lost = before.pythonPath?.split(':').find((one) => one !== '' && !folders.includes(one))
  if (lost !== undefined) return [{ text: `${service} would lose ${lost} from its PYTHONPATH` }]
  const changed = lookups.filter((id) => {
    const [was, is] = [resultOf(before, id), resultOf(after, id)]
    return was?.source === 'environment' && !isSameJson(was.digests, is?.digests ?? {})
  })
  const wrong = moves.filter((move) => {
    if (isReader(move, service)) return !hasValue(after, probedId(move), move.value, key)
    return move.option === undefined && resultOf(after, probedId(move))?.delivery !== 'skipped'
  })
  return [
    ...changed.map(({ kind, id }) => ({ id, text: `${service} would get another value for the ${kind} ${id}` })),
    ...wrong.map(({ name }) => ({ id: name, text: `${service} would not get the same ${name}` })),
  ]
}

export function idsOfMoves(moves: readonly EnvMove[]): ProbedId[] {
  return moves.map(probedId)
}
