/**
 * Ensures that each Python that has Airflow in an image also has the HashiCorp provider. That is the image's own
 * Python, a virtualenv, or both. A virtualenv without Airflow, such as one for dbt, needs nothing. Pure.
 */
import { posix } from 'node:path'
import { type BuildStep, buildSteps, copiesIn } from '../../../../sources/read/index.ts'
import type { Draft } from '../../model/draft.ts'
import {
  addCommand,
  bringsAirflow,
  isConstraint,
  isLocked,
  isProvider,
  LOCKING_TOOLS,
  pinOf,
  PROVIDER,
  requirementsIn,
  requireProvider,
} from '../../model/provider.ts'
import { type Install, pythonsOf, valuesOf } from './python-installs.ts'
import { projectRequirements } from './python-project.ts'
import { NotWirable, rerunAdopt, type Suggested } from '../../model/step.ts'

/** A service's container image. Paths are relative to the project. */
export interface Image {
  readonly service: string
  readonly name: string | undefined
  readonly dockerfile: string | undefined
  readonly context: string
  /** Returns the value of a build argument. */
  readonly argument: (name: string) => string | undefined
  /** The container's command and environment, which may choose a virtualenv. */
  readonly command?: string
  readonly environment?: ReadonlyMap<string, string>
}

export interface ProviderOptions {
  /** The provider version to pin, if it is known for certain. A wrong pin could make pip replace Airflow. */
  readonly version: string | undefined
  /** The project's requirements.txt. */
  readonly requirements: string | undefined
  /** Set if the image was seen to lack the provider, whatever its files say. */
  readonly isLacking?: boolean
  readonly exists: (path: string) => boolean
  /** The command that checks whether the image has the provider. */
  readonly check: string
}

/** An install command, with the project's files that it reads. */
interface Resolved extends Install {
  readonly lists: readonly string[]
  /** The pyproject.toml or Pipfile. */
  readonly project: string | undefined
  readonly requirements: readonly string[]
  /** Whether it may install Airflow through a file or dependency that `requirements` does not cover. */
  readonly isOpen: boolean
}

interface Python {
  /** The name of the virtualenv, or an empty string for the image's own Python. */
  readonly name: string
  /** The commands whose packages are still there at the end. */
  readonly installs: readonly Resolved[]
  /** The base image, if this Python still has its packages. */
  readonly base: string | undefined
}

const OFFICIAL = /(?:^|\/)apache\/airflow(?:$|@|:(?!1\.))/
/** The official images include the provider, except for the slim ones. */
const SLIM = /apache\/airflow:slim/

/** Checks whether the image's files show that Airflow has the provider. @throws {NotEditable} */
export function hasProvider(draft: Draft, image: Image, exists: ProviderOptions['exists']): boolean {
  return airflowPythons(draft, image, exists).every(isProvided)
}

/** @throws {NotEditable} */
export function provideImage(draft: Draft, image: Image, options: ProviderOptions): void {
  const { service, dockerfile } = image
  const { version, requirements, isLacking, exists, check } = options
  const refuse = (problem: string, ...commands: Suggested[]): never => {
    throw new NotWirable(
      `${problem}. Airflow cannot start with the Vault backend unless this provider is installed`,
      commands,
    )
  }
  const pythons = airflowPythons(draft, image, exists)
  if (isLacking === true && pythons.every(isProvided)) {
    // If this run has added the provider, the image gets it with the next build.
    const files = pythons.flatMap(({ installs }) => installs.flatMap(({ lists }) => lists))
    if (![...files, dockerfile].some((file) => file !== undefined && draft.isChanged(file)))
      refuse(
        `service ${service} lacks ${PROVIDER}, although its files include it. Rebuild or pull the image`,
        check,
        rerunAdopt(),
      )
  }
  for (const { name, installs, base } of pythons.filter((one) => !isProvided(one))) {
    // With --no-deps, pip would not install hvac.
    const lists = installs
      .flatMap(({ lists: files, words }) => (words.includes('--no-deps') ? [] : files.map((file) => ({ file, words }))))
      .toSorted((a, b) => Number(/dev|test/.test(a.file)) - Number(/dev|test/.test(b.file)))
    const [list] = lists
    const managed = installs.find(({ project }) => project !== undefined)
    const appends = dockerfile !== undefined && SLIM.test(base ?? '') && runsOwnPip(stepsOf(draft, image))
    if (list !== undefined && !(appends && isLocked(draft, list.file)))
      requireProvider(draft, list.file, list.words.some(isConstraint) ? undefined : version)
    else if (appends) draft.addLine(dockerfile, `RUN pip install --no-cache-dir ${PROVIDER}${pinOf(version)}`)
    else if (managed?.project !== undefined)
      refuse(
        `service ${service} runs Airflow with the packages of ${managed.project}, so add ${PROVIDER} to its dependencies`,
        ...(managed.tool === 'pip'
          ? []
          : [addCommand(managed.tool, posix.dirname(managed.project), PROVIDER + pinOf(version))]),
        rerunAdopt(),
      )
    // `base` is empty if the service's Dockerfile is missing. That problem is reported separately.
    else if (base === '' && isLacking !== true) requireProvider(draft, requirements, version)
    else
      refuse(
        `cannot confirm that ${name === '' ? '' : `the virtualenv ${name} in `}the image of ${service.includes(' ') ? service : `service ${service}`} includes ${PROVIDER}. Install it there, then specify its version`,
        ...(name === '' ? [check] : []),
        rerunAdopt('--provider VERSION'),
      )
  }
}

