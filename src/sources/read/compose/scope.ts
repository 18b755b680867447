/**
 * The scope in which a compose file is read: the folder that its paths begin at, the variables that are filled in, and
 * the list that collects findings.
 *
 * Invariant: the environment of the call wins over `.env` files, and the `.env` of the project wins over that of an
 * included file, as in docker compose.
 */
import { findStandIn } from '../../../airflow/detect/index.ts'
import type { EnvSource } from '../../../hub/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Finding } from '../found.ts'
import type { YamlNode } from '../located-tree.ts'
import { notAValue } from '../not-a-value.ts'
import { decodeText, type TextFile, type TextFiles } from '../text-files.ts'
import { NO_TRACE, type Trace, type TraceOf } from '../variable-trace.ts'
import { parseEnvFile, refusalText } from './env-file.ts'
import { interpolate, type Lookup, traceOfText } from './interpolation.ts'
import { composePlain } from './plain.ts'
import { plainText, type Spot, whereIs, type Written } from './setting.ts'

export interface Scope {
  readonly folder: string
  readonly lookUp: Lookup
  /**
   * Looks up variables of the project, without those that an included project has for itself. Compose uses it for names
   * without a value in a mapping.
   */
  readonly projectLookUp: Lookup
  /** `.env:3`; undefined for what is in the environment of the call. */
  readonly whereOf: (variable: string) => string | undefined
  readonly traceOf: TraceOf
  readonly files: TextFiles
  readonly findings: Finding[]
}

export interface ScopeOptions {
  readonly folder: string
  /** The folder where docker compose is called, if it is another one. Its `.env` wins. */
  readonly calledIn?: string | undefined
  readonly env: EnvSource
  readonly files: TextFiles
  readonly findings: Finding[]
}

/** The scope of the project itself. */
export function projectScope({ folder, calledIn = folder, env, files, findings }: ScopeOptions): Scope {
  const lookUp: Lookup = (name) => env.get(name)
  const traceOf: TraceOf = (name) => (lookUp(name) === undefined ? NO_TRACE : { fromShell: [name], hasEmpty: false })
  const outer: Scope = { folder, lookUp, projectLookUp: lookUp, whereOf: () => undefined, traceOf, files, findings }
  const inner = [...new Set([calledIn, folder])].reduce((scope, one) => {
    const file = files.read('.env', one)
    return file === undefined ? scope : withEnvFiles(scope, [file])
  }, outer)
  return { ...inner, projectLookUp: inner.lookUp }
}

/**
 * Adds the variables of these files to a scope. Later files win over earlier ones, and what was there wins over all.
 */
export function withEnvFiles(outer: Scope, envFiles: readonly TextFile[]): Scope {
  const values = new Map<string, { readonly value: Sensitive<string>; readonly where: string; readonly trace: Trace }>()
  const inFiles = (name: string): string | undefined => values.get(name)?.value.reveal()
  const traceOf: TraceOf = (name) =>
    outer.lookUp(name) === undefined ? (values.get(name)?.trace ?? NO_TRACE) : outer.traceOf(name)
  for (const file of envFiles) {
    const { text, badLines } = decodeText(file)
    const content = parseEnvFile(text, outer.lookUp, inFiles, traceOf)
    for (const [name, { value, line, lastLine, trace }] of content.values) {
      if (!badLines.some((bad) => bad >= line && bad <= lastLine))
        values.set(name, { value, where: `${file.shown}:${line}`, trace })
    }
    outer.findings.push(
      ...content.problems.map(({ line, name, text: said }) => lineFinding('warning', file, line, name, said)),
      ...[...content.values].flatMap(([name, { hasUnset, line }]) => (hasUnset ? unsetFinding(file, line, name) : [])),
      ...badLines.map((line) => lineFinding('warning', file, line, undefined, NOT_TEXT)),
    )
  }
  return {
    ...outer,
    lookUp: (name) => outer.lookUp(name) ?? inFiles(name),
    whereOf: (name) => (outer.lookUp(name) === undefined ? values.get(name)?.where : outer.whereOf(name)),
    traceOf,
  }
}

