/**
 * `plenum import helm`: reads values files of Airflow's official chart and of the User-Community one, merged as Helm
 * merges them. It finds the environment variables that containers get (`env`, `secret`, `extraEnv`, `extraEnvFrom`,
 * `extraSecrets`, `extraConfigMaps` and the `env` of components), and the connections and variables that the second
 * chart writes into Airflow's database.
 *
 * Invariants: no template is executed. Each name gives one object; where components differ it has the value that tasks
 * get, and a finding says so. A value that is in a Kubernetes secret is a finding, unless the same values create that
 * secret.
 */
import { environmentObject } from '../environment-object.ts'
import type { Finding, FoundEntry, Reading, DetectedVersion } from '../found.ts'
import { notAValueFinding, stringsIn } from '../not-a-value.ts'
import type { TextFile } from '../text-files.ts'
import { placedAt, readYamlFile, type YamlFile } from '../yaml-file.ts'
import { chartVersions } from './chart-versions.ts'
import { decide, type Decision } from './decide.ts'
import { hasArgoPath, shortArgoPlaceholder } from './deferred.ts'
import { givenValues } from './container-variables.ts'
import { isNothing, mergeValues, type MergedMap, NO_VALUES, placedMap } from './merge.ts'
import { listedObjects } from './listed-objects.ts'
import { ownSettings } from './own-settings.ts'

export function readHelm(files: readonly TextFile[]): Reading {
  const findings: Finding[] = []
  const merged = files
    .map((file) => readYamlFile(file, findings))
    .map((file) => valuesOf(file, findings))
    .reduce((earlier, later) => mergeValues(earlier, later, findings), NO_VALUES)
  const found: FoundEntry[] = []
  const versions: DetectedVersion[] = []
  let settings = 0
  for (const { root, prefix } of rootsOf(merged)) {
    versions.push(...chartVersions(root))
    const own = ownSettings(root, prefix)
    settings += own.settings
    findings.push(...own.findings)
    if (prefix !== '') found.push(...listedObjects(root, findings))
    for (const decision of decide(givenValues(root, prefix, findings), findings)) {
      const object = objectOf(decision)
      if (object.kind === 'found') found.push(object.found)
      else if (object.kind === 'setting') settings += 1
      if (object.kind !== 'found' && object.finding !== undefined) findings.push(object.finding)
    }
  }
  return {
    source: 'helm',
    label: files.map(({ shown }) => shown).join(', '),
    facts: settings === 0 ? [] : [`${settings} settings of Airflow itself, left out`],
    versions,
    found: hasArgoPath(files) ? withoutShortPlaceholders(found, findings) : found,
    findings,
  }
}

function withoutShortPlaceholders(found: readonly FoundEntry[], findings: Finding[]): readonly FoundEntry[] {
  return found.filter(({ id, environmentName = id, data, origin }) => {
    const standIn = shortArgoPlaceholder(stringsIn(data.reveal()).join('\n'))
    if (standIn !== undefined) findings.push(notAValueFinding(standIn, environmentName, origin.where))
    return standIn === undefined
  })
}

function valuesOf(file: YamlFile, findings: Finding[]): MergedMap {
  const [document, second] = file.documents
  const shape = (severity: Finding['severity'], text: string, hint: string): void => {
    findings.push({ severity, code: 'import-helm-shape', where: `${file.shown}:1:1`, id: undefined, text, hint })
  }
  if (second !== undefined)
    shape('warning', 'it has several YAML documents; only the first is read', 'put all into one')
  if (document === undefined || isNothing(document)) return NO_VALUES
  if (document.kind === 'map') return placedMap(file, document)
  shape('error', 'it is no mapping, as values are', 'is it a values file?')
  return NO_VALUES
}

interface Root {
  readonly root: MergedMap
  readonly prefix: string
}

/** A chart that includes Airflow's chart has the values for it below `airflow`. */
function rootsOf(root: MergedMap): Root[] {
  const part = root.entries.get('airflow')?.node
  return part?.kind === 'map'
    ? [
        { root, prefix: '' },
        { root: part, prefix: 'airflow.' },
      ]
    : [{ root, prefix: '' }]
}

function objectOf({ given, value, notes }: Decision): ReturnType<typeof environmentObject> {
  const { name, placed } = given
  const place = { kind: 'file', file: placed.file.path } as const
  return environmentObject(name, value, { source: 'helm', where: placedAt(placed), place }, notes)
}