function isProvided({ installs, base = '' }: Python): boolean {
  return (OFFICIAL.test(base) && !SLIM.test(base)) || installs.some(({ requirements }) => requirements.some(isProvider))
}

/** Checks whether a `RUN pip install` at the end of the Dockerfile would install into the official image's Python. */
function runsOwnPip(steps: readonly BuildStep[]): boolean {
  const user = steps.findLast(({ keyword }) => keyword === 'USER' || keyword === 'FROM')
  return (
    !/^(?:root|0)\b/.test(user?.text ?? '') && !/env\/bin:.*\$\{?PATH/.test(steps.at(-1)?.variables.get('PATH') ?? '')
  )
}

function stepsOf(draft: Draft, { dockerfile, argument }: Image): BuildStep[] {
  return buildSteps(dockerfile === undefined ? '' : draft.read(dockerfile), argument)
}

/** Returns the Pythons that have Airflow, or may have it and come first. There is always at least one. */
function airflowPythons(draft: Draft, image: Image, exists: ProviderOptions['exists']): Python[] {
  const { name = '', dockerfile, context, command = '', environment = new Map<string, string>() } = image
  const steps = stepsOf(draft, image)
  const last = steps.at(-1)
  const base = dockerfile === undefined ? name : (last?.base ?? '')
  const {
    installs: all,
    preferred,
    created,
  } = pythonsOf(steps, {
    // The official image's entrypoint installs these packages at each start.
    text: `pip install ${environment.get('_PIP_ADDITIONAL_REQUIREMENTS') ?? ''}\n${command}`,
    variables: new Map([...(last?.variables ?? []), ...environment]),
  })
  const find = (path: string): string | undefined =>
    dockerfile === undefined
      ? undefined
      : sourcesOf(path, steps)
          .map((one) => posix.join(context, one))
          .find(exists)
  const pythonOf = (python: string): Python => {
    const own = all.filter((install) => install.python === python)
    const exact = own.findLastIndex(({ isExact }) => isExact)
    const installs = own.slice(Math.max(exact, 0)).map((install) => resolve(draft, install, find))
    return { name: python, installs, base: python === '' && exact < 0 ? base : undefined }
  }
  const hasAirflow = ({ installs }: Python): boolean =>
    installs.some(({ requirements }) => requirements.some(bringsAirflow))
  const virtualenvs = [...new Set([...preferred, ...all.map(({ python }) => python)])]
    .filter((python) => python !== '')
    .map(pythonOf)
    .filter((python) => {
      const { installs } = python
      if (preferred.includes(python.name))
        return hasAirflow(python) || !created.includes(python.name) || installs.some(({ isOpen }) => isOpen)
      // In the official image, Poetry finds an active virtualenv and creates none.
      const isInBase = OFFICIAL.test(base) && installs.every(({ tool, isExact }) => tool === 'poetry' && !isExact)
      return hasAirflow(python) && !isInBase
    })
  const own = pythonOf('')
  if (virtualenvs.some((python) => preferred.includes(python.name))) return virtualenvs
  return virtualenvs.length === 0 || /airflow|astro/.test(base) || hasAirflow(own) ? [...virtualenvs, own] : virtualenvs
}

/** `find` returns the project's file that is at this path in the image. */
function resolve(draft: Draft, install: Install, find: (path: string) => string | undefined): Resolved {
  const { tool, words } = install
  const named = valuesOf(words, '-r', '--requirement')
  const paths = named.filter((path) => !path.endsWith('.toml'))
  const lists = paths.flatMap((path) => find(path) ?? [])
  const isProject = tool !== 'pip' || paths.length < named.length || words.some((word) => /^\.\/?(?:\[|$)/.test(word))
  const project = isProject ? find(tool === 'pipenv' ? 'Pipfile' : 'pyproject.toml') : undefined
  const declared = project === undefined ? [] : projectRequirements(project, draft.read(project), install)
  const lock =
    project === undefined || tool === 'pip'
      ? ''
      : draft.read(posix.join(posix.dirname(project), LOCKING_TOOLS[tool].lock))
  // The lock file decides what is installed, and may be older than the project file.
  const isUnlocked = lock !== '' && !lock.includes(`"${PROVIDER}"`)
  return {
    ...install,
    lists,
    project,
    requirements: [
      ...words,
      ...lists.flatMap((file) => requirementsIn(draft, file)),
      ...declared.map((one) => (isUnlocked && isProvider(one) ? 'apache-airflow' : one)),
    ],
    isOpen: lists.length < paths.length || (isProject && declared.length === 0) || lock.includes('"apache-airflow"'),
  }
}

/** Returns the paths in the build context that a file in the image may have been copied from. */
function sourcesOf(path: string, steps: readonly BuildStep[]): string[] {
  const name = posix.basename(path)
  const copied = copiesIn(steps).flatMap(({ sources, target }) =>
    sources.flatMap((source) =>
      [source, target].some((one) => posix.basename(one) === name)
        ? source
        : [posix.join(source, path), posix.join(source, name)],
    ),
  )
  return [...copied, path]
}
