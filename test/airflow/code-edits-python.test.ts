/**
 * Runs the DAG code editor on a large body of Python: generated DAG files, which CPython then compiles, and the
 * standard library.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { editDagCode } from '../../src/sources/dags/edits/index.ts'
import { pythonOf, run } from './airflow.helper.ts'

async function python(code: string, input = ''): Promise<string> {
  const { status, out, errors } = await run(pythonOf('3.4'), ['-X', 'utf8', '-c', code], { input })
  if (status !== 0) throw new Error(errors)
  return out
}

/** `§` is replaced with the snippet's number. Lines that contain `keep` must stay unchanged. */
const READS = ['Variable.get("v§")', "Variable.get(\n'v-§',\n'x')"]
const NOISE = [
  '',
  '# keep 🍎 Variable.get("a")',
  'keep = """\n# keep é\nos.environ["A_TOKEN"] keep"""',
  'keep = 1; keep += \\\n 2 # keep',
]
type Piece = (read: string, noise: string) => string
const EDITABLE: Piece[] = [
  (read, noise) => `N§ = ${read}\n${noise}\n@task\ndef keep§():\n\t${noise}\n\tkeep(N§)`,
  (read, noise) =>
    `N§: str = ${read} # x\n@task()\ndef keep§(\n): # keep\n\t"""keep\n\t# keep"""\n\t${noise}\n\tkeep(lambda: N§)`,
  (read, noise) =>
    `with DAG("keep"):\n\tN§ = ${read}\n\t${noise}\n\tBashOperator(bash_command=f'🍎 {N§}', env={"A": N§})`,
  (read, noise) => `@dag\ndef keep§():\n\tN§ = ${read}\n\t@task\n\tdef keep():\n\t\t${noise}\n\t\tkeep(N§)`,
]
const PIECES: Piece[] = [
  ...EDITABLE,
  (read) => `with DAG("keep"):\n\tN§ = ${read}\n@task\ndef keep§():\n\tkeep(N§)`,
  (read) => `N§ = ${read}\n@task\ndef keep§(): keep(N§)`,
]
const HEAD =
  'import os # keep\nfrom airflow.sdk import DAG, Variable, dag, task # keep\nfrom airflow.operators.bash import BashOperator'
const dagFile = fc
  .record({
    pieces: fc.array(fc.tuple(fc.constantFrom(...PIECES), fc.constantFrom(...READS), fc.constantFrom(...NOISE)), {
      minLength: 1,
      maxLength: 5,
    }),
    indent: fc.constantFrom('\t', '  ', '    '),
    lineEnd: fc.constantFrom('\n', '\r\n'),
    mark: fc.constantFrom('', '\uFEFF'),
  })
  .map(({ pieces, indent, lineEnd, mark }) => ({
    isEditable: pieces.some(([piece]) => EDITABLE.includes(piece)),
    text: [mark + HEAD, ...pieces.map(([piece, read, noise], index) => piece(read, noise).replaceAll('§', `${index}`))]
      .join('\n')
      .replaceAll('\t', indent)
      .replaceAll('\n', lineEnd),
  }))

it('edits generated files minimally and idempotently, and CPython compiles the result', async () => {
  const edited: string[] = []
  const kept = (text: string): string[] => text.split('\n').filter((line) => line.includes('keep'))
  for (const { text, isEditable } of await fc.sample(dagFile, { numRuns: 200, seed: 1 })) {
    const { files } = await editDagCode([{ path: 'dags/a.py', text }])
    // An edit that causes a syntax error is dropped, which would leave the file unchanged.
    if (isEditable) expect(files, text).toHaveLength(1)
    for (const file of files) {
      expect(kept(file.text)).toEqual(kept(text))
      expect(new Set(file.text.match(/\r?\n/g)).size).toBe(1)
      expect((await editDagCode(files)).files, text).toEqual([])
      edited.push(file.text)
    }
  }
  expect(edited.length).toBeGreaterThan(150)
  await python(
    'import json, sys\nfor text in json.load(sys.stdin): compile(text.encode(), text, "exec")',
    JSON.stringify(edited),
  )
})

it('edits no file of the standard library, even as DAG code', async () => {
  const listing = `import pathlib, sysconfig
home = pathlib.Path(sysconfig.get_path("stdlib"))
print(home, *(p.relative_to(home) for p in home.rglob("*.py") if "site-packages" not in p.parts), sep="\\n")`
  const [home = '', ...paths] = (await python(listing)).trim().split('\n')
  expect(paths.length).toBeGreaterThan(400)
  // Pass one file at a time, because in a large project only files that contain certain keywords are parsed.
  for (const path of paths) {
    const text = `# airflow dag\n${readFileSync(join(home, path), 'utf8')}`
    expect((await editDagCode([{ path: 'dags/a.py', text }])).files, path).toEqual([])
  }
})
