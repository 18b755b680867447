/**
 * Edits DAG code so that variables and connections are read when a task runs, instead of at parse time. `survey`
 * determines where each call such as `Variable.get(…)` can move, and `rewrite` produces the new code. No edit requires
 * a new Vault entry. No file is read, written or executed.
 */
import type { CodeFile, CodeMount, Use } from '../facts.ts'
import { pythonParser } from '../parser.ts'
import { readDagCode } from '../read.ts'
import { projectOf } from './project.ts'
import { rewrite } from './rewrite.ts'
import { survey } from './survey.ts'

export interface EditOptions {
  readonly mounts?: readonly CodeMount[]
  /** Returns true if a call such as `Variable.get(…)` must be left unchanged. */
  readonly stays?: (read: Use) => boolean
}

export interface CodeEdits {
  /** Only the files that changed, with their new text. */
  readonly files: readonly CodeFile[]
  /** The variable key, connection id or environment variable name of each edited read. */
  readonly names: readonly string[]
}

/**
 * Returns the edits for a project. Only Python files are edited, but `files` must be the whole project: a test or
 * script that imports a file can rule out an edit.
 */
export async function editDagCode(
  files: readonly CodeFile[],
  { mounts, stays = () => false }: EditOptions = {},
): Promise<CodeEdits> {
  const parse = await pythonParser()
  const dags = await readDagCode(files, { mounts })
  const uses = dags.uses.filter(({ isInScript }) => isInScript !== true)
  const edited: CodeFile[] = []
  const names: string[] = []
  for (const [file, edits] of survey(projectOf(files, dags, parse), uses, stays)) {
    const text = rewrite(file.text, edits)
    // Reject all edits to a file if they cause a syntax error.
    if (parse(text, (root) => root.hasError)) continue
    edited.push({ path: file.path, text })
    names.push(...edits.map(({ read }) => read.name).filter((name) => !name.includes('*')))
  }
  return { files: edited, names }
}
