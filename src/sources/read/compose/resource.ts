/**
 * Reads the top-level `secrets` and `configs` of a compose file. A value may come from an environment variable, inline
 * content, another file, or an external store.
 *
 * Invariant: every secret and config becomes an entry or a finding. The exception is the Vault credentials that Plenum
 * created for Airflow, which are skipped.
 */
import { storedVariable } from '../../../airflow/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, FoundEntry, Note, Problem } from '../found.ts'
import type { YamlItem, YamlMap } from '../located-tree.ts'
import { isText } from '../../../base/text/index.ts'
import { decodeText } from '../text-files.ts'
import { emptyVariableFinding, NO_TRACE, passedThrough, type Trace, withTrace } from '../variable-trace.ts'
import { interpolated, type Scope, SET_VARIABLE_HINT, shapeFinding, shapeRefused } from './scope.ts'
import { type ServiceContext, spotOf } from './read-service.ts'
import { plainText, type ComposeLocation, whereIs, type Written } from './setting.ts'

interface Field {
  readonly written: Written
  readonly spot: ComposeLocation
  readonly folder: string
}

export interface Resource {
  readonly kind: 'secret' | 'config'
  readonly name: string
  readonly spot: ComposeLocation
  readonly lookup: Scope['lookup']
  readonly traceOf: Scope['traceOf']
  readonly fields: ReadonlyMap<string, Field>
}

const FIELDS = ['environment', 'content', 'file', 'external'] as const

export function readResources(reader: ServiceContext, root: YamlMap): Map<string, Resource> {
  const resources = new Map<string, Resource>()
  for (const [key, kind] of [
    ['secrets', 'secret'],
    ['configs', 'config'],
  ] as const) {
    const item = root.entries.get(key)
    if (item?.node.kind !== 'map') continue
    for (const [name, one] of item.node.entries) {
      if (one.node.kind === 'map') resources.set(`${key}.${name}`, resourceOf(reader, kind, name, one, one.node))
    }
  }
  return resources
}

function resourceOf(
  reader: ServiceContext,
  kind: Resource['kind'],
  name: string,
  item: YamlItem,
  { entries }: YamlMap,
): Resource {
  const fields = FIELDS.flatMap((key): [string, Field][] => {
    const one = entries.get(key)
    if (one === undefined) return []
    // `external: {name: x}` is an old form of `external: true`.
    const written: Written = one.node.kind === 'map' ? plainText('true') : fieldText(reader, one)
    return [[key, { written, spot: spotOf(reader, one), folder: reader.scope.folder }]]
  })
  const { lookup, traceOf } = reader.scope
  return { kind, name, spot: spotOf(reader, item), lookup, traceOf, fields: new Map(fields) }
}

function fieldText({ scope }: ServiceContext, { node }: YamlItem): Written {
  return node.kind === 'scalar' ? interpolated(scope, node.text) : shapeRefused('the value must be a string')
}

export function mergeResource(below: Resource | undefined, top: Resource): Resource {
  return below === undefined ? top : { ...top, fields: new Map([...below.fields, ...top.fields]) }
}

export type ResourceResult =
  | { readonly kind: 'found'; readonly found: FoundEntry }
  | { readonly kind: 'finding'; readonly finding: Finding }
  /**
   * Credentials that Plenum wrote for Airflow. They are needed to log in to Vault, so they cannot be stored in Vault.
   */
  | { readonly kind: 'own' }

/** Matches the `.plenum` folder next to plenum.yaml, which `plenum up` writes to. */
const OWN_FOLDER = /(?:^|[\\/])\.plenum[\\/]/