function unsetFinding({ shown }: TextFile, line: number, id: string): Finding {
  const text = `${IS_UNSET}; compose replaces it with nothing`
  return { severity: 'warning', code: 'import-compose-variable', where: `${shown}:${line}`, id, text, hint: QUOTE_IT }
}

export const NOT_TEXT = 'this line is not UTF-8 and is skipped'

export function lineFinding(
  severity: Finding['severity'],
  { shown }: TextFile,
  line: number,
  name: string | undefined,
  text: string,
): Finding {
  const where = `${shown}:${line}`
  if (text === NOT_TEXT) {
    return { severity, code: 'import-not-text', where, id: name, text, hint: 'save the file as UTF-8' }
  }
  const hint = 'a line is NAME=value, or a comment that begins with #; docker compose refuses the whole file for it'
  return { severity, code: 'import-bad-line', where, id: name, text, hint }
}

export function shapeFinding(spot: Spot, id: string | undefined, text: string): Finding {
  return { severity: 'error', code: 'import-compose-shape', where: whereIs(spot), id, text, hint: SHAPE_HINT }
}

const SHAPE_HINT = 'correct it: docker compose refuses it too; everything else was read'

/** A text with its variables filled in, such as a path. Undefined, with a finding, where that fails. */
export function textIn(scope: Scope, node: YamlNode, spot: Spot, what: string): string | undefined {
  const written = writtenOf(scope, node, what)
  if (written.kind === 'text') return written.value.reveal()
  if (written.kind === 'refused') {
    const { code, text, hint } = written
    scope.findings.push({ severity: 'error', code, where: whereIs(spot), id: undefined, text, hint })
  }
  return undefined
}

/** The value of a mapping's entry; `bare` where it has none. */
export function writtenOf(scope: Scope, node: YamlNode, what: string): Written {
  if (node.kind !== 'scalar')
    return shapeRefused(`${what} is a ${node.kind === 'map' ? 'mapping' : 'list'} and no text`)
  const { text, isPlain, tag } = node
  const plain = isPlain && tag === undefined ? composePlain(text) : ({ kind: 'text', text } as const)
  switch (plain.kind) {
    case 'nothing':
      return { kind: 'bare', value: undefined }
    case 'refused':
      return shapeRefused(`${what} is infinite or no number to YAML, which compose refuses`)
    case 'text':
      return interpolated(scope, plain.text)
    case 'number':
      return { ...plainText(plain.text), note: plain.isExact ? RESPELT : LOSSY }
  }
}

const RESPELT =
  'it is a number or a date without quotes, which compose writes in another way; it is imported as compose writes it'
const LOSSY = 'it is a number without quotes, of which compose drops digits; all digits are imported'

export function shapeRefused(text: string): Extract<Written, { kind: 'refused' }> {
  return { kind: 'refused', code: 'import-compose-shape', text, hint: SHAPE_HINT }
}

export function interpolated({ lookUp, traceOf }: Scope, text: string): Written {
  const result = interpolate(text, lookUp)
  if (result.kind === 'text') {
    const unset = result.hasUnset ? DOUBLE_IT : undefined
    const trace = traceOfText(result, traceOf)
    return { kind: 'text', value: sensitive(result.text), used: result.used, unset, note: undefined, trace }
  }
  const standIn = findStandIn(text)
  if (standIn !== undefined) return { kind: 'refused', ...notAValue(standIn) }
  const hint = result.kind === 'required' ? DOUBLE_IT : 'write $$ for a dollar sign'
  return { kind: 'refused', code: 'import-compose-variable', text: refusalText(result), hint }
}

export const SET_IT = 'set it in the environment, or in .env beside the file, and import again'

/** What is said of an unset variable. It never has the variable's name, which is mostly the rest of a password. */
export const IS_UNSET = 'a $ in it is read as a variable that is set nowhere'
const DOUBLE_IT = `write $$ where the dollar sign is a part of the value; where a variable is meant, ${SET_IT}`
/**
 * The hint for a dollar sign in an env file. Doubling it would not do: other readers take `$$` for two signs, or for a
 * number.
 */
export const QUOTE_IT: string = `write the value in single quotes where the dollar sign is a part of it; where a variable is meant, ${SET_IT}`
