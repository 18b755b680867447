import { expect, it } from 'vitest'
import { excerptOf, vocabularyOf } from './excerpt.ts'

const VOCABULARY = vocabularyOf(['AIRFLOW_VAR_TIDE_KEY PIT_TOKEN ORE_TOKEN', 'variables.json'])
const linesOf = (chunks: Iterable<string>): string[] => excerptOf('a.py', chunks, VOCABULARY).text.split('\n')

it.each([
  ['Variable.get("Tide_Key")', '"Tide_Key"'],
  ['{{ var.value.tide_key }}', '"tide_key"'],
  ['os.environ["PIT_TOKEN"]', 'PIT_TOKEN'],
  ['\0$PIT_TOKEN\0', 'PIT_TOKEN'],
  ['name = f"AIRFLOW_VAR_{key}"', '"AIRFLOW_VAR_"'],
  ['open(HOME + /variables.json)', 'variables.json'],
])('keeps the name in %j, wherever a chunk ends', (code, line) => {
  const text = `${'z '.repeat(200)}${code} MY_ORE_TOKEN ORE_TOKENS${' z'.repeat(200)}`
  const whole = linesOf([text])
  expect(whole).toContain(line)
  expect(whole.join()).not.toMatch(/ORE|z/)
  for (let at = 0; at < text.length; at += 1) expect(linesOf([text.slice(0, at), text.slice(at)])).toEqual(whole)
})

it('does not grow with the file', () => {
  const chunks = Array.from({ length: 1000 }, (_, n) => `PIT_TOKEN word${n} ${'a'.repeat(1000)} `)
  expect(linesOf(chunks)).toEqual(['PIT_TOKEN'])
})
