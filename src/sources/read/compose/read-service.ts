/**
 * Parses one service of a compose file into a `Service`, expanding `${NAME}` references.
 *
 * Invariant: an invalid key or item is reported as a finding, and the rest of the service is still read.
 */
import { resolve } from 'node:path'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { YamlItem, YamlMap, YamlNode } from '../located-tree.ts'
import type { TextFile } from '../text-files.ts'
import { interpolate, type Lookup } from './interpolation.ts'
import { type Scope, shapeFinding, shapeRefused, textIn, tooLargeFinding, writtenOf } from './scope.ts'
import {
  type Build,
  type Command,
  distinctUses,
  type EnvFileLayer,
  type EnvFileUse,
  type Extends,
  type Mount,
  NO_SERVICE,
  type PublishedPort,
  type Service,
  untagged,
} from './service.ts'
import { type Layer, NO_LAYER, type Setting, type ComposeLocation, whereIs, type Written } from './setting.ts'

/** The compose file that is being read, and the variables and base folder that apply to it. */
export interface ServiceContext {
  readonly scope: Scope
  readonly file: TextFile
}

export function spotOf({ file }: ServiceContext, { span }: YamlItem): ComposeLocation {
  return { file, ...span }
}

/** Parses a service definition. Returns undefined if it is empty (only `service:`) or is not a mapping. */
export function readService(reader: ServiceContext, name: string, item: YamlItem): Service | undefined {
  const { node } = item
  if (isReset(node)) return { ...NO_SERVICE, isFresh: true }
  if (node.kind === 'scalar' && node.text === '') return undefined
  if (node.kind !== 'map') {
    reader.scope.findings.push(shapeFinding(spotOf(reader, item), undefined, `service ${name} must be a mapping`))
    return undefined
  }
  const entry = (key: string): YamlItem | undefined => node.entries.get(key)
  const service: Service = {
    isFresh: false,
    image: readImage(reader, entry('image')),
    build: readBuild(reader, entry('build')),
    environment: readLayer(reader, entry('environment'), 'environment'),
    args: readArgs(reader, entry('build')),
    hooks: HOOKS.flatMap((key) => readHooks(reader, entry(key))),
    envFiles: readEnvFiles(reader, entry('env_file')),
    commands: new Map(['command', 'entrypoint'].flatMap((key) => commandOf(reader, key, entry(key)))),
    base: readExtends(reader, entry('extends')),
    profiles: readProfiles(reader, entry('profiles')),
    mounts: itemsOf(entry('volumes')).flatMap((one) => readMount(reader, one)),
    ports: itemsOf(entry('ports')).flatMap((one) => readPort(reader, one)),
    networks: namesIn(entry('networks')),
    networkMode: namesIn(entry('network_mode'))[0],
  }
  // Tags nested inside an `!override` service are ignored.
  return isOverride(node) ? { ...untagged(service), isFresh: true } : service
}

const HOOKS = ['pre_start', 'post_start', 'pre_stop']

/** Returns a mapping's keys, a list's items or a single value, without interpolating them. */
function namesIn(item: YamlItem | undefined): string[] {
  if (item === undefined || isReset(item.node) || isNothing(item.node)) return []
  const { node } = item
  if (node.kind === 'map') return [...node.entries.keys()]
  return node.kind === 'list' ? node.items.flatMap(namesIn) : [node.text]
}

function isReset({ tag }: YamlNode): boolean {
  return tag === '!reset'
}

function isOverride({ tag }: YamlNode): boolean {
  return tag === '!override'
}

function isNothing(node: YamlNode): boolean {
  return node.kind === 'scalar' && node.isPlain && /^(?:|~|null|Null|NULL)$/.test(node.text)
}

/** Parses `environment` or `args`, which may be a mapping or a list of `NAME=value` items. */
function readLayer(reader: ServiceContext, item: YamlItem | undefined, what: string): Layer {
  if (item === undefined) return NO_LAYER
  const { node } = item
  if (isReset(node)) return { ...NO_LAYER, isFresh: true }
  if (isNothing(node)) return NO_LAYER
  if (node.kind === 'map') return { isFresh: isOverride(node), settings: mapSettings(reader, node), isListed: false }
  if (node.kind === 'list') {
    const settings = node.items.flatMap((one) => listSetting(reader, one, what))
    const byName = new Map(settings.map((setting) => [setting.name, setting]))
    return { isFresh: isOverride(node), settings: byName, isListed: true }
  }
  reader.scope.findings.push(shapeFinding(spotOf(reader, item), undefined, `${what} must be a mapping or a list`))
  return NO_LAYER
}

