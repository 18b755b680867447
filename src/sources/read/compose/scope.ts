/**
 * The scope in which a compose file is read: the base folder for relative paths, the variables for interpolation, and
 * the list that collects findings.
 *
 * Invariant: as in docker compose, the process environment wins over `.env` files, and the project's `.env` wins over
 * the `.env` of an included file.
 */
import { findStandIn } from '../../../airflow/detect/index.ts'
import type { EnvSource } from '../../../hub/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { EXPANSION_HINT, EXPANSION_TOO_LARGE, ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import type { Finding } from '../found.ts'
import type { YamlNode } from '../located-tree.ts'
import { notAValue } from '../not-a-value.ts'
import { decodeText, type TextFile, type TextFiles } from '../text-files.ts'
import { NO_TRACE, type Trace, type TraceOf } from '../variable-trace.ts'
import { parseEnvFile, refusalText } from './env-file.ts'
import { interpolate, type Lookup, traceOfText } from './interpolation.ts'
import { composePlain } from './plain.ts'
import { plainText, type ComposeLocation, whereIs, type Written } from './setting.ts'

export interface Scope {
  readonly folder: string
  readonly lookup: Lookup
  /**
   * Looks up a variable in the top-level compose project, ignoring included projects. Compose uses this lookup to fill
   * in a key without a value, such as `PASSWORD:`.
   */
  readonly projectLookup: Lookup
  /** Returns where a variable is set, such as `.env:3`, or undefined if it comes from the process environment. */
  readonly whereOf: (variable: string) => string | undefined
  readonly traceOf: TraceOf
  /** Shared by all compose files and env files of the project. */
  readonly budget: ExpansionBudget
  readonly files: TextFiles
  readonly findings: Finding[]
}

export interface ScopeOptions {
  readonly folder: string
  /**
   * The folder in which docker compose runs, if that differs from `folder`. The `.env` file in `calledIn` takes
   * precedence over the one in `folder`.
   */
  readonly calledIn?: string | undefined
  readonly env: EnvSource
  readonly files: TextFiles
  readonly findings: Finding[]
}

/** Creates the scope of the top-level project. */
export function projectScope({ folder, calledIn = folder, env, files, findings }: ScopeOptions): Scope {
  const lookup: Lookup = (name) => env.get(name)
  const traceOf: TraceOf = (name) => (lookup(name) === undefined ? NO_TRACE : { fromShell: [name], hasEmpty: false })
  const budget = new ExpansionBudget()
  const outer: Scope = {
    folder,
    lookup,
    projectLookup: lookup,
    whereOf: () => undefined,
    traceOf,
    budget,
    files,
    findings,
  }
  const named = lookup('COMPOSE_ENV_FILES')
  const layers = named
    ? [named.split(',').map((path) => files.read(path, calledIn))]
    : [...new Set([calledIn, folder])].map((one) => [files.read('.env', one)])
  const inner = layers.reduce(
    (scope, layer) =>
      withEnvFiles(
        scope,
        layer.flatMap((file) => file ?? []),
      ),
    outer,
  )
  return { ...inner, projectLookup: inner.lookup }
}

/**
 * Adds the variables of `envFiles` to a scope. Later files win over earlier ones, and the variables of `outer` win over
 * all files.
 */
export function withEnvFiles(outer: Scope, envFiles: readonly TextFile[]): Scope {
  const values = new Map<string, { readonly value: Sensitive<string>; readonly where: string; readonly trace: Trace }>()
  const inFiles = (name: string): string | undefined => values.get(name)?.value.reveal()
  const traceOf: TraceOf = (name) =>
    outer.lookup(name) === undefined ? (values.get(name)?.trace ?? NO_TRACE) : outer.traceOf(name)
  for (const file of envFiles) {
    const text = decodeText(file)
    const content = parseEnvFile(text, outer.lookup, inFiles, traceOf, outer.budget)
    for (const [name, { value, line, trace }] of content.values) {
      values.set(name, { value, where: `${file.shown}:${line}`, trace })
    }
    outer.findings.push(
      ...content.problems.map(({ line, name, text: message }) => lineFinding('warning', file, line, name, message)),
      ...[...content.values].flatMap(([name, { hasUnset, line }]) => (hasUnset ? unsetFinding(file, line, name) : [])),
    )
  }
  return {
    ...outer,
    lookup: (name) => outer.lookup(name) ?? inFiles(name),
    whereOf: (name) => (outer.lookup(name) === undefined ? values.get(name)?.where : outer.whereOf(name)),
    traceOf,
  }
}

