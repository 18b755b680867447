/**
 * Applies one environment's `overrides` and `env_files` to the hub. Later steps see a single merged document, so
 * overrides are validated like declarations. A message about an override points at the override's line.
 */
import { dirname, resolve } from 'node:path'
import type { Json } from '../base/sensitive/index.ts'
import { SECTIONS } from './edit/declare.ts'
import { type HubDocument, parseText, readDocument } from './document.ts'
import type { HubFiles } from './env-layers.ts'
import { isMisspelt } from './explain-keys.ts'
import { splitFieldPath } from './field-path.ts'
import type { Override, YamlLocation } from './hub.ts'
import { readHubText } from './hub-text.ts'
import { type DocPath, Findings, type Spot } from './messages.ts'
import { covers, mergeEntry } from './override-merge.ts'
import type { CommentKind } from './edit/entry-comment.ts'
import { didYouMean, isMapping, type Mapping, valueAt } from './value.ts'
import { declaredEnvId } from './read-env-vars.ts'
import { ENV_PREFIX } from './env-var-name.ts'

const OVERRIDDEN = [...Object.values(SECTIONS), 'env_vars']

interface OverrideSources {
  /** Absolute path of plenum.yaml. */
  readonly file: string
  readonly files: HubFiles
  readonly environment: string
}

/**
 * Returns the location of an environment's overrides. `written` is the value of `overrides` in plenum.yaml: either the
 * overrides or a file path.
 */
export function overridesLocation(file: string, environment: string, written: unknown): YamlLocation {
  return typeof written === 'string'
    ? { file: resolve(dirname(file), written), keys: [] }
    : { file, keys: ['environments', environment, 'overrides'] }
}

export function withOverrides(base: HubDocument, sources: OverrideSources): HubDocument {
  const { plain } = base
  const here = ['environments', sources.environment]
  const [written, envFiles] = ['overrides', 'env_files'].map((key) => valueAt(plain ?? null, [...here, key]))
  if (!isMapping(plain) || (written === undefined && envFiles === undefined)) return base
  const layer = new Layer(base, sources, written)
  const { projects } = plain
  const hasFiles = Array.isArray(envFiles)
  const merged = {
    ...plain,
    ...(isMapping(projects) ? { projects: layer.over(projects, 'teams' in plain) } : {}),
    ...(hasFiles ? { env_files: envFiles } : {}),
  }
  const locate = ({ path, on }: Spot) =>
    layer.locate({ path, on }) ??
    base.locate({ path: hasFiles && path[0] === 'env_files' ? [...here, ...path] : path, on })
  const findings = new Findings(locate, [...base.projectFiles.values()])
  for (const { findings: one } of [base, layer.document])
    for (const message of [...one.errors, ...one.warnings]) findings.add(message)
  return {
    ...base,
    plain: merged,
    findings,
    locate,
    has: (path) => valueAt(merged, path) !== undefined || (!layer.decides(path) && base.has(path)),
    leftOut: layer.leftOut,
    hubEnvFiles: [plain['env_files']].flat().filter((path) => typeof path === 'string'),
    namesAdminIn: (project) => layer.namesAdminIn(project),
    overrideAt: (path) => layer.overrideAt(path),
    commentAt: (path, kind) => layer.commentAt(path, kind) ?? base.commentAt?.(path, kind),
  }
}

/** One environment's overrides. Paths passed to its methods are relative to the hub: `projects.trading.…`. */
class Layer {
  /** The document that contains the overrides. */
  readonly document: HubDocument
  readonly leftOut = new Set<string>()
  readonly #base: HubDocument
  readonly #environment: string
  readonly #above: DocPath
  readonly #written: Json | undefined
  readonly #entries = new Map<string, Override>()

  constructor(base: HubDocument, sources: OverrideSources, written: Json | undefined) {
    this.#base = base
    this.#environment = sources.environment
    this.#above = ['environments', sources.environment, 'overrides']
    const own = typeof written === 'string' ? this.#open(sources, written) : undefined
    this.document = own ?? base
    this.#written = typeof written === 'string' ? own?.plain : written
  }

  over(projects: Mapping, hasTeams: boolean): Mapping {
    const merged = { ...projects }
    for (const [name, sections] of this.#pairs(
      this.#written,
      [],
      'a mapping of project names to overrides, or a file path',
    )) {
      const project = valueAt(projects, [name])
      if (project === undefined)
        this.#report('error', [name], 'unknown project', `valid projects: ${Object.keys(projects).join(', ')}`)
      if (isMapping(project) && this.#base.unread?.has(name) !== true)
        merged[name] = this.#project(name, project, sections, hasTeams)
    }
    return merged
  }

