/**
 * Turns the text of plenum.yaml into a `Hub`. Pure: environment variables and files are passed in.
 *
 * 1. Parse the YAML, including project files and one environment's overrides.
 * 2. Validate the structure.
 * 3. Normalise.
 * 4. Check the rules.
 *
 * All errors are reported together: invalid parts are removed and validation continues with the rest. Only a YAML
 * syntax error stops it early.
 */
import type { Json } from '../base/sensitive/index.ts'
import { type HubDocument, type ParsedText, parseText, readDocument } from './document.ts'
import { type HubFiles, readEnvLayers } from './env-layers.ts'
import type { EnvSource } from './dotenv.ts'
import { withoutEmptyKeys } from './empty-keys.ts'
import { docPath, explainIssues } from './explain.ts'
import type { BrokenReference, HubMessage, HubResult } from './hub.ts'
import { type Complaint, type DocPath, dottedPath } from './messages.ts'
import { type DraftEntry, normalise } from './normalise.ts'
import { withOverrides } from './overrides.ts'
import { withProjectFiles } from './project-files.ts'
import { removedKeysIn } from './removed-keys.ts'
import { checkRules } from './rules/index.ts'
import { WRITTEN_HUB } from './schema/schema.ts'
import { isMapping, valueAt, withValue } from './value.ts'
import type { WrittenHub } from './written.ts'

export interface LoadOptions {
  /** Absolute path of plenum.yaml. */
  readonly file: string
  readonly text: string | ParsedText
  readonly env: EnvSource
  readonly files: HubFiles
  /** The content of project files that have not been saved yet, by absolute path. */
  readonly projectTexts?: ReadonlyMap<string, ParsedText>
  readonly references?: ReferenceCheck
  /** The environment whose overrides and `env_files` apply. Default: `dev`. */
  readonly environment?: string
}

/**
 * Controls which `env` and `file` references must resolve.
 *
 * - `required` (default): all of them.
 * - `by-project`: like `required`, but with `teams: apart` a broken reference is added to the hub's `broken` list
 *   instead of being an error. A plan then skips its project.
 * - `unchecked`: none. For commands that need no values, such as showing Airflow's settings or stopping a server.
 * - `{ project }`: only that project's. With `alone`, other teams' files may be skipped, and the hub can only be used
 *   to plan and apply that project.
 */
export type ReferenceCheck =
  'required' | 'by-project' | 'unchecked' | { readonly project: string; readonly alone?: boolean }

export function loadHub(options: LoadOptions): HubResult {
  const { file, text, env, files, projectTexts, references = 'required', environment = 'dev' } = options
  const own = readDocument(file, typeof text === 'string' ? parseText(text) : text)
  const alone = typeof references === 'object' && references.alone === true ? references.project : undefined
  const base = withProjectFiles(own, { file, env, files, texts: projectTexts, alone })
  const removedKeys = removedKeysIn(base.plain)
  const current = removedKeys.reduce((all, { keys, rest }) => withValue(all, keys, rest), base.plain)
  // Normalize keys with empty values before applying the overrides. In an override, an empty value has a different
  // meaning: it removes the key.
  const filled = current === undefined ? base : { ...base, plain: withoutEmptyKeys(current) }
  const document = withOverrides(filled, { file, files, environment })
  const { findings, plain } = document
  const written = plain === undefined ? undefined : readStructure(plain, document)
  if (written === undefined) return { kind: 'errors', errors: findings.errors, warnings: findings.warnings }
  const draft = normalise(written, document, file, environment)
  // A `vault` reference may point at another team's entry. The path of that entry can only be determined from the other
  // team's file, so reload the hub with all files. The same goes for another team's rule whose admin is in this project.
  if (
    alone !== undefined &&
    document.unread !== undefined &&
    (draft.entries.some(copiesValue) || document.namesAdminIn?.(alone))
  )
    return loadHub({ ...options, references: { project: alone } })
  const layers = references === 'unchecked' ? undefined : readEnvLayers(draft.hub.envFiles, env, files)
  const project = typeof references === 'string' ? undefined : references.project
  const broken: BrokenReference[] | undefined =
    references === 'by-project' && draft.hub.teams === 'apart' ? [] : undefined
  checkRules({ draft, document, findings, env, files, layers, project, broken })
  // When loading one project, hide the warnings about other teams' project files.
  const others = new Set([...document.projectFiles].flatMap(([name, path]) => (name === project ? [] : path)))
  const shown = findings.warnings.filter(({ at }) => project === undefined || !others.has(at.file))
  const misread = references === 'unchecked' ? [] : shown.filter(isMisreadValue)
  const warnings = shown.filter((message) => !misread.includes(message))
  const found = [...findings.errors, ...misread.map((message) => ({ ...message, severity: 'error' as const }))]
  const malformed = broken === undefined ? [] : malformedReferences(plain ?? null, found, draft.entries)
  broken?.push(...malformed)
  const errors = found.filter((error) => malformed.every(({ message }) => message !== error))
  const hub = {
    ...draft.hub,
    ...(removedKeys.length === 0 ? {} : { removedKeys }),
    ...(document.unread === undefined ? {} : { onlyFor: alone }),
    ...(broken === undefined || broken.length === 0 ? {} : { broken }),
  }
  return errors.length > 0 ? { kind: 'errors', errors, warnings } : { kind: 'hub', hub, warnings }
}

