/** Reports a command's findings to CI: as GitHub workflow annotations, and as a SARIF log with `--sarif FILE`. */
import { isAbsolute, relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Finding, sarifLog } from '../base/findings/index.ts'
import { findingOfProblem, findingsOfError } from '../core/reconcile/report-findings.ts'
import type { Observer } from '../core/runtime/observer.ts'
import { writePublicFile } from '../base/system/public-files.ts'
import { readVersion } from '../base/system/version.ts'
import type { Screen } from './screen.ts'

interface Checked {
  readonly status: number
  readonly findings: readonly Finding[]
}

/**
 * Runs `check`, reports its findings to CI, and returns its exit status.
 *
 * If `check` throws, the SARIF log lists only the problems that have a location in the hub's files. If there are none,
 * no log is written. An empty log would tell CI that all earlier findings were fixed.
 */
export async function reportingToCi(
  file: string | undefined,
  screen: Screen,
  check: (observer: Observer) => Promise<Checked>,
): Promise<number> {
  const found: Finding[] = []
  const write = async (findings: readonly Finding[]): Promise<void> => {
    if (file !== undefined) await writeSarif(file, findings)
  }
  const { status, findings } = await check({
    tell(event) {
      screen.tell(event)
      if (event.kind === 'warning' && event.code !== undefined && event.at !== undefined)
        found.push(findingOfProblem({ ...event, code: event.code, message: event.text }, 'warning'))
    },
  }).catch(async (error: unknown) => {
    const inFiles = [...found, ...findingsOfError(error).filter(({ at }) => at !== undefined)]
    if (inFiles.length > 0) await write(inFiles)
    throw error
  })
  for (const { severity, code, text, at } of findings) screen.annotate(severity, code, text, at)
  await write([...found, ...findings])
  return status
}

export async function writeSarif(file: string, findings: Parameters<typeof sarifLog>[0]): Promise<void> {
  writePublicFile(file, `${JSON.stringify(sarifLog(findings, readVersion(), uriOf), undefined, 2)}\n`)
}

/** Returns a relative URI for a file under the current folder, which in CI is the repository root. */
function uriOf(file: string): string {
  const way = relative(process.cwd(), file)
  const segments = way.split(sep)
  return isAbsolute(way) || segments[0] === '..' ? pathToFileURL(file).href : segments.map(encodeURIComponent).join('/')
}
