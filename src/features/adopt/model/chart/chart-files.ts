/** Reads and edits a release's values files as one tree, merged the way Helm merges them. Pure. */
import { PACKAGE_SECRET } from '../../../../airflow/pod-layout.ts'
import { isSameJson, type Json } from '../../../../base/sensitive/index.ts'
import type { ValueChange } from '../../../../core/kubernetes/chart-values.ts'
import { compactValues, expandValues, withHeading } from '../../../../core/kubernetes/values-layout.ts'
import { isMapping, type Mapping, valueAt, withValue } from '../../../../hub/value.ts'
import { generatedFileOf, layerTexts, parameterValues, writeLastLayer } from './chart-layers.ts'
import type { Deployment } from '../deployment.ts'
import type { Draft } from '../draft.ts'
import { readValues, rewriteValues } from './helm-yaml.ts'

type Files = Pick<Deployment, 'files' | 'chart'>

/**
 * Returns the merged values of the Airflow chart, even if it is a subchart. They include Plenum's generated values,
 * except for the Secret with its package.
 * @throws {NotEditable}
 */
export function chartValues(draft: Draft, { files, chart }: Files): Json {
  const generated = [generatedFileOf({ files, chart }) ?? []].flat().map((file) => ({ file, text: draft.read(file) }))
  const all = [...layerTexts(draft, { files, chart }), ...generated].map(({ file, text }) => readValues(file, text))
  const values = valueAt(mergedValues([...all, parameterValues({ files, chart })]), chart?.root ?? []) ?? {}
  return Object.keys(valueAt(values, ['extraSecrets']) ?? {})
    .filter((name) => name.startsWith(PACKAGE_SECRET))
    .reduce((rest, name) => withValue(rest, ['extraSecrets', name], undefined), values)
}

/** Applies the changes to the last values file only, since it takes precedence. @throws {NotEditable} */
export function changeValues(draft: Draft, { files, chart }: Files, changes: readonly ValueChange[]): void {
  const layers = layerTexts(draft, { files, chart })
  const { file = '', text = '' } = layers.at(-1) ?? {}
  const all = layers.map((one) => readValues(one.file, one.text))
  const below = mergedValues(all.slice(0, -1))
  const wanted = changes.reduce<Mapping>((own, change) => {
    const keys = [...(chart?.root ?? []), ...change.keys]
    // In Helm, null removes a value that an earlier file sets.
    const value = change.value === undefined && valueAt(below, keys) !== undefined ? null : change.value
    return isSameJson(valueAt(own, keys), value) ? own : withValue(own, keys, value)
  }, all.at(-1) ?? {})
  if (!isSameJson(wanted, all.at(-1)))
    writeLastLayer(draft, { files, chart }, editedValues(file, text, wanted, chart?.root ?? []))
}

/** Edits the text of a values file to match `wanted`, and lays out what Plenum generated. @throws {NotEditable} */
export function editedValues(file: string, text: string, wanted: Mapping, root: readonly string[]): string {
  const old = readValues(file, text)
  const added = Object.keys(valueAt(wanted, root) ?? {}).filter((key) => valueAt(old, [...root, key]) === undefined)
  const plain = rewriteValues(file, expandValues(text, root), wanted)
  const compact = withHeading(compactValues(plain, root), root, added)
  return isSameJson(readValues(file, compact), wanted) ? compact : plain
}

export function mergedValues(all: readonly Mapping[]): Mapping {
  return all.reduce(merged, {})
}

function merged(earlier: Mapping, later: Mapping): Mapping {
  const pairs = Object.entries({ ...earlier, ...later }).flatMap(([key, value]): [string, Json][] => {
    const old = earlier[key]
    return value === null ? [] : [[key, isMapping(value) ? merged(isMapping(old) ? old : {}, value) : value]]
  })
  return Object.fromEntries(pairs)
}