/**
 * Whether a message is about a value that would not be stored as its author meant, such as `${NAME}` or `007`. Commands
 * that need values refuse it. For the others it stays a warning, so that it cannot block `plenum revoke`.
 */
export function isMisreadValue({ code }: HubMessage): boolean {
  return code === 'hub-reference' || code === 'hub-number'
}

/**
 * Converts errors about malformed references to `BrokenReference` objects, so that each error blocks one project
 * instead of the whole hub. The affected entries stay in the hub, without their malformed fields.
 */
function malformedReferences(
  plain: Json,
  errors: readonly HubMessage[],
  entries: readonly DraftEntry[],
): BrokenReference[] {
  const malformed = errors.flatMap((message) => {
    if (!isMisreadValue(message)) return []
    const found = entries.find(({ path }) => `${message.path}.`.startsWith(`${dottedPath(path)}.`))
    if (found === undefined) return []
    return { entry: found.entry, field: message.path.slice(dottedPath(found.path).length + 1) || 'value', message }
  })
  if (malformed.length === 0) return []
  // Projects with malformed references are skipped, and the other projects are still applied. That is safe only if the
  // other projects are complete, so check that `readStructure` dropped nothing from them.
  const rest = malformed.reduce((all, { entry }) => removed(all, ['projects', entry.project]), plain)
  return WRITTEN_HUB.safeParse(rest).success ? malformed : []
}

function copiesValue({ fields }: DraftEntry): boolean {
  return fields.some(({ reference }) => reference.kind === 'vault')
}

/**
 * Placeholders for missing or invalid top-level keys, so that validation can continue. They never appear in a result.
 */
const TOP_LEVEL_PLACEHOLDERS: Readonly<Record<string, Json>> = {
  version: 1,
  hub: 'hub',
  airflow: { version: '3.3', provider: '4.8' },
  projects: {},
}

const UNEXPLAINED: Complaint = { code: 'hub-type', text: 'invalid value' }

/**
 * The maximum number of validation rounds. Each round removes the invalid parts of the file, which can reveal further
 * errors.
 */
const MAX_ROUNDS = 20

/** Validates the file's structure and returns its valid parts, or undefined if nothing is left to check. */
function readStructure(plain: Json, { findings }: HubDocument): WrittenHub | undefined {
  const first = WRITTEN_HUB.safeParse(plain)
  if (first.success) return first.data
  explainIssues(first.error.issues, plain, findings)
  // Report a generic error if `explainIssues` reported none, so that an invalid file is never accepted.
  const [issue] = first.error.issues
  if (findings.errors.length === 0) findings.error({ path: docPath(issue?.path ?? []), on: 'value' }, UNEXPLAINED)
  if (!isMapping(plain)) return undefined
  let issues = first.error.issues
  let rest: Json = structuredClone(plain)
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    for (const issue of issues) {
      const path = docPath(issue.path)
      const wrong = issue.code === 'unrecognized_keys' ? issue.keys.map((key) => [...path, key]) : [path]
      for (const one of wrong) rest = without(rest, one)
    }
    const next = WRITTEN_HUB.safeParse({ ...TOP_LEVEL_PLACEHOLDERS, ...(isMapping(rest) ? rest : {}) })
    if (next.success) return next.data
    issues = next.error.issues
  }
  return undefined
}

/**
 * Removes the value at `path`. If there is no value because a required key is missing, removes the mapping that lacks
 * the key.
 */
function without(plain: Json, path: DocPath): Json {
  const there = valueAt(plain, path) !== undefined || path.length === 0 ? path : path.slice(0, -1)
  return there.length === 0 ? plain : removed(plain, there)
}

function removed(plain: Json, [part, ...rest]: DocPath): Json {
  if (Array.isArray(plain) && typeof part === 'number') {
    const items: readonly Json[] = plain
    return rest.length === 0
      ? items.filter((_, index) => index !== part)
      : items.map((item, index) => (index === part ? removed(item, rest) : item))
  }
  if (!isMapping(plain) || typeof part !== 'string') return plain
  const entries = Object.entries(plain).filter(([key]) => key !== part || rest.length > 0)
  return Object.fromEntries(entries.map(([key, value]) => [key, key === part ? removed(value, rest) : value]))
}
