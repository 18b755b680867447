/**
 * Converts the user-written form of plenum.yaml (`WrittenHub`) into a draft `Hub`. Paths become absolute. An entry's
 * fields are keyed by dotted name, such as `extra.region`. Every value becomes a `Reference`, and plain values get the
 * kind `literal`.
 *
 * The draft also records the location of each field, for validation messages. Invalid values, such as a malformed
 * reference in `extra`, are reported here and omitted from the draft.
 */
import { dirname, resolve } from 'node:path'
import { normalizeConnType } from '../airflow/index.ts'
import type { Json } from '../base/sensitive/index.ts'
import type { AgentRule } from './schema/agent-schema.ts'
import { URI_FIELD } from './connection-uri.ts'
import type { HubDocument } from './document.ts'
import { joinFieldPath } from './field-path.ts'
import type { DeclaredEntry, Hub, Project, Reference } from './hub.ts'
import { type Layout, objectPath, pathsOfObject, projectFolder, vaultNameOf } from './layout.ts'
import type { Complaint, DocPath } from './messages.ts'
import { overridesLocation } from './overrides.ts'
import { parsePort } from './port.ts'
import { readEnvVars, withEnvVars, declaredEnvId, sourceOf } from './read-env-vars.ts'
import { readRenames } from './read-renames.ts'
import { readDeclaredTest } from './declared-test.ts'
import { isRotationRule, readRotationRule } from './rotation-rule.ts'
import { readSharedVariable, sharingOf } from './sharing.ts'
import {
  findReference,
  isFileShorthand,
  isMapping,
  type Mapping,
  misspelledKeyword,
  readValue,
  type ValueContext,
} from './value.ts'
import type { WrittenConnection, WrittenHub, WrittenSecret } from './written.ts'
import { locationUnder, prefixOf, translatePath } from './prefix.ts'
import { parseShapeComment } from './edit/shape-comment.ts'
import { containersOf } from './env-vars.ts'
import { ENV_FOLDERS } from './env-var-entry.ts'
import type { WrittenEnvVar } from './schema/env-vars-schema.ts'
import { remoteTarget } from './read-target.ts'

export interface DraftField {
  readonly name: string
  readonly reference: Reference
  readonly path: DocPath
  /**
   * The value to scan for plaintext secrets, as written in the file (for a variable, before JSON encoding). Undefined
   * for a reference, which has nothing to scan. Also undefined for `{ literal: … }`, which declares that the value is
   * not secret.
   */
  readonly literal: Json | undefined
}

export interface DraftEntry {
  readonly entry: DeclaredEntry
  readonly path: DocPath
  readonly fields: readonly DraftField[]
}

export interface Draft {
  readonly hub: Hub
  readonly entries: readonly DraftEntry[]
}

const TEXT_FIELDS = ['description', 'host', 'login', 'password', 'schema'] as const

