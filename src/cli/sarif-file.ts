/** `--sarif FILE`: writes the errors and warnings about a hub's files to a SARIF log, besides showing them. */
import { isAbsolute, relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Annotated, sarifLog } from '../findings/index.ts'
import { ProblemsError } from '../operations/failure.ts'
import type { Observer } from '../operations/observer.ts'
import type { OpenHub } from '../operations/open-hub.ts'
import { writePublicFile } from '../operations/public-files.ts'
import { readVersion } from '../operations/version.ts'

/**
 * Opens the hub and writes the log, also when the hub has errors. Any other failure, such as a missing plenum.yaml,
 * writes no log, because an empty one would tell its reader that all earlier findings are mended.
 */
export async function openWithSarif(
  file: string,
  observer: Observer,
  open: (observer: Observer) => OpenHub,
): Promise<OpenHub> {
  const version = await readVersion()
  const findings: Annotated[] = []
  const write = () => writePublicFile(file, `${JSON.stringify(sarifLog(findings, version, uriOf), undefined, 2)}\n`)
  try {
    const hub = open({
      tell(event) {
        observer.tell(event)
        if (event.kind !== 'warning' || event.code === undefined || event.at === undefined) return
        findings.push({ severity: 'warning', code: event.code, at: event.at, text: withHint(event.text, event.hint) })
      },
    })
    write()
    return hub
  } catch (error) {
    if (!(error instanceof ProblemsError)) throw error
    for (const { code, at, message, hint } of error.problems)
      if (at !== undefined) findings.push({ severity: 'error', code, at, text: withHint(message, hint) })
    write()
    throw error
  }
}

function withHint(text: string, hint: string | undefined): string {
  return hint === undefined ? text : `${text}\n${hint}`
}

/** Returns a relative URI for a file below the current folder, which in CI is the root of the repository. */
function uriOf(file: string): string {
  const way = relative(process.cwd(), file)
  const segments = way.split(sep)
  return isAbsolute(way) || segments[0] === '..' ? pathToFileURL(file).href : segments.map(encodeURIComponent).join('/')
}
