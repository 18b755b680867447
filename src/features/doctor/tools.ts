/**
 * Runs ruff, gitleaks and hadolint to supplement doctor's rules.
 *
 * Plenum supplies each tool's configuration, because the project's configuration could tell the tool to write files. A
 * tool's output may quote a secret, so only locations and rule descriptions are kept.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve, sep } from 'node:path'
import * as z from 'zod'
import { parseJsonText } from '../../airflow/index.ts'
import { type DoctorFinding, type Facts, findingOf, kindOfFile, noteInSample } from './model/index.ts'
import type { FilePosition } from '../../base/findings/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { FolderFiles } from './project-files.ts'
import { findProgramOutside } from '../../base/system/programs.ts'
import { run as runProgram } from '../../base/system/run.ts'

export const TOOL_NAMES = ['ruff', 'gitleaks', 'hadolint'] as const

interface ToolContext {
  readonly files: FolderFiles
  readonly facts: Facts
  readonly run: <T>(words: readonly string[], item: z.ZodType<T>) => Promise<T[]>
  /** Writes a configuration file outside the project and returns its path. */
  readonly settings: (name: string, text: string) => string
  readonly place: (file: string, line: number, column: number) => FilePosition
}

/**
 * Runs a tool and returns its findings, or undefined if it is not installed.
 * @throws {CommandError} if the tool produces no report.
 */
export async function runTool(
  name: (typeof TOOL_NAMES)[number],
  files: FolderFiles,
  facts: Facts,
  env: NodeJS.ProcessEnv,
): Promise<DoctorFinding[] | undefined> {
  const { folder } = files
  const program = findProgramOutside(name, folder, env)
  if (program === undefined) return undefined
  const scratch = mkdtempSync(join(tmpdir(), 'plenum-doctor-'))
  try {
    return await { ruff, gitleaks, hadolint }[name]({
      files,
      facts,
      async run(words, item) {
        const result = await runProgram(program, words, { cwd: folder, env, timeoutMs: 120_000 })
        const report = z.array(item).safeParse(parseJsonText(result.stdout)?.value).data
        if (result.failure === undefined && report !== undefined) return report
        const ending = result.startError?.code ?? result.signal ?? result.status
        throw new CommandError('doctor-not-asked', `the tool exited (${ending}) without producing a report`)
      },
      settings(file, text) {
        writeFileSync(join(scratch, file), text)
        return join(scratch, file)
      },
      place: (file, line, column) => ({
        file: relative(folder, resolve(folder, file)).replaceAll(sep, '/'),
        line: Math.max(line, 1),
        column: Math.max(column, 1),
      }),
    })
  } finally {
    rmSync(scratch, { recursive: true })
  }
}

/** Files are passed in batches of this size to stay within the command line length limit. */
const MAX_FILES_PER_RUN = 300

/**
 * Runs ruff's Airflow rules. Uses of APIs that Airflow 3 removed are reported as warnings in an Airflow 3 project, and
 * as notes in other projects.
 */
async function ruff({ facts, run, place }: ToolContext): Promise<DoctorFinding[]> {
  const item = z.object({
    code: z.string().nullable(),
    message: z.string(),
    filename: z.string(),
    location: z.object({ row: z.number(), column: z.number() }),
  })
  const words = [
    'check',
    '--isolated',
    '--no-cache',
    '--no-fix',
    '--exit-zero',
    '--output-format=json',
    '--select=AIR301,AIR302,AIR311,AIR312',
  ]
  const paths = facts.dags.files.filter((path) => path.endsWith('.py')).map((path) => `./${path}`)
  const found: DoctorFinding[] = []
  while (paths.length > 0) {
    for (const { code, message, filename, location } of await run(
      [...words, ...paths.splice(0, MAX_FILES_PER_RUN)],
      item,
    )) {
      if (code?.startsWith('AIR') !== true) continue
      const level = code.startsWith('AIR30') && facts.airflow?.startsWith('3.') === true ? 'warning' : 'note'
      found.push(
        findingOf(
          { code: `ruff/${code}`, level },
          {
            at: place(filename, location.row, location.column),
            text: message,
            hint: `run \`ruff rule ${code}\` for details`,
          },
        ),
      )
    }
  }
  return found
}

async function gitleaks({ files, run, settings, place }: ToolContext): Promise<DoctorFinding[]> {
  const item = z.object({ RuleID: z.string(), Description: z.string(), File: z.string(), StartLine: z.number() })
  const skipped = [...files.skipped, '.git'].map((path) => `^${path.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')}(?:/|$)`)
  const config = settings(
    'gitleaks.toml',
    `[extend]\nuseDefault = true\n[allowlist]\npaths = ${JSON.stringify(skipped)}\n`,
  )
  const words = [
    'dir',
    '.',
    `--config=${config}`,
    '--redact',
    '--exit-code=0',
    '--max-target-megabytes=2',
    '--report-format=json',
    '--report-path=-',
  ]
  return (await run(words, item)).flatMap(({ RuleID, Description, File, StartLine }) => {
    const at = place(File, StartLine, 1)
    const hit = {
      at,
      text: Description,
      hint: 'move the secret to Vault, and rotate it in the system that issued it',
      level: noteInSample(at),
    }
    return files.isShared(at.file) ? [findingOf({ code: `gitleaks/${RuleID}`, level: 'error' }, hit)] : []
  })
}

async function hadolint({ files, run, settings, place }: ToolContext): Promise<DoctorFinding[]> {
  const item = z.object({
    code: z.string(),
    message: z.string(),
    file: z.string(),
    line: z.number(),
    level: z.string(),
  })
  const paths = files.paths
    .filter((path) => kindOfFile(path) === 'dockerfile' && !files.unread.has(path))
    .map((path) => `./${path}`)
  if (paths.length === 0) return []
  // Disable hadolint's checks for root users and unpinned images. Doctor has its own rules for both problems, and those
  // rules also cover compose files.
  const config = settings('hadolint.yaml', 'ignored: [DL3002, DL3006, DL3007]\n')
  return (await run(['--config', config, '--no-fail', '--format', 'json', ...paths], item)).map(
    ({ code, message, file, line, level }) => {
      // Messages from hadolint's parser and from ShellCheck quote the file and may contain a secret, so replace them
      // with a generic message.
      const text = /^DL[34]/.test(code) ? message : 'hadolint found a problem on this line (run hadolint for details)'
      return findingOf(
        { code: `hadolint/${code}`, level: level === 'error' || level === 'warning' ? 'warning' : 'note' },
        { at: place(file, line, 1), text },
      )
    },
  )
}