function unsetFinding({ shown }: TextFile, line: number, id: string): Finding {
  const text = `${IS_UNSET}; compose replaces it with an empty string`
  return {
    severity: 'warning',
    code: 'import-compose-variable',
    where: `${shown}:${line}`,
    id,
    text,
    hint: QUOTE_DOLLAR_HINT,
  }
}

export function lineFinding(
  severity: Finding['severity'],
  { shown }: TextFile,
  line: number,
  name: string | undefined,
  text: string,
): Finding {
  const where = `${shown}:${line}`
  if (text === EXPANSION_TOO_LARGE) return tooLargeFinding(where)
  const hint = 'write NAME=value, or start a comment with #; docker compose rejects the whole file because of this line'
  return { severity, code: 'import-bad-line', where, id: name, text, hint }
}

const TOO_LARGE = { code: 'import-too-large', text: EXPANSION_TOO_LARGE, hint: EXPANSION_HINT } as const

export function tooLargeFinding(where: string): Finding {
  return { severity: 'error', where, id: undefined, ...TOO_LARGE }
}

export function shapeFinding(spot: ComposeLocation, id: string | undefined, text: string): Finding {
  return { severity: 'error', code: 'import-compose-shape', where: whereIs(spot), id, text, hint: SHAPE_HINT }
}

const SHAPE_HINT = 'fix the file (docker compose also rejects it); Plenum skipped the invalid part and read the rest'

/**
 * Returns a scalar, such as a path, with its variables interpolated. On failure, adds a finding and returns undefined.
 */
export function textIn(scope: Scope, node: YamlNode, spot: ComposeLocation, what: string): string | undefined {
  const written = writtenOf(scope, node, what)
  if (written.kind === 'text') return written.value.reveal()
  if (written.kind === 'refused') {
    const { code, text, hint } = written
    scope.findings.push({ severity: 'error', code, where: whereIs(spot), id: undefined, text, hint })
  }
  return undefined
}

/** Parses and interpolates a YAML value. The result is `bare` if the value is null or missing. */
export function writtenOf(scope: Scope, node: YamlNode, what: string): Written {
  if (node.kind !== 'scalar')
    return shapeRefused(`${what} must be a string, not a ${node.kind === 'map' ? 'mapping' : 'list'}`)
  const { text, isPlain, tag } = node
  const plain = isPlain && tag === undefined ? composePlain(text) : ({ kind: 'text', text } as const)
  switch (plain.kind) {
    case 'nothing':
      return { kind: 'bare', value: undefined }
    case 'refused':
      return shapeRefused(`${what} is infinity or NaN in YAML, which compose rejects`)
    case 'text':
      return interpolated(scope, plain.text)
    case 'number':
      return { ...plainText(plain.text), note: plain.isExact ? REFORMATTED : LOSSY }
  }
}

const REFORMATTED = 'compose reformats this unquoted number or date, so the reformatted value is imported'
const LOSSY = 'compose drops digits from this unquoted number, but Plenum imports all of them'

export function shapeRefused(text: string): Extract<Written, { kind: 'refused' }> {
  return { kind: 'refused', code: 'import-compose-shape', text, hint: SHAPE_HINT }
}

export function interpolated({ lookup, traceOf, budget }: Scope, text: string): Written {
  const result = interpolate(text, lookup, budget)
  if (result.kind === 'too-large') return { kind: 'refused', ...TOO_LARGE }
  if (result.kind === 'text') {
    const unset = result.hasUnset ? ESCAPE_DOLLAR_HINT : undefined
    const trace = traceOfText(result, traceOf)
    return { kind: 'text', value: sensitive(result.text), used: result.used, unset, note: undefined, trace }
  }
  const standIn = findStandIn(text)
  if (standIn !== undefined) return { kind: 'refused', ...notAValue(standIn) }
  const hint = result.kind === 'required' ? ESCAPE_DOLLAR_HINT : 'write $$ for a literal dollar sign'
  return { kind: 'refused', code: 'import-compose-variable', text: refusalText(result), hint }
}

export const SET_VARIABLE_HINT =
  'set the variable in the environment or in the .env next to the compose file, then import again'

/**
 * The message for an unset variable. It omits the variable's name, which is usually part of a password, like `word` in
 * `pass$word`.
 */
export const IS_UNSET = 'a $ in the value refers to a variable that is not set'
const ESCAPE_DOLLAR_HINT = `write $$ if the dollar sign is literal; otherwise ${SET_VARIABLE_HINT}`
/**
 * The hint for a dollar sign in an env file. It does not suggest `$$`, because other programs read `$$` as two dollar
 * signs or as a process ID.
 */
export const QUOTE_DOLLAR_HINT: string = `put the value in single quotes if the dollar sign is literal; otherwise ${SET_VARIABLE_HINT}`