export function normalise(written: WrittenHub, document: HubDocument, file: string, environment: string): Draft {
  const folder = dirname(file)
  // The default port is for the role `airflow`, which isolated teams do not have. Sidecars have a default of their own.
  const needsNoPorts = (name: string, { image }: AgentRule): boolean =>
    written.teams === 'apart' && image !== undefined && !document.has(['environments', name, 'agent', 'ports'])
  const environments = Object.entries(written.environments).map(
    ([name, { vault, listen, containers, agent, maintenance, old_values: old, ...airflow }]) =>
      [
        name,
        {
          ...(vault === 'embedded'
            ? ({ kind: 'embedded', ...(listen !== undefined && { containers: true }) } as const)
            : vault === 'service'
              ? ({ kind: 'service', containers: true } as const)
              : { ...remoteTarget(name, vault, folder), ...(old && { keepsOldValues: true }) }),
          ...(containers && { containers }),
          ...(agent && { agent: needsNoPorts(name, agent) ? { ...agent, ports: {} } : agent }),
          ...(maintenance && { maintenance }),
          ...(airflow.airflow_location && { airflowLocation: airflow.airflow_location }),
          ...(airflow.chart_values && { chartValues: airflow.chart_values }),
          ...(airflow.airflow_writes !== undefined && { airflowWrites: airflow.airflow_writes !== false }),
          ...(airflow.airflow_writes === 'all' && { airflowWritesVariables: true }),
        },
      ] as const,
  )
  const overrides = Object.entries(written.environments)
    .filter(([, one]) => one.overrides !== undefined || one.env_files !== undefined)
    .map(([name, one]) => [name, overridesLocation(file, name, one.overrides)] as const)
  const otherEnvFiles = [
    ...(document.hubEnvFiles ?? []),
    ...Object.values(written.environments).flatMap((one) => one.env_files ?? []),
  ]
    .filter((path) => !written.env_files.includes(path))
    .map((path) => resolve(folder, path))
  const declared = { name: written.hub, vault: written.vault }
  const hub: Omit<Hub, 'entries'> = {
    ...locationUnder(declared, prefixOf(new Map(environments).get(environment))),
    file,
    folder,
    airflow: airflowOf(written.airflow),
    ...(written.teams === undefined || written.teams === 'together' ? {} : { teams: written.teams }),
    ...(written.store === undefined ? {} : { store: written.store }),
    ...(written.adopt_except && { adoptExcept: written.adopt_except }),
    envFiles: written.env_files.map((path) => resolve(folder, path)),
    ...(otherEnvFiles.length === 0 ? {} : { otherEnvFiles }),
    environments: new Map(environments),
    ...(overrides.length === 0 ? {} : { overrides: new Map(overrides), leftOut: document.leftOut ?? new Set() }),
    projects: Object.entries(written.projects).map(
      ([name, { owner, vault_name: vaultName, allow, env_vars: listed = {} }]): Project => {
        const services = [...new Set(Object.values(listed).flatMap(containersOf))]
        const own = document.projectFiles.get(name)
        return {
          name,
          owner,
          ...(own === undefined ? {} : { file: own }),
          ...(vaultName === undefined ? {} : { vaultName }),
          ...(allow === undefined ? {} : { allow }),
          ...(services.length === 0 ? {} : { services }),
        }
      },
    ),
  }
  const fernetKey = hub.airflow.options.get('core.fernet_key')
  const read = new EntryReader(hub, document, folder).read(written).map((one): DraftEntry => {
    const { entry } = one
    return entry.kind === 'secret' && entry.id === fernetKey ? { ...one, entry: { ...entry, isFernetKey: true } } : one
  })
  const placed = hub.prefix === undefined ? read : withSources(read, (path) => translatePath(path, declared, hub))
  const pointed = written.teams === undefined ? placed : pointingAtOriginals(hub, placed)
  const renamed = readRenames(
    written,
    pointed.map(({ entry }) => entry),
    document,
  )
  const named = pointed.map((one) => {
    const formerIds = renamed.get(one.entry)
    return formerIds === undefined ? one : { ...one, entry: { ...one.entry, formerIds } }
  })
  const listed = readEnvVars(written, { ...hub, entries: named.map(({ entry }) => entry) }, document)
  const entries = named.map((one) => {
    const envVars = listed.get(one.entry)
    return envVars === undefined ? one : { ...one, entry: withEnvVars(one.entry, envVars) }
  })
  return { hub: { ...hub, entries: entries.map(({ entry }) => entry) }, entries }
}

/**
 * Rewrites each `vault` reference to use the current path of the referenced entry. Changing the `teams` setting changes
 * the paths of entries, and this rewrite keeps existing references working.
 */
function pointingAtOriginals(hub: Layout, entries: readonly DraftEntry[]): DraftEntry[] {
  const originals = new Map(
    entries.flatMap(({ entry: { kind, id, project, path, copies = [] } }) => {
      if (kind === 'secret') return []
      const own = [undefined, vaultNameOf(hub, project)].map((team) => objectPath(hub.vault, kind, id, team))
      return [...own, ...copies].map((other) => [other, path] as const)
    }),
  )
  return withSources(entries, (path) => originals.get(path) ?? path)
}

/** Replaces the path of each `vault` reference. */
function withSources(entries: readonly DraftEntry[], replace: (path: string) => string): DraftEntry[] {
  const follow = (one: Reference): Reference => (one.kind === 'vault' ? { ...one, path: replace(one.path) } : one)
  return entries.map(({ entry, path, fields }) => ({
    entry: { ...entry, fields: new Map([...entry.fields].map(([name, one]) => [name, follow(one)])) },
    path,
    fields: fields.map((field) => ({ ...field, reference: follow(field.reference) })),
  }))
}