/** Turns a secret or config into an entry or a finding. `files` is used to read a secret's `file`. */
export function resourceEntry(resource: Resource, files: Scope['files']): ResourceResult {
  const { kind, name, fields, lookup, traceOf } = resource
  const refused = [...fields.values()].find(({ written }) => written.kind === 'refused')
  if (refused?.written.kind === 'refused') {
    const { code, text, hint } = refused.written
    return { kind: 'finding', finding: { severity: 'error', code, where: whereIs(refused.spot), id: name, text, hint } }
  }
  const external = textOf(resource, 'external')
  if (external !== undefined && external !== 'false') return problem(resource, 'external')
  const variable = textOf(resource, 'environment')
  if (variable !== undefined) {
    const value = lookup(variable)
    if (value === undefined) return problem(resource, 'unset')
    return substituted(resource, sensitive(value), passedThrough(traceOf(variable), value))
  }
  const content = fields.get('content')?.written
  if (content?.kind === 'text') {
    const { unset: hint, value, trace = NO_TRACE } = content
    return hint === undefined ? substituted(resource, value, trace) : problem(resource, 'unset', hint)
  }
  const path = textOf(resource, 'file')
  if (path !== undefined && OWN_FOLDER.test(path)) return { kind: 'own' }
  if (path !== undefined) return kind === 'config' ? problem(resource, 'config') : fileEntry(resource, path, files)
  const text = `${kind} ${name} has no source (file, environment, content or external)`
  return { kind: 'finding', finding: shapeFinding(resource.spot, name, text) }
}

function substituted(resource: Resource, value: Sensitive<string>, trace: Trace): ResourceResult {
  const { kind, name, spot } = resource
  const finding = emptyVariableFinding(name, value, trace, whereIs(spot), kind === 'secret')
  if (finding !== undefined) return { kind: 'finding', finding }
  return { kind: 'found', found: withTrace(object(resource, value, []).found, trace) }
}

/** Returns a field's value. Never show it in a message, because it may contain an interpolated secret. */
function textOf({ fields }: Resource, key: (typeof FIELDS)[number]): string | undefined {
  const written = fields.get(key)?.written
  return written?.kind === 'text' ? written.value.reveal() : undefined
}

function fileEntry(resource: Resource, path: string, files: Scope['files']): ResourceResult {
  const file = files.read(path, resource.fields.get('file')?.folder)
  if (file === undefined) return problem(resource, 'unreadable')
  // A secret may be any binary file, such as a keytab.
  if (!isText(file)) return problem(resource, 'bytes')
  const text = decodeText(file)
  const note = 'the secret file ends with a newline, which compose passes on as part of the secret'
  const notes: Note[] = text.endsWith('\n') ? [{ kind: 'dialect', text: note }] : []
  return object(resource, sensitive(text), notes, file.path)
}

type ProblemKind = 'external' | 'unset' | 'config' | 'unreadable' | 'bytes'

const PROBLEMS: Readonly<Record<ProblemKind, Problem>> = {
  external: {
    severity: 'warning',
    code: 'import-compose-external',
    text: 'is external, so Plenum cannot read it',
    hint: 'add the value to Vault manually',
  },
  unset: {
    severity: 'error',
    code: 'import-compose-variable',
    text: 'refers to a variable that is not set',
    hint: SET_VARIABLE_HINT,
  },
  config: {
    severity: 'warning',
    code: 'import-compose-file',
    text: 'is a file, and config files are not imported',
    hint: 'if the file contains a secret, add the secret to Vault manually',
  },
  unreadable: {
    severity: 'error',
    code: 'import-compose-file',
    text: 'refers to a file that cannot be read',
    hint: 'create the file and import again',
  },
  bytes: {
    severity: 'error',
    code: 'import-not-text',
    text: 'refers to a file that is not valid UTF-8',
    hint: 'keep it as a file, or encode it as base64',
  },
}

function problem({ kind, name, spot }: Resource, what: ProblemKind, hint = PROBLEMS[what].hint): ResourceResult {
  const { severity, code, text } = PROBLEMS[what]
  const message = `${kind} ${name} ${text}`
  return { kind: 'finding', finding: { severity, code, where: whereIs(spot), id: name, text: message, hint } }
}

/**
 * Creates the entry for a compose secret or config. The entry deliberately has no line range, so that `plenum import
 * finish` does not delete the line that supplies the value. Deleting that line would leave an invalid item under
 * `secrets`.
 */
function object(
  { kind, name, spot }: Resource,
  value: Sensitive<string>,
  notes: readonly Note[],
  file: string = spot.file.path,
): Extract<ResourceResult, { kind: 'found' }> {
  const origin = { source: 'compose', where: whereIs(spot), place: { kind: 'file', file } } as const
  const data = storedVariable(value)
  const found = { id: name, data, description: undefined, team: undefined, origin, notes }
  // A Compose config may or may not be secret. A later step decides, based on the config's name and value.
  return { kind: 'found', found: kind === 'secret' ? { kind: 'secret', ...found } : { kind: 'name', ...found } }
}
