/**
 * Checks that references are allowed and can be resolved: variables are set, files are readable and Vault paths are
 * well-formed.
 *
 * The Vault credentials under `environments` are not checked, because production credentials need not be available
 * during development.
 *
 * Invariant: messages never contain a value. Values are checked only for presence, encoding and size, for being a
 * placeholder, and for being a valid port or URI where one is required.
 */
import { dirname, relative, resolve } from 'node:path'
import { findPlaceholders, isSecretName } from '../../airflow/detect/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { MAX_FILE_SIZE } from '../../base/text/index.ts'
import { isSourceReference } from '../allow-list.ts'
import { ReferenceGuard } from '../allowed-references.ts'
import { INVALID_URI, readUri, URI_FIELD, URI_HINT } from '../connection-uri.ts'
import { EXPANSION_HINT, EXPANSION_TOO_LARGE } from '../../base/text/expansion-budget.ts'
import { type EnvLayers, readEnvLayers } from '../env-layers.ts'
import { splitFieldPath } from '../field-path.ts'
import { describeDecodeFailure, readFileValue, SAVE_AS_UTF8 } from '../file-text.ts'
import type { Hub, Reference } from '../hub.ts'
import { Findings, isVariableName, unsetVariable } from '../messages.ts'
import type { DraftEntry, DraftField } from '../normalise.ts'
import { parsePort, PORT_TEXT } from '../port.ts'
import type { RuleContext } from './rule.ts'
import { formComplaint } from './vault-paths.ts'

type Context = Omit<RuleContext, 'document'> & { readonly document: Pick<RuleContext['document'], 'locate'> }

/** Checks whether all references of a valid hub resolve without an error or a warning. */
export function referencesAreClean(hub: Hub, { env, files }: Pick<Context, 'env' | 'files'>): boolean {
  const entries: DraftEntry[] = []
  for (const entry of hub.entries)
    for (const [name, reference] of entry.fields)
      if (isSourceReference(reference))
        entries.push({ entry, path: [], fields: [{ name, reference, path: [], literal: undefined }] })
  const document = { locate: () => ({ file: hub.file, line: 1, column: 1 }) }
  const findings = new Findings(document.locate)
  const layers = readEnvLayers(hub.envFiles, env, files)
  const draft = { hub, entries }
  checkReferences({ draft, document, findings, env, files, layers, project: undefined, broken: undefined })
  return findings.errors.length + findings.warnings.length === 0
}

export function checkReferences(context: Context): void {
  const { draft, document, findings, env, files, layers, broken } = context
  const guard = new ReferenceGuard({ hub: draft.hub, env, files }, () => layers)
  let unresolved = 0
  for (const one of draft.entries) {
    for (const field of one.fields.filter(({ reference }) => isSourceReference(reference))) {
      const own = broken === undefined ? findings : new Findings((spot) => document.locate(spot))
      if (!checkReference({ ...context, findings: own }, guard, one, field)) unresolved += 1
      if (broken === undefined) continue
      for (const message of own.warnings) findings.add(message)
      for (const message of own.errors) broken.push({ entry: one.entry, field: field.name, message })
    }
  }
  if (layers !== undefined) checkEnvFiles(context, layers, unresolved > 0 && broken === undefined)
}

/**
 * Checks one reference, and returns false if it refers to an unset environment variable.
 *
 * A forbidden reference is an error only for commands that need its value. If it were always an error, a team could
 * block `plenum revoke` by adding a forbidden reference to its project file.
 */
function checkReference(context: Context, guard: ReferenceGuard, one: DraftEntry, field: DraftField): boolean {
  const { findings, layers, project } = context
  const { reference } = field
  if (reference.kind === 'vault') checkVaultReference(context, one, field, reference)
  if (project !== undefined && one.entry.project !== project) return true
  if (layers === undefined && reference.kind !== 'vault') return true
  const refusal = guard.refusal(one.entry.project, reference)
  if (refusal !== undefined) {
    const path = reference.kind === 'vault' ? [...field.path, 'vault', 'path'] : field.path
    if (layers !== undefined || refusal.code === 'hub-share') findings.error({ path, on: 'value' }, refusal)
    return true
  }
  if (reference.kind === 'file') checkFile(context, one, field, reference)
  return reference.kind !== 'env' || layers === undefined || checkVariable(context, layers, one, field, reference.name)
}