class EntryReader {
  readonly #hub: Layout
  readonly #document: HubDocument
  readonly #folder: string
  readonly #entries: DraftEntry[] = []

  constructor(hub: Layout, document: HubDocument, folder: string) {
    this.#hub = hub
    this.#document = document
    this.#folder = folder
  }

  read({ projects, teams }: WrittenHub): DraftEntry[] {
    for (const [project, { connections = {}, variables = {}, secrets = {}, env_vars: envVars = {} }] of Object.entries(
      projects,
    )) {
      const at = (section: string, id: string): DocPath => ['projects', project, section, id]
      for (const [id, one] of Object.entries(connections)) this.#connection(project, id, one, at('connections', id))
      for (const [key, one] of Object.entries(variables))
        this.#variable(project, key, one, at('variables', key), teams !== undefined)
      for (const [name, one] of Object.entries(secrets)) this.#secret(project, name, one, at('secrets', name))
      for (const [name, one] of Object.entries(envVars)) this.#envVar(project, name, one, at('env_vars', name))
    }
    return this.#entries
  }

  #connection(project: string, id: string, written: WrittenConnection, path: DocPath): void {
    const fields: DraftField[] = []
    if (written.conn_type !== undefined) {
      const value = normalizeConnType(written.conn_type)
      fields.push({ ...literalField('conn_type', value, [...path, 'conn_type']), literal: written.conn_type })
    }
    this.#field(URI_FIELD, written.uri, 'credential', [...path, URI_FIELD], fields)
    for (const name of TEXT_FIELDS) this.#field(name, written[name], 'text', [...path, name], fields)
    const port = typeof written.port === 'string' ? parsePort(written.port) : written.port
    this.#field('port', port, 'port', [...path, 'port'], fields)
    this.#json(['extra'], written.extra ?? {}, [...path, 'extra'], fields)
    const declared = { kind: 'connection', id, project, ...sharingOf(written, path, this.#document.findings) } as const
    const test =
      written.test === undefined
        ? undefined
        : readDeclaredTest(written.test, written.conn_type, [...path, 'test'], this.#document.findings)
    this.#add(
      Object.assign(declared, pathsOfObject(this.#hub, 'connection', declared), test && { test }),
      written.external === true,
      fields,
      path,
      written.rotate,
    )
  }

  #variable(project: string, key: string, raw: Json, path: DocPath, hasTeams: boolean): void {
    const outer = withoutRule(raw)
    const { value, at, sharing } = readSharedVariable(outer.value, path, hasTeams, this.#document.findings)
    const { value: written, rule = outer.rule } = withoutRule(value)
    const external = isMapping(written) && Object.keys(written).length === 1 && written['external'] === true
    const field = external ? undefined : this.#variableValue(written, at)
    const fields = field === undefined ? [] : [field]
    const declared = { kind: 'variable', id: key, project, ...sharing } as const
    this.#add(Object.assign(declared, pathsOfObject(this.#hub, 'variable', declared)), external, fields, path, rule)
  }

  #secret(project: string, name: string, written: WrittenSecret, path: DocPath): void {
    const external = written['external'] === true
    const fields: DraftField[] = []
    const rule = isRotationRule(written['rotate']) ? written['rotate'] : undefined
    for (const [field, value] of Object.entries(external ? {} : written)) {
      if (field === 'rotate' && rule !== undefined) continue
      this.#field(joinFieldPath([field]), value, 'text', [...path, field], fields)
    }
    if (!external && fields.length === 0)
      this.#wrong(path, { code: 'hub-type', text: 'a secret must have at least one field' })
    const declared = {
      kind: 'secret',
      id: `${project}/${name}`,
      project,
      path: `${projectFolder(this.#hub, project)}/${name}`,
    } as const
    this.#add(declared, external, fields, path, rule)
  }

  #envVar(project: string, name: string, written: WrittenEnvVar, path: DocPath): void {
    const id = declaredEnvId(project, name, written)
    if (id === undefined || this.#document.leftOut?.has(`secret:${id}`) === true) return
    const [, folder, stored] = id.split('/')
    const [fields, source]: [DraftField[], Json] = [[], sourceOf(written)]
    if (written.external !== true && Object.keys(source).length > 0) this.#field('value', source, 'text', path, fields)
    // An apply moves the entry when Airflow joins or leaves its `to`.
    const formerIds = ENV_FOLDERS.flatMap((other) => (other === folder ? [] : `${project}/${other}/${stored}`))
    const declared = {
      kind: 'secret',
      id,
      project,
      path: `${projectFolder(this.#hub, project)}/${folder}/${stored}`,
      formerIds,
    } as const
    this.#add(declared, written.external === true, fields, path, written.rotate)
  }

  #add(
    declared: Omit<DeclaredEntry, 'external' | 'fields' | 'at'>,
    external: boolean,
    fields: readonly DraftField[],
    path: DocPath,
    rule: Json | undefined,
  ): void {
    const defaultField = (fields.length === 1 ? fields[0]?.name : undefined) ?? 'password'
    const rotate =
      rule === undefined
        ? undefined
        : readRotationRule(rule, defaultField, [...path, 'rotate'], this.#document.findings)
    const known = new Map(external ? [] : fields.map(({ name, reference }) => [name, reference] as const))
    const override = this.#document.overrideAt?.(path)
    const comment = external ? this.#document.commentAt?.(path, 'shape') : undefined
    const shape = comment === undefined ? undefined : parseShapeComment(declared.kind, comment)
    if (comment !== undefined && shape === undefined)
      this.#document.findings.warning({ path, on: 'key' }, MALFORMED_SHAPE)
    const isCaseInsensitive = declared.kind !== 'secret' && this.#document.commentAt?.(path, 'case') !== undefined
    const entry: DeclaredEntry = Object.assign(
      declared,
      { ...(override && { override }), ...(rotate && { rotate }), ...(shape && { shape }) },
      isCaseInsensitive ? { isCaseInsensitive } : {},
      {
        external,
        fields: known,
        at: this.#document.locate({ path, on: 'key' }),
      },
    )
    this.#entries.push({ entry, path, fields })
  }

  /** Adds a single-valued field. An empty literal means that the field is unset. */
  #field(name: string, raw: Json | undefined, place: ValueContext, path: DocPath, into: DraftField[]): void {
    if (raw === undefined || raw === '') return
    const reading = readValue(raw, place, this.#folder)
    if (reading.kind === 'reference') into.push(referenceField(name, reading.reference, path))
    else if (reading.kind === 'literal')
      into.push(skipScanIfExplicit(literalField(name, reading.value, path), reading.isExplicit))
    else if (reading.kind === 'wrong') this.#wrong([...path, ...reading.below], reading.complaint)
  }

  /**
   * Adds the fields of `extra`, flattening nested mappings into dotted names. Only the values inside `extra` can be
   * references, so `extra: { env: prod }` is a field named `env`.
   */
  #json(keys: readonly string[], mapping: Mapping, path: DocPath, into: DraftField[]): void {
    for (const [key, raw] of Object.entries(mapping)) {
      const below = [...path, key]
      const reading = readValue(raw, 'json', this.#folder)
      switch (reading.kind) {
        case 'reference':
          into.push(referenceField(joinFieldPath([...keys, key]), reading.reference, below))
          break
        case 'literal':
          this.#literal([...keys, key], reading.value, below, into, reading.isExplicit)
          break
        case 'mapping':
          this.#warnIfLikeReference(reading.value, below)
          if (Object.keys(reading.value).length === 0) this.#literal([...keys, key], {}, below, into)
          else this.#json([...keys, key], reading.value, below, into)
          break
        case 'wrong':
          this.#wrong([...below, ...reading.below], reading.complaint)
      }
    }
  }

  #literal(keys: readonly string[], value: Json, path: DocPath, into: DraftField[], isExplicit?: true): void {
    if (isMapping(value) && Object.keys(value).length > 0) {
      for (const [key, inner] of Object.entries(value)) this.#literal([...keys, key], inner, path, into, isExplicit)
    } else {
      into.push(skipScanIfExplicit(literalField(joinFieldPath(keys), value, path), isExplicit))
    }
  }

  #variableValue(raw: Json, path: DocPath): DraftField | undefined {
    const reading = readValue(raw, 'json', this.#folder)
    if (reading.kind === 'reference') return referenceField('value', reading.reference, path)
    if (reading.kind === 'wrong') return this.#wrong([...path, ...reading.below], reading.complaint)
    if (reading.value === null) {
      return this.#wrong(path, {
        code: 'hub-type',
        text: 'a variable must have a value',
        hint: 'use "" for an empty string',
      })
    }
    if (reading.kind === 'mapping') this.#warnIfLikeReference(reading.value, path)
    const below = reading.kind === 'mapping' ? findReference(reading.value) : undefined
    if (below === undefined)
      return skipScanIfExplicit(
        variableField(reading.value, path),
        reading.kind === 'literal' ? reading.isExplicit : undefined,
      )
    const text = 'a variable is stored as a single string, so its value cannot contain a nested reference'
    const hint = 'make the whole value a reference, or wrap it in { literal: { … } } if no reference is intended'
    return this.#wrong([...path, ...below], { code: 'hub-reference', text, hint })
  }

  #warnIfLikeReference(mapping: Mapping, path: DocPath): void {
    if (isFileShorthand(mapping)) this.#document.findings.warning({ path, on: 'value' }, MALFORMED_FILE_REFERENCE)
    const keyword = misspelledKeyword(mapping)
    if (keyword === undefined) return
    const hint = `did you mean ${keyword}? If not, wrap the mapping in { literal: … }`
    this.#document.findings.warning(
      { path, on: 'value' },
      { code: 'hub-reference', text: 'this mapping is not a reference and would be stored as a literal value', hint },
    )
  }

  #wrong(path: DocPath, complaint: Complaint): undefined {
    this.#document.findings.error({ path, on: 'value' }, complaint)
    return undefined
  }
}