function mapSettings(reader: ServiceContext, { entries }: YamlMap): Map<string, Setting | 'gone'> {
  return new Map(
    [...entries].map(([name, item]): readonly [string, Setting | 'gone'] => {
      if (isReset(item.node)) return [name, 'gone']
      const { projectLookup } = reader.scope
      return [name, setting(reader, item, name, writtenOf(reader.scope, item.node, 'the value'), projectLookup)]
    }),
  )
}

function listSetting(reader: ServiceContext, item: YamlItem, what: string): Setting[] {
  const { node } = item
  const spot = spotOf(reader, item)
  if (isReset(node)) return []
  if (node.kind !== 'scalar' || isNothing(node)) {
    reader.scope.findings.push(shapeFinding(spot, undefined, `each item of ${what} must have the form NAME=value`))
    return []
  }
  const written = writtenOf(reader.scope, node, 'the item')
  // The finding has no id, because the item's name could not be parsed. The item's text may contain a secret, so it
  // cannot serve as the id.
  const refuse = ({ code, text, hint }: Extract<Written, { kind: 'refused' }>): [] => {
    reader.scope.findings.push({ severity: 'error', code, where: whereIs(spot), id: undefined, text, hint })
    return []
  }
  if (written.kind !== 'text') {
    const [name = ''] = node.text.split('=', 1)
    if (written.kind === 'refused' && (name === node.text || name.includes('$'))) return refuse(written)
    return [setting(reader, item, name, written)]
  }
  // Split after interpolation, because the name may contain variables too.
  const whole = written.value.reveal()
  const equals = whole.indexOf('=')
  const name = equals === -1 ? whole : whole.slice(0, equals)
  if (!node.text.includes('=') && (written.used.length > 0 || written.unset !== undefined))
    return refuse(shapeRefused('expected NAME=value, but this list item contains a $ reference and no equals sign'))
  if (/\s$/.test(name)) return refuse(shapeRefused('unexpected space between the name and the equals sign'))
  const lookup = what === 'args' ? reader.scope.projectLookup : reader.scope.lookup
  const value = equals === -1 ? BARE : { ...written, value: sensitive(whole.slice(equals + 1)) }
  return [setting(reader, item, name, value, lookup)]
}

const BARE: Written = { kind: 'bare', value: undefined }

function setting(
  reader: ServiceContext,
  item: YamlItem,
  name: string,
  written: Written,
  lookup: Lookup = reader.scope.lookup,
): Setting {
  const { scope } = reader
  if (written.kind === 'refused' && written.code === 'import-too-large')
    scope.findings.push(tooLargeFinding(whereIs(spotOf(reader, item))))
  const found = written.kind === 'bare' ? lookup(name) : undefined
  return {
    name,
    written: found === undefined ? written : { kind: 'bare', value: sensitive(found) },
    spot: spotOf(reader, item),
    whereOf: scope.whereOf,
    hides: [],
  }
}

/**
 * Reads the image name, which Plenum uses only to detect what the service runs. An invalid name is left for Docker to
 * report.
 */
function readImage(reader: ServiceContext, item: YamlItem | undefined): Service['image'] {
  const text = filledIn(reader, item)
  return item === undefined || text === undefined ? undefined : { text, spot: spotOf(reader, item) }
}

function readBuild(reader: ServiceContext, item: YamlItem | undefined): Build | undefined {
  if (item === undefined || isReset(item.node) || isNothing(item.node)) return undefined
  const { node } = item
  const at = (key: string): string | undefined =>
    node.kind === 'map' ? filledIn(reader, node.entries.get(key)) : undefined
  const context = (node.kind === 'scalar' ? filledIn(reader, item) : at('context')) ?? '.'
  return { context: resolve(reader.scope.folder, context), dockerfile: at('dockerfile') ?? 'Dockerfile' }
}

function filledIn({ scope, file }: ServiceContext, item: YamlItem | undefined): string | undefined {
  if (item?.node.kind !== 'scalar') return undefined
  const filled = interpolate(item.node.text, scope.lookup, scope.budget)
  if (filled.kind === 'too-large') scope.findings.push(tooLargeFinding(whereIs({ file, ...item.span })))
  return filled.kind === 'text' ? filled.text : item.node.text
}

function itemsOf(item: YamlItem | undefined): readonly YamlItem[] {
  return item?.node.kind === 'list' && !isReset(item.node) ? item.node.items : []
}

/**
 * Returns an item of `volumes` or `ports` in short syntax. For the long syntax, joins the values of `keys` with colons.
 */
