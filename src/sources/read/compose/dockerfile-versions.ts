/**
 * Detects the Airflow version of a Dockerfile from the tag of its base image and from pinned packages. Looks for pins
 * in `RUN` instructions and in the requirements files that the Dockerfile copies. Reading those files is the only I/O.
 *
 * Invariant: a variable that is unknown until build time expands to an empty string. If that leaves a version
 * incomplete, the version is ignored.
 */
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { imageVersion, pinnedVersions, requiredVersions } from '../detected-version.ts'
import type { DetectedVersion } from '../found.ts'
import { decodeLossy, type TextFile, type TextFiles } from '../text-files.ts'
import { instructionsOf } from './dockerfile-lines.ts'
import { dockerWord, dockerWords } from './dockerfile-words.ts'
import { interpolate, type Lookup } from './interpolation.ts'

export interface BuildOptions {
  /** The absolute path of the build context. */
  readonly context: string
  /** The build arguments. They override the defaults in the Dockerfile. */
  readonly args: ReadonlyMap<string, string>
  readonly files: TextFiles
}

export function dockerfileVersions(file: TextFile, { context, args, files }: BuildOptions): DetectedVersion[] {
  const { escape, instructions } = instructionsOf(decodeLossy(file))
  const variables = new Map<string, string>()
  const budget = new ExpansionBudget()
  return instructions.flatMap(({ keyword, rest, line }): DetectedVersion[] => {
    const where = `${file.shown}:${line}`
    const words = dockerWords(rest, escape)
    const filled = (): string[] => words.map((word) => filledIn(word, (name) => variables.get(name), budget))
    switch (keyword) {
      case 'ARG':
      case 'ENV':
        for (const word of words) {
          const [name = ''] = word.split('=', 1)
          const value = dockerWord(word.slice(name.length + 1), escape, variables, budget)
          const given = keyword === 'ARG' ? args.get(name) : undefined
          if (given !== undefined) variables.set(name, given)
          else if (word.includes('=') && value.kind === 'text') variables.set(name, value.text)
        }
        return []
      case 'FROM': {
        const version = imageVersion(filled().find((word) => !word.startsWith('--')) ?? '')
        return version === undefined ? [] : [{ of: 'airflow', versions: [version], where }]
      }
      case 'RUN':
        return pinnedVersions(filled().join(' '), where)
      case 'COPY':
      case 'ADD':
        return filled()
          .slice(0, -1)
          .flatMap((word) => (word.endsWith('.txt') ? (files.read(word, context) ?? []) : []))
          .flatMap(requiredVersions)
      default:
        return []
    }
  })
}

function filledIn(word: string, lookup: Lookup, budget: ExpansionBudget): string {
  const filled = interpolate(word, lookup, budget)
  return filled.kind === 'text' ? filled.text : word
}