const MALFORMED_SHAPE: Complaint = {
  code: 'hub-external',
  text: "the comment that lists this entry's fields is invalid, and is ignored",
  hint: 'use a format such as  # plenum: postgres (host, password, extra.sslmode)',
}

/** Splits a variable's declaration into its value and its rotation rule. */
function withoutRule(raw: Json): { readonly value: Json; readonly rule?: Json | undefined } {
  if (!isMapping(raw) || !isRotationRule(raw['rotate'])) return { value: raw }
  const { rotate: rule, ...value } = raw
  const { shared: _all, share_with: _some, ...source } = value
  return source['external'] === true || findReference(source) !== undefined ? { value, rule } : { value: raw }
}

/**
 * The warning for a mapping that looks like a file reference but is treated as a literal because it has several keys.
 */
const MALFORMED_FILE_REFERENCE: Complaint = {
  code: 'hub-reference',
  text: 'this mapping is not a file reference and would be stored as a literal value',
  hint: 'to read the file, use { file: { path: …, encoding: … } }; otherwise wrap the mapping in { literal: … }',
}

function referenceField(name: string, reference: Reference, path: DocPath): DraftField {
  return { name, reference, path, literal: undefined }
}

function literalField(name: string, value: Json, path: DocPath): DraftField {
  return { name, reference: { kind: 'literal', value }, path, literal: value }
}

/** Excludes a field from the secret scan if it is wrapped in `{ literal: … }`, which declares that it is not secret. */
function skipScanIfExplicit(field: DraftField, isExplicit: true | undefined): DraftField {
  return isExplicit === true ? { ...field, literal: undefined } : field
}

/**
 * Builds a variable's `value` field. Non-string values are stored as JSON, which Airflow parses with
 * `deserialize_json`.
 */
function variableField(literal: Json, path: DocPath): DraftField {
  const value = typeof literal === 'string' ? literal : JSON.stringify(literal)
  return { name: 'value', reference: { kind: 'literal', value }, path, literal }
}

function airflowOf({
  options = {},
  ui_url: uiUrl,
  snowflake_provider: snowflakeProvider,
  ...rest
}: WrittenHub['airflow']): Hub['airflow'] {
  return {
    ...rest,
    options: new Map(Object.entries(options)),
    ...(uiUrl === undefined ? {} : { uiUrl }),
    ...(snowflakeProvider === undefined ? {} : { snowflakeProvider }),
  }
}
