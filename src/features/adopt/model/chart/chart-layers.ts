/** Reads and writes the texts of a release's values, whether they are files or are written inline. Pure. */
import { diffArrays } from 'diff'
import { isSameJson } from '../../../../base/sensitive/index.ts'
import { NotEditable } from '../../../../hub/index.ts'
import { type Mapping, withValue } from '../../../../hub/value.ts'
import { generatedBeside, type ValuesSource } from '../../../../sources/read/helm/releases/declaration.ts'
import { inlineText, withInlineText } from '../../../../sources/read/helm/releases/inline-values.ts'
import type { Deployment } from '../deployment.ts'
import type { Draft } from '../draft.ts'
import { readValues } from './helm-yaml.ts'

type Files = Pick<Deployment, 'files' | 'chart'>

function layersOf({ files, chart }: Files): readonly ValuesSource[] {
  return chart?.layers.filter(({ file }) => files.includes(file)) ?? files.map((file) => ({ file }))
}

/** Returns the file for Plenum's generated values. Undefined if the last values are inline, and so get those keys too. */
export function generatedFileOf(deployment: Files): string | undefined {
  const last = layersOf(deployment).at(-1)
  return last === undefined || last.at !== undefined ? undefined : generatedBeside(last.file)
}

/** Returns the texts in Helm's order. @throws {NotEditable} */
export function layerTexts(draft: Draft, deployment: Files): { file: string; text: string }[] {
  return layersOf(deployment).map(({ file, at }) => {
    const text = at === undefined ? draft.read(file) : inlineText(draft.read(file), at)
    if (text === undefined) throw notEditable(file)
    return { file, text }
  })
}

/** Replaces the last of `layerTexts`. @throws {NotEditable} */
export function writeLastLayer(draft: Draft, deployment: Files, text: string): void {
  const { file = '', at, isTemplate } = layersOf(deployment).at(-1) ?? {}
  if (at === undefined) return draft.write(file, text)
  const old = inlineText(draft.read(file), at) ?? ''
  if (text === old) return
  if (isTemplate === true && text.split('{{').length > old.split('{{').length)
    throw new NotEditable(
      `the new values contain Helm templates, which ${file} would render too early. Move its values to a values file`,
    )
  const indented = withInlineText(draft.read(file), at, text)
  const edited = indented && withOldSpacing(draft.read(file), indented)
  if (edited === undefined || !isSameJson(readValues(file, inlineText(edited, at) ?? ''), readValues(file, text)))
    throw notEditable(file)
  draft.write(file, edited)
}

/** Blank lines and comments may be indented less than the values, which re-indenting does not preserve. */
function withOldSpacing(before: string, after: string): string {
  const bare = (line: string): string => line.replace(/^ +(?=#|\r?$)/, '')
  const comparator = (one: string, other: string): boolean => bare(one) === bare(other)
  // For equal lines, the diff has the text of its second argument.
  return diffArrays(after.split('\n'), before.split('\n'), { comparator })
    .flatMap(({ added, value }) => (added ? [] : value))
    .join('\n')
}

function notEditable(file: string): NotEditable {
  return new NotEditable(`cannot edit the values in ${file}. Write that part of the file in block style`)
}

/** Returns the values that parameters such as `--set` put on top of all layers. */
export function parameterValues({ chart }: Files): Mapping {
  const typed = new Map([
    ['true', true],
    ['false', false],
  ])
  return (chart?.parameters ?? []).reduce<Mapping>(
    (all, { path, value }) => (value === undefined ? all : withValue(all, path.split('.'), typed.get(value) ?? value)),
    {},
  )
}
