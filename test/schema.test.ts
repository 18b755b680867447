/**
 * Checks that the JSON schemas shipped for editors match what the program validates. Regenerate them with `node
 * scripts/schema.mjs`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { hubJsonSchema, projectJsonSchema } from '../src/hub/index.ts'

it.each([
  ['plenum.schema.json', hubJsonSchema()],
  ['plenum-project.schema.json', projectJsonSchema()],
])('%s matches the schema in the code', (name, schema) => {
  const shipped: unknown = JSON.parse(readFileSync(join(import.meta.dirname, '..', name), 'utf8'))
  expect(shipped).toEqual(schema)
})