function shortForm(reader: ServiceContext, item: YamlItem, keys: readonly string[]): string {
  const { node } = item
  if (node.kind !== 'map') return filledIn(reader, item) ?? ''
  return keys.map((key) => filledIn(reader, node.entries.get(key)) ?? '').join(':')
}

/** Parses a bind mount. Named volumes are skipped. */
function readMount(reader: ServiceContext, item: YamlItem): Mount[] {
  const [, source, target] = /^([.~/][^:]*):([^:]+)/.exec(shortForm(reader, item, ['source', 'target'])) ?? []
  if (source === undefined || target === undefined) return []
  const { folder, lookup } = reader.scope
  const path = source.replace(/^~(?=\/|$)/, () => lookup('HOME') ?? '/')
  return [{ source: resolve(folder, path), target: target.replace(/(?<=.)\/$/, '') }]
}

/** Parses a published port. Port ranges and host ports that Docker assigns are skipped. */
function readPort(reader: ServiceContext, item: YamlItem): PublishedPort[] {
  const form = shortForm(reader, item, ['host_ip', 'published', 'target'])
  const [, address = '', published, target] = /^(?:(.*):)?(\d+):(\d+)(?:\/tcp)?$/.exec(form) ?? []
  return published === undefined ? [] : [{ address, published: Number(published), target: Number(target) }]
}

function readArgs(reader: ServiceContext, build: YamlItem | undefined): Layer {
  if (build === undefined) return NO_LAYER
  if (isReset(build.node)) return { ...NO_LAYER, isFresh: true }
  if (build.node.kind !== 'map') return NO_LAYER
  const args = readLayer(reader, build.node.entries.get('args'), 'args')
  return isOverride(build.node) ? { ...args, isFresh: true } : args
}

function readHooks(reader: ServiceContext, item: YamlItem | undefined): Layer[] {
  if (item?.node.kind !== 'list') return []
  return item.node.items.flatMap(({ node }) =>
    node.kind === 'map' ? [readLayer(reader, node.entries.get('environment'), 'environment')] : [],
  )
}

function readEnvFiles(reader: ServiceContext, item: YamlItem | undefined): EnvFileLayer {
  if (item === undefined || isNothing(item.node)) return { isFresh: item !== undefined && isReset(item.node), uses: [] }
  const { node } = item
  if (isReset(node)) return { isFresh: true, uses: [] }
  const uses = node.kind === 'list' ? node.items : [item]
  return { isFresh: isOverride(node), uses: distinctUses(uses.flatMap((one) => envFileUse(reader, one))) }
}

function envFileUse(reader: ServiceContext, item: YamlItem): EnvFileUse[] {
  const { scope } = reader
  const { node } = item
  const spot = spotOf(reader, item)
  const at = (key: string): string | undefined => {
    const found = node.kind === 'map' ? node.entries.get(key) : undefined
    return found === undefined ? undefined : textIn(scope, found.node, spot, key)
  }
  const path = node.kind === 'map' ? at('path') : textIn(scope, node, spot, 'env_file')
  if (path === undefined || path === '') {
    scope.findings.push(shapeFinding(spot, undefined, 'env_file does not specify a path'))
    return []
  }
  const isRequired = at('required') !== 'false'
  return [{ path, folder: scope.folder, isRequired, isRaw: at('format') === 'raw', spot }]
}

function commandOf(reader: ServiceContext, key: string, item: YamlItem | undefined): [string, Command][] {
  return item === undefined ? [] : [[key, { node: item.node, spot: spotOf(reader, item) }]]
}

function readProfiles({ scope, file }: ServiceContext, item: YamlItem | undefined): readonly string[] {
  if (item?.node.kind !== 'list') return []
  return item.node.items.flatMap((one) => textIn(scope, one.node, { file, ...one.span }, 'a profile') ?? [])
}

function readExtends(reader: ServiceContext, item: YamlItem | undefined): Extends | undefined {
  if (item === undefined || isNothing(item.node)) return undefined
  const { node } = item
  const spot = spotOf(reader, item)
  const at = (key: string): string | undefined => {
    const found = node.kind === 'map' ? node.entries.get(key) : undefined
    return found === undefined ? undefined : textIn(reader.scope, found.node, spot, key)
  }
  const service = node.kind === 'map' ? at('service') : textIn(reader.scope, node, spot, 'extends')
  if (service !== undefined) return { service, file: at('file'), spot }
  reader.scope.findings.push(shapeFinding(spot, undefined, 'extends does not specify a service'))
  return undefined
}
