/**
 * Compares results with those of compose-go, the library that docker compose uses. `null` means that compose-go rejects
 * the input. The vectors omit inputs for which a bug in compose-go creates a variable without a name: a bare name at
 * the very end, or text after a closing quote.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { parseEnvFile } from './env-file.ts'
import { interpolate } from './interpolation.ts'

interface Vectors<Result> {
  readonly environment: Readonly<Record<string, string>>
  readonly cases: readonly (readonly [string, Result | null])[]
}

const { interpolation, envFiles } = JSON.parse(
  readFileSync(resolve(import.meta.dirname, '../../../../test/vectors/compose.json'), 'utf8'),
) as { readonly interpolation: Vectors<string>; readonly envFiles: Vectors<Readonly<Record<string, string>>> }

describe('interpolation, as compose-go does it', () => {
  it.each(interpolation.cases)('%j', (template, expected) => {
    const result = interpolate(template, (name) => interpolation.environment[name], new ExpansionBudget())
    expect(result.kind === 'text' ? result.text : null).toBe(expected)
  })
})

describe('env files, as compose-go reads them', () => {
  it.each(envFiles.cases)('%j', (text, expected) => {
    const { values, problems } = parseEnvFile(text.replace(/^\uFEFF/, ''), (name) => envFiles.environment[name])
    if (expected === null) expect(problems).not.toEqual([])
    else {
      expect(problems).toEqual([])
      expect(Object.fromEntries([...values].map(([name, { value }]) => [name, value.reveal()]))).toEqual(expected)
    }
  })
})
