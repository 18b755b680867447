/**
 * Reads the variables that a devcontainer.json sets in `containerEnv`, `remoteEnv` and `build.args`. The file is JSON
 * with comments and trailing commas.
 *
 * `${localEnv:NAME}` and `${localEnv:NAME:default}` are resolved from the process environment. Only the editor can
 * resolve any other `${…}`, so a value that contains one is reported as a finding.
 */
import type { EnvSource } from '../../../hub/index.ts'
import type { Finding } from '../found.ts'
import { readLocatedJson } from '../located-json.ts'
import type { YamlItem, YamlNode } from '../located-tree.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import { mergeTraces, type Trace } from '../variable-trace.ts'
import { withoutComments } from './json-comments.ts'
import { plainText, type Setting, type SettingGroups, type ComposeLocation, whereIs } from './setting.ts'

export function devcontainerSettings(file: TextFile, env: EnvSource): SettingGroups {
  const findings: Finding[] = []
  const text = decodeText(file)
  const root = readLocatedJson({ shown: file.shown, text: withoutComments(text), findings })
  const groups = [
    { name: 'containerEnv', node: entry(root, 'containerEnv') },
    { name: 'remoteEnv', node: entry(root, 'remoteEnv') },
    { name: 'build.args', node: entry(entry(root, 'build'), 'args') },
  ].map(({ name, node }) => ({ name, settings: settingsIn(node, file, env, findings) }))
  return { groups, findings }
}

function entry(node: YamlNode | undefined, key: string): YamlNode | undefined {
  return node?.kind === 'map' ? node.entries.get(key)?.node : undefined
}

function settingsIn(node: YamlNode | undefined, file: TextFile, env: EnvSource, findings: Finding[]): Setting[] {
  if (node?.kind !== 'map') return []
  return [...node.entries].flatMap(([name, item]) => settingOf(name, item, file, env, findings))
}

function settingOf(
  name: string,
  { node, span }: YamlItem,
  file: TextFile,
  env: EnvSource,
  findings: Finding[],
): Setting[] {
  const spot: ComposeLocation = { file, ...span }
  // `null` removes the variable.
  if (node.kind === 'scalar' && node.isPlain && node.text === 'null') return []
  const value =
    node.kind === 'scalar'
      ? expanded(node.text, env)
      : ({ kind: 'refused', text: 'the value is not a string' } as const)
  if (value.kind === 'text') {
    const written = { ...plainText(value.text), used: value.used, trace: value.trace }
    return [{ name, written, spot, whereOf: () => undefined, hides: [] }]
  }
  findings.push({
    severity: 'warning',
    code: 'import-devcontainer-variable',
    where: whereIs(spot),
    id: name,
    text: `${value.text}; the value is not imported`,
    hint: 'set the variable in the environment and import again, or add the value to Vault manually',
  })
  return []
}

type Expanded =
  | { readonly kind: 'text'; readonly text: string; readonly used: readonly string[]; readonly trace: Trace }
  | { readonly kind: 'refused'; readonly text: string }

function expanded(written: string, env: EnvSource): Expanded {
  const used: string[] = []
  const traces: Trace[] = []
  let isMissing = false
  let isForeign = false
  const text = written.replaceAll(
    /\$\{(?<kind>\w+)(?::(?<name>[^:}]*)(?::(?<fallback>[^}]*))?)?\}/g,
    (whole, kind: string, name?: string, fallback?: string) => {
      if (!/^(?:local)?env$/i.test(kind) || name === undefined) {
        isForeign = true
        return whole
      }
      const value = env.get(name)
      if (value === undefined && fallback === undefined) isMissing = true
      if (value !== undefined) used.push(name)
      // Record `name` only if it is in upper case or a variable with that name is set. Otherwise, `name` may really be
      // part of the secret.
      const isName = value !== undefined || /^[A-Z_][A-Z\d_]*$/.test(name)
      traces.push({ fromShell: isName ? [name] : [], hasEmpty: (value ?? fallback) === '' })
      return value ?? fallback ?? ''
    },
  )
  // The message omits the text between the braces, because it may be part of the secret.
  if (isForeign)
    return {
      kind: 'refused',
      text: 'the value contains a ${…} that only the editor running the dev container can resolve',
    }
  if (isMissing) return { kind: 'refused', text: 'the value refers to an environment variable that is not set' }
  return { kind: 'text', text, used, trace: mergeTraces(traces) }
}
