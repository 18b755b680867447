/**
 * Computes the environment of a service's container as docker compose does: first the env files in order, then the
 * service's `environment` section.
 *
 * Invariant: each variable appears once, with its final value and the locations of any overridden definitions.
 */
import type { Finding } from '../found.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import { NO_TRACE, type TraceOf } from '../variable-trace.ts'
import { parseEnvFile } from './env-file.ts'
import type { Lookup } from './interpolation.ts'
import { parseRawEnvFile } from './raw-env-file.ts'
import { lineFinding, QUOTE_DOLLAR_HINT, type Scope } from './scope.ts'
import type { EnvFileUse, Service } from './service.ts'
import { mergeLayers, type Layer, NO_LAYER, type Setting, settingsOf, whereIs } from './setting.ts'
import { isPlenumEnvFile } from '../file-kind.ts'

export function containerEnvironment(service: Service, scope: Scope): readonly Setting[] {
  const own = new Map(settingsOf(service.environment).map((setting) => [setting.name, setting]))
  const ownValue: Lookup = (name) => {
    const written = own.get(name)?.written
    return written === undefined || written.kind === 'refused' ? undefined : written.value?.reveal()
  }
  const lookup: Lookup = (name) => scope.lookup(name) ?? ownValue(name)
  const severity = isActive(service, scope) ? 'error' : 'warning'
  const fromFiles = service.envFiles.uses.reduce((below, use) => {
    const traceOf: TraceOf = (name) => {
      if (scope.lookup(name) !== undefined) return scope.traceOf(name)
      const setting = ownValue(name) === undefined ? below.settings.get(name) : own.get(name)
      return setting !== 'gone' && setting?.written.kind === 'text' ? (setting.written.trace ?? NO_TRACE) : NO_TRACE
    }
    return mergeLayers(below, envFileLayer(use, severity, { ...scope, lookup, traceOf }, below))
  }, NO_LAYER)
  // `!reset` removes the variables that earlier compose files set. It does not remove variables that an env file sets.
  return settingsOf(mergeLayers(fromFiles, { ...NO_LAYER, settings: own }))
}

/**
 * Checks whether a service is active, meaning that compose would start it with the current profiles. Plenum reads
 * inactive services too, but a missing env file is an error only for an active service.
 */
function isActive({ profiles }: Service, { projectLookup }: Scope): boolean {
  const active = (projectLookup('COMPOSE_PROFILES') ?? '').split(',').map((name) => name.trim())
  return profiles.length === 0 || ['*', ...profiles].some((name) => active.includes(name))
}

function envFileLayer(use: EnvFileUse, severity: Finding['severity'], scope: Scope, below: Layer): Layer {
  if (isPlenumEnvFile(use.path)) return NO_LAYER
  const file = scope.files.read(use.path, use.folder)
  if (file !== undefined) return layerOf(file, use.isRaw, scope, below)
  if (use.isRequired) {
    const where = whereIs(use.spot)
    // The message omits the path, because the path may contain an interpolated secret.
    const text = 'cannot read this env_file, so its variables are not imported'
    const hint = 'create the env file and import again, or set `required: false` for this env_file'
    scope.findings.push({ severity, code: 'import-compose-file', where, id: undefined, text, hint })
  }
  return NO_LAYER
}

function layerOf(file: TextFile, isRaw: boolean, scope: Scope, below: Layer): Layer {
  const { lookup, traceOf, budget } = scope
  const text = decodeText(file)
  const before: Lookup = (name) => {
    const setting = below.settings.get(name)
    return setting === undefined || setting === 'gone' || setting.written.kind !== 'text'
      ? undefined
      : setting.written.value.reveal()
  }
  const content = isRaw ? parseRawEnvFile(text, lookup, traceOf) : parseEnvFile(text, lookup, before, traceOf, budget)
  scope.findings.push(
    ...content.problems.map(({ line, name, text: why }) => lineFinding('error', file, line, name, why)),
  )
  const settings = [...content.values].map(([name, { value, line, lastLine, hasUnset, trace }]): [string, Setting] => {
    const unset = hasUnset ? QUOTE_DOLLAR_HINT : undefined
    const written = { kind: 'text', value, used: [], unset, note: undefined, trace } as const
    const spot = { file, line, column: 1, lastLine }
    return [name, { name, written, spot, whereOf: scope.whereOf, hides: [] }]
  })
  return { ...NO_LAYER, settings: new Map(settings) }
}