  namesAdminIn(project: string): boolean {
    return JSON.stringify(this.#written ?? null).includes(`"admin":"${project}/`)
  }

  overrideAt(path: DocPath): Override | undefined {
    return path[0] === 'projects' ? this.#entries.get(JSON.stringify(path.slice(1, 4))) : undefined
  }

  commentAt(path: DocPath, kind: CommentKind): string | undefined {
    return this.decides(path) ? this.document.commentAt?.([...this.#above, ...path.slice(1)], kind) : undefined
  }

  decides(path: DocPath): boolean {
    const override = this.overrideAt(path)
    return override !== undefined && covers(override, path.slice(4).map(String))
  }

  locate({ path, on }: Spot) {
    return this.decides(path) ? this.document.locate({ path: [...this.#above, ...path.slice(1)], on }) : undefined
  }

  #project(name: string, project: Mapping, sections: Json, hasTeams: boolean): Mapping {
    const merged = { ...project }
    for (const [section, entries] of this.#pairs(
      sections,
      [name],
      'a mapping with connections, variables, secrets or env_vars',
    )) {
      const declared = valueAt(project, [section]) ?? {}
      if (!OVERRIDDEN.includes(section))
        this.#report(
          'error',
          [name, section],
          'only connections, variables, secrets and env_vars can be overridden',
          didYouMean(section, OVERRIDDEN),
        )
      // If the project misspells a section name (`conections`), skip the overrides for that section. Each override
      // would otherwise be reported as a new, incomplete entry. The misspelling gets its own error.
      else if (isMapping(declared) && !isMisspelt(section, 'project', project))
        merged[section] = this.#section([name, section], declared, entries, hasTeams)
    }
    return merged
  }

  #section(keys: readonly [string, string], declared: Mapping, entries: Json, hasTeams: boolean): Mapping {
    const [project, section] = keys
    const merged = new Map(Object.entries(declared))
    for (const [id, over] of this.#pairs(entries, keys, 'a mapping of entry ids to overrides')) {
      const path = [...keys, id]
      const isOnlyHere = !merged.has(id)
      const { value, parts } = mergeEntry(section, merged.get(id), over, hasTeams)
      if (over === null && section === 'env_vars') this.#leaveOutVariable(project, id, merged.get(id))
      else if (over === null) {
        merged.delete(id)
        this.leftOut.add(section === 'secrets' ? `secret:${project}/${id}` : `${section.slice(0, -1)}:${id}`)
      } else merged.set(id, value)
      const added = isOnlyHere
        ? [[]]
        : [...(parts ?? [])].flatMap(([part, hides]) => (hides ? [] : [splitFieldPath(part)]))
      for (const below of added.filter((one) => valueAt(over, one) === null))
        this.#report(
          'warning',
          [...path, ...below],
          'null has no effect here, because the project does not declare this key',
        )
      const at = this.document.locate({ path: [...this.#above, ...path], on: 'key' })
      this.#entries.set(JSON.stringify(path), { environment: this.#environment, at, parts, isOnlyHere })
    }
    return Object.fromEntries(merged)
  }

  /** The declaration stays, because the variable's compose services need their env file in every environment. */
  #leaveOutVariable(project: string, name: string, written: Json | undefined): void {
    const { to, vault_name: stored } = isMapping(written) ? written : {}
    const isValid = isMapping(written) && (to === undefined || Array.isArray(to)) && typeof (stored ?? '') === 'string'
    const id = isValid ? declaredEnvId(project, name, written) : undefined
    this.leftOut.add(`${ENV_PREFIX}${project}/${name}`)
    if (id !== undefined) this.leftOut.add(`secret:${id}`)
  }

  #pairs(value: Json | undefined, path: DocPath, expected: string): [string, Json][] {
    if (isMapping(value)) return Object.entries(value)
    // An empty or comment-only overrides file is allowed, so that it can be filled in later.
    if (path.length > 0 || (value ?? null) !== null) this.#report('error', path, `expected ${expected}`)
    return []
  }

  #open({ file, files, environment }: OverrideSources, written: string): HubDocument | undefined {
    const own = overridesLocation(file, environment, written).file
    const bytes = files.read(own)
    const read = bytes === undefined ? undefined : readHubText(own, bytes)
    if (read?.kind === 'text') return readDocument(own, parseText(read.text), this.#above)
    if (read === undefined) this.#base.findings.error({ path: this.#above, on: 'value' }, UNREADABLE)
    else this.#base.findings.add(read.error)
    return undefined
  }

  #report(severity: 'error' | 'warning', path: DocPath, text: string, hint?: string): void {
    this.document.findings[severity](
      { path: [...this.#above, ...path], on: 'key' },
      { code: 'hub-override', text, hint },
    )
  }
}

const UNREADABLE = {
  code: 'hub-override',
  text: 'cannot read the overrides file',
  hint: 'check that the file exists and is readable (relative paths start at the folder of plenum.yaml)',
} as const