/** Checks the value of a variable. Returns false when the variable is not set. */
function checkVariable(
  { draft, findings }: Context,
  layers: EnvLayers,
  one: DraftEntry,
  field: DraftField,
  name: string,
): boolean {
  const spot = { path: field.path, on: 'value' } as const
  const found = layers.get(name)
  if (found === undefined) {
    findings.error(spot, {
      code: 'hub-unresolved',
      text: `${unsetVariable(name)} is ${layers.isDelivered?.(name) ? 'ignored, because Plenum itself set it in this shell' : 'not set'}`,
      hint: whereToSet(name, draft.hub),
    })
    return false
  }
  if (found.kind === 'too-large') {
    const complaint = { code: 'hub-too-large', text: EXPANSION_TOO_LARGE, hint: EXPANSION_HINT } as const
    findings.errorAt({ file: found.file.path, line: found.line, column: 1 }, field.path, complaint)
  } else if (found.kind === 'value') {
    checkValue(findings, found.value, one, field, `the environment variable ${name}`)
  } else if (found.file === undefined) {
    const text = `the environment variable ${name} is not valid UTF-8 text`
    findings.error(spot, {
      code: 'hub-not-text',
      text,
      hint: 'set the variable from a UTF-8 terminal, or put the value in a file',
    })
  }
  // `checkEnvFiles` reports an env file that is not valid text.
  return true
}

function checkFile(
  { draft, findings, files }: Context,
  one: DraftEntry,
  field: DraftField,
  reference: Extract<Reference, { kind: 'file' }>,
): void {
  const spot = { path: field.path, on: 'value' } as const
  const content = files.read(reference.path)
  if (content === undefined) {
    const beside = resolveFromProjectFile(draft.hub, one, reference.path)
    const hint =
      beside === undefined || files.read(beside) === undefined
        ? 'check that the file exists and is readable (relative paths start at the folder of plenum.yaml)'
        : `use ${yamlPath(relative(draft.hub.folder, beside))} instead (relative paths start at the folder of plenum.yaml)`
    return findings.error(spot, { code: 'hub-file-unreadable', text: 'cannot read the referenced file', hint })
  }
  const reading = readFileValue(content, reference)
  if (reading.kind === 'value') return checkValue(findings, reading.value, one, field, 'the referenced file')
  const shown = relative(draft.hub.folder, reference.path)
  const text = describeDecodeFailure(reading, shown)
  if (reading.kind === 'too-large') return findings.error(spot, { code: 'hub-too-large', text })
  if (reading.kind === 'is-utf8')
    return findings.error(spot, { code: 'hub-not-text', text, hint: 'remove the encoding key' })
  const isAnyJson = one.entry.kind === 'variable' || splitFieldPath(field.name).length > 1
  const written = (encoding: string): string =>
    isAnyJson
      ? `{ file: { path: ${yamlPath(shown)}, encoding: ${encoding} } }`
      : `{ file: ${yamlPath(shown)}, encoding: ${encoding} }`
  const ways = [
    `for a binary file, such as a keytab, use  ${written('base64')}`,
    `for text saved by an old Windows editor, use  ${written('windows-1252')}`,
  ]
  findings.error(spot, { code: 'hub-not-text', text, hint: ways.join('\n') })
}

/**
 * Resolves a path as if it were relative to the project file. Paths are actually relative to plenum.yaml, but users
 * often get this wrong. The result is used only to detect that mistake.
 */
function resolveFromProjectFile({ folder, projects }: Hub, { entry }: DraftEntry, path: string): string | undefined {
  const own = projects.find(({ name }) => name === entry.project)?.file
  return own === undefined ? undefined : resolve(dirname(own), relative(folder, path))
}

function yamlPath(path: string): string {
  return /^[\w./-]+$/.test(path) ? path : JSON.stringify(path)
}

