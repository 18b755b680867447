/**
 * Runs doctor's checks on an Airflow project folder. A check that fails to run is reported as a finding, and the other
 * checks continue. Writes no files.
 */
import {
  checkRules,
  type DoctorFinding,
  findingOf,
  gatherFacts,
  hasAirflow,
  sortDoctorFindings,
  type Level,
  managedServicesOf,
  noteInSample,
  withoutSilenced,
} from './model/index.ts'
import type { Facts } from './model/facts.ts'
import type { ManagedService } from '../../airflow/index.ts'
import { CommandError, describeFailure } from '../../base/findings/failure.ts'
import { keepingTexts, projectFiles } from './project-files.ts'
import { runTool, TOOL_NAMES } from './tools.ts'
import { type Observer, silent, withStep } from '../../core/runtime/observer.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'

export interface ExamineOptions extends ProcessEnvOptions {
  readonly folder: string
  readonly exclude?: readonly string[] | undefined
  /** Whether to run ruff, gitleaks and hadolint if they are installed. Defaults to false. */
  readonly tools?: boolean | undefined
  /** Address of a Vault to check. If omitted, Vault is not contacted. */
  readonly address?: string | undefined
  /** URL of Airflow's database. If omitted, the database is not queried. */
  readonly dsn?: string | undefined
  /** Receives the progress. Defaults to `silent`. */
  readonly observer?: Observer | undefined
}

export interface Examination {
  readonly airflow: string | undefined
  /** The managed Airflow services detected in the project files, if any. */
  readonly managed?: readonly ManagedService[]
  /** Sorted in the order in which they should be fixed. File paths are relative to the project folder. */
  readonly findings: readonly DoctorFinding[]
  /** The findings suppressed by `plenum: ignore` comments. */
  readonly silenced: readonly DoctorFinding[]
  readonly missingTools: readonly string[]
}

/** @throws {CommandError} if the folder contains no Airflow project. */
export async function examine(options: ExamineOptions): Promise<Examination> {
  return (await examineWithFacts(options)).examination
}

/**
 * Like `examine`, but also returns the facts that doctor collected. The facts contain secret values, so they are
 * returned separately from the printable result.
 * @throws {CommandError}
 */
export async function examineWithFacts(options: ExamineOptions): Promise<{ examination: Examination; facts: Facts }> {
  const { folder, exclude, tools = false, address, dsn, observer = silent } = options
  const env = processEnvOf(options)
  const files = keepingTexts(projectFiles(folder, env, exclude))
  let facts = await withStep(observer, 'DAG code', (onProgress) => gatherFacts(files, onProgress))
  if (!hasAirflow(facts) && facts.unread.length + files.unread.size === 0)
    throw new CommandError('doctor-no-airflow', `no Airflow project found in ${files.folder}`, { status: 2 })

  const failures: DoctorFinding[] = []
  const failed =
    <T>(at: string, level: Level, instead: T) =>
    (error: unknown): T => {
      for (const { message: text, hint } of describeFailure(error).problems)
        failures.push(findingOf({ code: 'doctor-not-asked', level }, { at, text, hint }))
      return instead
    }
  if (address !== undefined || dsn !== undefined) {
    const { withDatabaseFacts, withVaultFacts } = await import('./stored.ts')
    if (address !== undefined) facts = await withVaultFacts(facts, address, env).catch(failed('Vault', 'error', facts))
    if (dsn !== undefined) facts = await withDatabaseFacts(facts, dsn).catch(failed('the database', 'error', facts))
  }
  const names = tools ? TOOL_NAMES : []
  const answers = await Promise.all(
    names.map((name) => runTool(name, files, facts, env).catch(failed(name, 'warning', []))),
  )

  const own = checkRules(facts)
  const lineOf = ({ at }: DoctorFinding): string => `${at?.file}:${at?.line}`
  const leaks = new Set(own.filter(({ code }) => /-in-(?:repository|settings)$/.test(code)).map(lineOf))
  const others = answers
    .flatMap((found) => found ?? [])
    .filter((found) => !(found.code.startsWith('gitleaks/') && leaks.has(lineOf(found))))
  const whole = (file: string, text: string) => ({ text, at: { file, line: 1, column: 1 } })
  const unread = [
    ...facts.unread.map((hit) => ({ ...hit, level: noteInSample(hit.at) })),
    ...[...files.unread].map(([file, why]) => whole(file, why)),
    ...files.paths
      .filter((path) => path.endsWith('.ipynb'))
      .map((file) => ({ ...whole(file, 'code in notebooks is not checked'), level: 'note' as const })),
  ].map((hit) => findingOf({ code: 'doctor-not-read', level: 'warning' }, hit))
  const { findings, silenced } = withoutSilenced([...own, ...others, ...unread, ...failures], (path) =>
    files.read(path),
  )
  const examination = {
    airflow: facts.airflow ?? facts.hubVersions[0],
    ...(facts.managed.environments.length === 0 ? {} : { managed: managedServicesOf(facts) }),
    findings: sortDoctorFindings(findings),
    silenced,
    missingTools: names.filter((_, index) => answers[index] === undefined),
  }
  return { examination, facts }
}
