/** Examines a folder with an Airflow in it. A part that fails becomes a finding, and the others go on. It writes nothing. */
import {
  checkRules,
  type DoctorFinding,
  findingOf,
  gatherFacts,
  hasAirflow,
  inOrder,
  type Level,
  managedServicesOf,
  noteInSample,
  withoutSilenced,
} from './model/index.ts'
import type { Facts } from './model/facts.ts'
import type { ManagedService } from '../../airflow/index.ts'
import { CommandError, describeFailure } from '../../base/findings/failure.ts'
import { projectFiles } from './project-files.ts'
import { runTool, TOOL_NAMES } from './tools.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'

export interface ExamineOptions extends ProcessEnvOptions {
  readonly folder: string
  readonly exclude?: readonly string[] | undefined
  /** Whether ruff, gitleaks and hadolint are called where they are installed. Default false. */
  readonly tools?: boolean | undefined
  /** Vault is asked only if this is given. */
  readonly address?: string | undefined
  /** Airflow's database is asked only if this is given. */
  readonly dsn?: string | undefined
}

export interface Examination {
  readonly airflow: string | undefined
  /** The managed services that the files name, if any. */
  readonly managed?: readonly ManagedService[]
  /** What is to be mended first comes first. Files are relative to the folder. */
  readonly findings: readonly DoctorFinding[]
  /** The findings that comments have silenced. */
  readonly silenced: readonly DoctorFinding[]
  readonly missingTools: readonly string[]
}

/** @throws {CommandError} if the folder has no Airflow. */
export async function examine(options: ExamineOptions): Promise<Examination> {
  return (await examineWithFacts(options)).examination
}

/** The facts hold values, so they are kept apart from what is printed. @throws {CommandError} */
export async function examineWithFacts(options: ExamineOptions): Promise<{ examination: Examination; facts: Facts }> {
  const { folder, exclude, tools = false, address, dsn } = options
  const env = processEnvOf(options)
  const files = projectFiles(folder, env, exclude)
  let facts = await gatherFacts(files)
  if (!hasAirflow(facts) && facts.unread.length + files.unread.size === 0)
    throw new CommandError('doctor-no-airflow', `no file in ${files.folder} belongs to an Airflow`, { status: 2 })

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
      .map((file) => ({ ...whole(file, 'the code of notebooks is not examined'), level: 'note' as const })),
  ].map((hit) => findingOf({ code: 'doctor-not-read', level: 'warning' }, hit))
  const { findings, silenced } = withoutSilenced([...own, ...others, ...unread, ...failures], (path) =>
    files.read(path),
  )
  const examination = {
    airflow: facts.airflow ?? facts.hubVersions[0],
    ...(facts.managed.environments.length === 0 ? {} : { managed: managedServicesOf(facts) }),
    findings: inOrder(findings),
    silenced,
    missingTools: names.filter((_, index) => answers[index] === undefined),
  }
  return { examination, facts }
}