/** Validates a resolved value. In messages, `what` names the file or environment variable that the value came from. */
function checkValue(
  findings: Findings,
  value: Sensitive<string>,
  { entry }: DraftEntry,
  field: DraftField,
  what: string,
): void {
  const spot = { path: field.path, on: 'value' } as const
  const text = value.reveal()
  if (entry.kind === 'connection' && field.name === 'port' && text !== '' && parsePort(text) === undefined) {
    findings.error(spot, { code: 'hub-port', text: `${what} does not contain a valid port: expected ${PORT_TEXT}` })
  }
  const uri = entry.kind === 'connection' && field.name === URI_FIELD ? readUri(entry.id, value) : undefined
  if (uri?.kind === 'unreadable') {
    findings.error(spot, { code: 'hub-uri', text: `${what} ${INVALID_URI}`, hint: uri.hint ?? URI_HINT })
  }
  if (Buffer.byteLength(text) > MAX_VALUE_SIZE) {
    const large = `${what} is larger than 1 MB, Vault's default limit for a single value`
    findings.warning(spot, { code: 'hub-too-large', text: large })
  }
  const names = [entry.kind === 'variable' ? entry.id : (splitFieldPath(field.name).at(-1) ?? '')]
  if (field.reference.kind === 'env') names.push(field.reference.name)
  if (names.some((name) => findPlaceholders(name, text).length > 0))
    findings.error(spot, {
      code: 'hub-unresolved',
      text: `${what} has a placeholder instead of a value`,
      hint: 'set the real value; if this text is the real value, replace the reference with  { prompt: … }  in plenum.yaml',
    })
  const isSecret =
    entry.kind === 'secret' ||
    (entry.kind === 'variable' ? isSecretName(entry.id) : splitFieldPath(field.name).some(isSecretName))
  if (text !== '' || !isSecret) return
  findings.warning(spot, {
    code: 'hub-empty-value',
    text: `${what} is ${field.reference.kind === 'env' ? 'set but ' : ''}empty`,
    hint:
      field.reference.kind === 'env' ? "check whether the variable's value is missing from the .env file" : undefined,
  })
}

/**
 * Vault's default size limit for one value, in bytes. Two limits have this default: `max_json_string_value_length` and
 * the maximum entry size of integrated storage.
 */
const MAX_VALUE_SIZE = 1024 * 1024

function whereToSet(name: string, { envFiles, folder }: Hub): string {
  const [first] = envFiles
  const what = isVariableName(name) ? name : 'it'
  return first === undefined
    ? `set ${what}, or specify an env file that defines it:  env_files: [.env]`
    : `set ${what}, or add it to ${relative(folder, first)}`
}

function checkEnvFiles({ draft, findings }: Context, layers: EnvLayers, isNeeded: boolean): void {
  for (const [index, { path, content, notTextAt, isTooLarge }] of layers.files.entries()) {
    const spot = { path: ['env_files', index], on: 'value' } as const
    if (isTooLarge) {
      const text = describeDecodeFailure({ kind: 'too-large', most: MAX_FILE_SIZE }, relative(draft.hub.folder, path))
      findings.error(spot, { code: 'hub-too-large', text })
    } else if (notTextAt !== undefined) {
      const complaint = { code: 'hub-not-text', text: 'this line is not valid UTF-8 text', hint: SAVE_AS_UTF8 } as const
      findings.errorAt({ file: path, line: notTextAt, column: 1 }, spot.path, complaint)
    } else if (content === undefined && isNeeded) {
      // A missing env file is an error only if a variable is also missing. In CI, the process environment may provide
      // all variables.
      findings.error(spot, {
        code: 'hub-env-file',
        text: 'cannot read this env file',
        hint: 'in a new clone, copy the file from your other checkout. Otherwise check the path, which starts at the folder of plenum.yaml',
      })
    }
    if (content?.tooLargeAt !== undefined && findings.errors.some(({ at }) => at.file === path)) continue
    for (const { line, text } of content?.problems ?? []) {
      findings.warningAt({ file: path, line, column: 1 }, { code: 'hub-env-file', text })
    }
  }
}

function checkVaultReference(
  { draft, findings }: Context,
  { entry }: DraftEntry,
  { path }: DraftField,
  reference: Extract<Reference, { kind: 'vault' }>,
): void {
  const spot = { path: [...path, 'vault', 'path'], on: 'value' } as const
  // This path is copied into a policy rule, where a wildcard would grant access to other paths.
  const complaint = formComplaint(reference.path)
  if (complaint !== undefined) return findings.error(spot, complaint)
  if (reference.path === entry.path) {
    return findings.error(spot, {
      code: 'hub-reference',
      text: 'an entry cannot reference its own Vault path',
      hint: 'use `external: true` if the value is set outside Plenum, or use `generate`, which keeps any value that is already in Vault',
    })
  }
  const { mount } = draft.hub.vault
  const inMount = reference.path.startsWith(`${mount}/`) ? reference.path.slice(mount.length + 1) : reference.path
  const short = inMount.replace(/^data\//, '')
  if (short === reference.path) return
  const text = 'a Vault reference path should not include the mount or data/'
  findings.warning(spot, { code: 'hub-vault-path', text, hint: `did you mean ${short}?` })
}
