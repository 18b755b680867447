import { expect, it } from 'vitest'
import { parseAirflowCfg } from './airflow-cfg.ts'

it.each([
  ['lines that end in CR', '[core]\ra = 1\r  more\rb = 2\r'],
  ['indented options', '[core]\n  a = 1\n    more\n  b = 2\n'],
  ['an indented section', '  [core]\n  a = 1\n    more\n  b = 2\n'],
])('airflow.cfg with %s is read as Python reads it', (_, text) => {
  const cfg = parseAirflowCfg(text, 'airflow.cfg')
  expect([cfg.get('core', 'a'), cfg.get('core', 'b')]).toEqual(['1\nmore', '2'])
})
