import { describe, expect, it } from 'vitest'
import { ImportError } from './found.ts'
import { parseProjectMap } from './project-map.ts'

function parsed(name: string, text: string | Buffer): string[] {
  const file = { shown: name, path: `/hub/${name}`, bytes: Buffer.from(text) }
  return parseProjectMap(file).map(({ pattern, project }) => `${pattern} ${project}`)
}

function refusal(name: string, text: string | Buffer): string {
  try {
    return parsed(name, text).join()
  } catch (error) {
    if (error instanceof ImportError && error.code === 'import-project-map') return error.message
    throw error
  }
}

describe('parseProjectMap', () => {
  it('refuses a file that is not valid UTF-8', () => {
    expect(() => parsed('map.csv', Buffer.from('a,b\n\xff', 'latin1'))).toThrow('map.csv:2 is not valid UTF-8 text')
  })

  it('reads YAML', () => {
    const text = '# ours\ntrading_*: trading\n"variable:x": research  # theirs\n007: "1e3"\n'
    expect(parsed('map.yaml', text)).toEqual(['trading_* trading', 'variable:x research', '007 1e3'])
  })

  it.each([
    ['a title', 'Who owns what, by team\nAs of;2024-05-01;\n\nid;project\nmail;platform\nlake;data\n'],
    ['a two-row header', 'Airflow,Owner\nid,project\nmail,platform\nlake,data\n'],
    ['a two-line note', 'id,project,note\nmail,platform,"ask ""Eva""\nfirst, please"\nlake,data,\n'],
    ['unclosed quotes', 'mail,platform,"old\nlake,data,"new\n'],
  ])('reads a table with %s', (_, text) => {
    expect(parsed('map.csv', text)).toEqual(['mail platform', 'lake data'])
  })

  it('does not mistake a rule for a title', () => {
    expect(parsed('map.csv', 'mail,platform\nkey,project\n')).toEqual(['mail platform', 'key project'])
  })

  it('reads JSON', () => {
    expect(parsed('map.json', '{ "trading_*": "trading", "x": "y" }')).toEqual(['trading_* trading', 'x y'])
  })

  it('reads CSV, with or without a header line', () => {
    const text = '\uFEFFID,Project\r\ntrading_*,trading\r\n\r\n# theirs\r\n"variable:x" , research\r\n'
    expect(parsed('map.csv', text)).toEqual(['trading_* trading', 'variable:x research'])
    expect(parsed('map.csv', 'x,y')).toEqual(['x y'])
  })

  it.each([
    ['trailing empty rows', 'pattern,project\nmail,platform\n,\n,\n'],
    ['trailing commas', 'pattern,project,\nmail,platform,\n'],
    ['a third column', 'pattern,project,owner\nmail,platform,"Eva, Tom"\n'],
    ['a third column and no header', 'mail,platform,Eva\n'],
    ['alternative column names', 'Connection,Project\nmail,platform\n'],
    ['a custom column name', 'Where,Project\nmail,platform\n'],
    ['columns in another order', 'owner;project;conn_id\nEva;platform;mail\n'],
    ['lines that end in CR', 'pattern,project\rmail,platform\r'],
    ['a leading sep= line', 'sep=;\r\npattern;project\r\nmail;platform\r\n'],
    ['semicolons', 'pattern;project\r\nmail;platform\r\n'],
    ['tabs in UTF-16', Buffer.from('\uFEFFpattern\tproject\r\nmail\tplatform\r\n', 'utf16le')],
  ])('reads a table as spreadsheets save it, with %s', (_, text) => {
    expect(parsed('map.csv', text)).toEqual(['mail platform'])
    expect(parsed('map.txt', text)).toEqual(['mail platform'])
  })

  it.each([
    ['trading_*,trading\nvariable:x,research\n', ['trading_* trading', 'variable:x research']],
    ['trading_*: trading\n', ['trading_* trading']],
    ['{"a": "b",\n"c": "d"}', ['a b', 'c d']],
    ['', []],
  ])('detects the format from the content if the file name does not indicate it: %j', (text, expected) => {
    expect(parsed('map', text)).toEqual(expected)
  })

  it.each([
    ['map.yaml', 'a: b\n  c: d\n', 'map.yaml:1: invalid YAML syntax'],
    ['map.yaml', 'a: b: c\n', 'map.yaml:1: invalid YAML syntax'],
    ['map.yaml', 'a: b\nc:\u00A0d\n', 'map.yaml:2: found a no-break space instead of a normal space'],
    ['map.yaml', '- a\n', 'map.yaml:1: expected a mapping of ids or patterns to projects'],
    ['map.yaml', 'x: y\na: [b]\n', 'map.yaml:2: expected one project name for this id or pattern'],
    ['map.yaml', 'a:\n', 'map.yaml:1: expected one project name for this id or pattern'],
    ['map.yaml', 'a: &x b\nc: *x\n', 'map.yaml:2: expected one project name for this id or pattern'],
    ['map.yaml', '[a]: b\n', 'map.yaml:1: an id or pattern must be a plain string'],
    ['map.yaml', 'a: B\n', 'map.yaml:1: invalid project name'],
    ['map.yaml', 'a: trading-\n', 'map.yaml:1: invalid project name'],
    ['map.yaml', 'a: b\n\na: c\n', 'map.yaml:3: duplicate id or pattern (first used on line 1)'],
    ['map.yaml', 'a: null\n', 'map.yaml:1: expected one project name for this id or pattern'],
    ['map.json', '{"a": null}', 'map.json:1: expected one project name for this id or pattern'],
    ['map.yaml', 'a: true\n', 'map.yaml:1: the project name must be a string'],
    ['map.yaml', 'a: 007\n', 'map.yaml:1: the project name must be a string'],
    ['map.yaml', 'a: b\n*_db: trading\n', 'map.yaml:2: YAML treats a leading "*" as an alias'],
    [
      'map.csv',
      'a,b\nc\n',
      'map.csv:2: expected an id or pattern and a project, separated by a comma, semicolon or tab',
    ],
    ['map.csv', ',b\n', 'map.csv:1: missing id or pattern'],
    ['map.csv', 'a,\n', 'map.csv:1: invalid project name'],
  ])('rejects %s %j', (name, text, message) => {
    expect(refusal(name, text)).toBe(message)
  })

  it('rejects aliases without expanding them', () => {
    const bomb = `a: &a [x]\n${Array.from({ length: 9 }, (_, index) => `b${index}: &b${index} [*a, *a, *a]`).join('\n')}\n`
    expect(refusal('map.yaml', bomb)).toContain('expected one project name')
  })
})
