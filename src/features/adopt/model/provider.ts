/**
 * Finds the HashiCorp provider in requirements, and adds it to them. A Python that has Airflow but not the provider
 * cannot import Airflow once the Vault backend is configured. Generated files are never edited. Pure.
 */
import { posix } from 'node:path'
import { shellQuote } from '../../../airflow/index.ts'
import type { Draft } from './draft.ts'
import { NotWirable, rerunAdopt } from './step.ts'

export const PROVIDER = 'apache-airflow-providers-hashicorp'

/** The tools that install from a lock file, and the command with which each adds a package. */
export const LOCKING_TOOLS = {
  uv: { lock: 'uv.lock', add: 'uv add' },
  poetry: { lock: 'poetry.lock', add: 'poetry add' },
  pipenv: { lock: 'Pipfile.lock', add: 'pipenv install' },
} as const

export type LockingTool = keyof typeof LOCKING_TOOLS

export function isProvider(requirement: string): boolean {
  return /^apache[-_.]airflow(?:[-_.]providers[-_.]hashicorp(?![\w-])|\s*\[[^\]]*\bhashicorp\b)/i.test(requirement)
}

/** Checks whether a requirement is Airflow, or a well-known package that depends on it. */
export function bringsAirflow(requirement: string): boolean {
  return /^(?:apache[-_.]airflow(?![-_.](?:client|ctl))|airflow[-_.]provider|astronomer[-_.]|dag[-_.]factory)/i.test(
    requirement,
  )
}

/** Returns the lines of a requirements file and of the files that it includes, without comments. */
export function requirementsIn(draft: Draft, file: string, seen: Set<string> = new Set()): string[] {
  if (seen.has(file)) return []
  seen.add(file)
  return linesOf(draft.read(file)).flatMap((line) => {
    const included = /^(?:-r|--requirement)[ =]*([^/\s]\S*)$/.exec(line)?.[1]
    return included === undefined ? line : requirementsIn(draft, posix.join(posix.dirname(file), included), seen)
  })
}

/**
 * Adds the provider to a requirements file. It depends on hvac, so hvac needs no line.
 * @throws {NotEditable}
 */
export function requireProvider(draft: Draft, file: string | undefined, version: string | undefined): void {
  if (file === undefined) return
  const lines = requirementsIn(draft, file)
  if (lines.some(isProvider)) return
  // A pin could contradict the constraints.
  addRequirement(draft, file, PROVIDER, lines.some(isConstraint) ? '' : pinOf(version))
}

export function isConstraint(option: string): boolean {
  return /^(?:-c|--constraint)/.test(option)
}

export function pinOf(version: string | undefined): string {
  return version === undefined ? '' : `==${version}${version.split('.').length < 3 ? '.*' : ''}`
}

/** @throws {NotEditable} */
export function addRequirement(draft: Draft, file: string, name: string, versions: string): void {
  if (new RegExp(String.raw`^${name.replaceAll('-', '[-_]')}(?![\w-])`, 'im').test(draft.read(file))) return
  if (!isLocked(draft, file)) return draft.addLine(file, name + versions)
  const [source, generated] = [withExtension(file, 'in'), withExtension(file, 'txt')]
  const tool = toolBeside(draft, file)
  const hasSource = draft.read(source) !== ''
  const command = hasSource
    ? `echo ${shellQuote(name + versions)} >> ${shellQuote(source)}`
    : tool && addCommand(tool, posix.dirname(file), name + versions)
  throw new NotWirable(
    `${generated} is a generated file. Add ${name}${versions} to ${hasSource ? source : 'the file that it is generated from'}, then generate it again`,
    [...(command === undefined ? [] : [command]), rerunAdopt()],
  )
}

/** Returns the command that adds a package to the Python project in `folder` and updates its lock file. */
export function addCommand(tool: LockingTool, folder: string, requirement: string): string {
  const command = `${LOCKING_TOOLS[tool].add} ${shellQuote(requirement)}`
  return folder === '.' ? command : `(cd ${shellQuote(folder)} && ${command})`
}

/** Checks whether a requirements file is generated, or is the source of a file that an edit would make out of date. */
export function isLocked(draft: Draft, file: string): boolean {
  const generated = file.endsWith('.in') ? withExtension(file, 'txt') : file
  const text = draft.read(generated)
  if (/--hash=|^#.*\b(?:auto-?generated|pip-compile|uv export|uv pip compile)\b|^\s+# via\b/im.test(text)) return true
  // Some tools write no header. Their output pins every package.
  const packages = linesOf(text).filter((line) => !line.startsWith('-'))
  const hasSource = draft.read(withExtension(file, 'in')) !== '' || toolBeside(draft, file) !== undefined
  return hasSource && packages.length > 1 && packages.every((line) => /==| @ /.test(line))
}

function toolBeside(draft: Draft, file: string): LockingTool | undefined {
  return (['uv', 'poetry', 'pipenv'] as const).find(
    (tool) => draft.read(posix.join(posix.dirname(file), LOCKING_TOOLS[tool].lock)) !== '',
  )
}

function withExtension(file: string, extension: string): string {
  return file.replace(/\.(?:txt|in)$|$/, `.${extension}`)
}

function linesOf(text: string): string[] {
  return text.split('\n').flatMap((line) => line.replace(/(?:^|\s)#.*/, '').trim() || [])
}
