/** Computes the copy of Plenum's Python package for a folder on Airflow's PYTHONPATH. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { type BackendLists, backendLists } from '../../airflow/settings.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { PYTHON_PACKAGE, pythonFilesIn, pythonSource } from '../../base/system/python-package.ts'
import type { ClientFile } from './client-file.ts'

/** The copy hides an installed wheel, so it needs the plugin too. The probe is sent each time that it runs. */
const FOLDERS = ['.', 'view', 'writer']

export function packageFiles(folder: string, options: BackendLists): ClientFile[] {
  const partOf = join(folder, PYTHON_PACKAGE)
  const code = FOLDERS.flatMap(pythonFilesIn).map((name) => ({
    ...programFile(join(partOf, name), pythonSource(name)),
    partOf,
  }))
  const lists = Object.entries(backendLists(options)).map(([name, list]) => ({
    path: join(partOf, `${name}.json`),
    text: list === undefined ? undefined : sensitive(`${list}\n`),
  }))
  // Earlier releases had a page of Plenum's own.
  return [...code, { path: join(partOf, 'page'), text: undefined }, ...lists]
}

/** Computes the package metadata through which Airflow finds a module. Without an entry point, it is removed. */
export function entryPointFiles(
  folder: string,
  { name, group, entryPoint }: Record<'name' | 'group', string> & { readonly entryPoint: string | undefined },
): ClientFile[] {
  const metadata = join(folder, `${name}-1.dist-info`)
  if (entryPoint === undefined) return [{ path: metadata, text: undefined }]
  return Object.entries({
    METADATA: `Metadata-Version: 2.1\nName: ${name}\nVersion: 1\n`,
    'entry_points.txt': `[${group}]\nplenum = ${entryPoint}\n`,
  }).map(([file, text]) => ({ path: join(metadata, file), format: 'exact', text: sensitive(text) }))
}

export function programFile(path: string, source: string): ClientFile {
  return { path, format: 'program', text: sensitive(withChecksum(source)) }
}

/** Tells another release's program from a damaged one. */
export function isIntactProgram(text: string): boolean {
  return text === withChecksum(text.slice(text.indexOf('\n') + 1))
}

function withChecksum(text: string): string {
  return `# sha256 ${createHash('sha256').update(text).digest('hex')}\n${text}`
}
