/**
 * `plenum doctor --fix`: corrects settings and DAG code without Vault. It saves no undo data, so users revert the edits
 * with git.
 */
import { isAcceptedRead } from '../model/accepted.ts'
import { declareConnection, escapeDollar, intendedOption, respelt } from './model/corrections.ts'
import { formatOf } from '../model/settings.ts'
import type { FileEdit, LookupChange } from '../../../sources/clean-up/index.ts'
import { editDagCode } from '../../../sources/dags/edits/index.ts'
import {
  checkRules,
  type DoctorFinding,
  examineWithFacts,
  type Facts,
  gatherFacts,
  projectFiles,
} from '../../doctor/index.ts'
import { NotEditable } from '../../../hub/index.ts'
import { mayBeTracked } from '../../../core/entries/env-files.ts'
import { CommandError, ProblemsError } from '../../../base/findings/failure.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { HUB_FILE, nearestHub, openHubText, type EnvironmentOptions } from '../../../core/runtime/open-hub.ts'
import { type ConfirmationOptions, diffsOf, type Proposal } from '../project/proposal.ts'
import { locateAirflow } from '../project/locate.ts'
import { inWiringOrder } from '../model/write-order.ts'
import { requireAccess } from '../project/permissions.ts'
import { Project } from '../project/project.ts'
import { writeFiles } from '../project/journal.ts'
import { draftSafeEdits } from './safe-edits.ts'

interface Fixed extends Pick<Proposal, 'files'> {
  readonly status: 'unchanged' | 'planned' | 'declined' | 'done'
}

export interface FixOptions extends Omit<ConfirmationOptions, 'dryRun'>, EnvironmentOptions {
  readonly exclude?: readonly string[] | undefined
}

/** Fixes the findings that `plenum doctor` reports, and edits nothing else. @throws {CommandError} */
export async function fixFindings(path: string, options: FixOptions): Promise<Fixed> {
  const { examination, facts } = await examineWithFacts({
    folder: path,
    exclude: options.exclude,
    processEnv: options.processEnv,
  })
  const { findings, silenced, airflow } = examination
  const { uses } = facts.dags
  const project = new Project(path, locateAirflow(path, options)[0], options, airflow)
  const { code } = project.code()
  await correctOptions(project, findings, options)
  // A fix may intentionally make a lookup fall back to its default, but must not make a lookup fail.
  const allows = ({ kind, id, change }: LookupChange): boolean =>
    change !== 'lost' || uses.every((use) => use.kind !== kind || use.id !== id || use.hasDefault)
  draftSafeEdits(project, findings, { airflow, code, uses, allows })
  correctEntries(project, findings, options)
  const reported = new Set(findings.map(({ at }) => `${at?.file}:${at?.line}`))
  const made = await editDagCode(code, {
    mounts: facts.dags.mounts,
    stays: (read) => !reported.has(`${read.file}:${read.line}`) || isAcceptedRead(silenced, read),
  })
  project.takeCode(code, made)
  const edits = await project.edits()
  const files = diffsOf(edits)
  if (edits.length > 0 && options.allowDirty !== true) requireRevertible(project, edits)
  options.show({ files, remarks: project.draft.remarks, findings: [], vault: [] })
  if (edits.length === 0) return { status: 'unchanged', files }
  requireAccess({ change: edits.map((edit) => edit.path) })
  if (!(await options.approve())) return { status: 'declined', files }
  writeFiles(inWiringOrder(edits, project.deployment.files))
  return { status: 'done', files }
}

/**
 * Throws unless git can revert the edits. In an untracked file, edits that only add lines are still allowed, because
 * nothing is lost.
 */
function requireRevertible(project: Project, edits: readonly FileEdit[]): void {
  project.requireClean(true)
  const lost = edits.filter(
    ({ path, hunks }) =>
      hunks.reveal().some(({ before, after }) => !after.startsWith(before)) && !mayBeTracked(path, project.env.all()),
  )
  if (lost.length === 0) return
  throw new CommandError(
    'adopt-tree-dirty',
    `cannot safely edit files that git does not track: ${lost.map(({ shown }) => shown).join(', ')}`,
    {
      hint: 'back up the untracked files, then pass --allow-dirty',
      status: 2,
    },
  )
}

const STOPS_AIRFLOW = new Set([
  'backend-class-not-loadable',
  'vault-login-settings-refused',
  'settings-lost-to-quoting',
])

function startupProblem(facts: Facts): string | undefined {
  const given = facts.settings.filter(({ name, value }) => name.startsWith('AIRFLOW__SECRETS__BACKEND') && value !== '')
  if (given.every(({ value }) => value.endsWith('.VaultBackend')))
    return "no file contains the backend's login settings"
  return checkRules(facts).find(({ code }) => STOPS_AIRFLOW.has(code))?.message
}

/**
 * Corrects misspelt backend options. Airflow has ignored these options so far, so a correction turns on an untested
 * setting. To be safe, the `plenum doctor` checks run on the corrected files before anything is written.
 */
async function correctOptions(
  { folder, draft, env }: Project,
  findings: readonly DoctorFinding[],
  { exclude }: FixOptions,
): Promise<void> {
  const misspelt = findings.flatMap(({ code, severity, at, id = '' }) => {
    const meant = code === 'backend-setting-without-effect' && severity !== 'note' ? intendedOption(id) : undefined
    return meant === undefined || at === undefined || formatOf(at.file) === undefined ? [] : { ...at, id, meant }
  })
  if (misspelt.length === 0) return
  const files = projectFiles(folder, env.all(), exclude)
  const texts = new Map<string, string>()
  const read = (path: string): string | undefined => texts.get(path) ?? files.read(path)
  for (const { file, line, id, meant } of misspelt)
    draft.attempt(file, () => texts.set(file, respelt(texts.get(file) ?? draft.read(file), line, id, meant)))
  const twin = (await gatherFacts(files)).settings.find(({ name, value, at }) =>
    misspelt.some(({ meant, file }) => name === meant && (value !== '' || at.file === file)),
  )
  const fault = startupProblem(await gatherFacts({ ...files, read }))
  const where = [...texts.keys()].join(', ')
  draft.attempt(where, () => {
    if (twin !== undefined) throw new NotEditable(`${twin.at.file} already sets ${twin.name}`)
    if (fault !== undefined)
      throw new NotEditable(`Airflow may fail to start if the option's spelling is corrected: ${fault}`)
    for (const [file, text] of texts) draft.write(file, text)
    draft.remarks.push({
      where,
      text: "once the option's spelling is corrected, Airflow will search the secrets backend before environment variables and the database",
    })
  })
}

function correctEntries(project: Project, findings: readonly DoctorFinding[], options: FixOptions): void {
  const { draft, settings, folder } = project
  const composeFiles = settings.filter((file) => formatOf(file) === 'compose')
  const airflow = project.airflow().map(({ name }) => name)
  const hub = nearestHub(folder)
  for (const { code, severity, at, where, id } of findings) {
    if (severity === 'note' || at === undefined || id === undefined) continue
    if (code === 'password-changed-by-dollar' && settings.includes(at.file))
      draft.attempt(where, () => escapeDollar(draft, at, id, composeFiles, airflow))
    if (code === 'connection-used-but-not-defined' && hub?.file === project.at(HUB_FILE))
      draft.attempt(where, () => {
        declareConnection(draft, at, id, HUB_FILE)
        try {
          openHubText(hub, draft.read(HUB_FILE), options, silent, 'unchecked')
        } catch (error) {
          throw error instanceof ProblemsError ? new NotEditable(`adding ${id} would make ${HUB_FILE} invalid`) : error
        }
      })
  }
}
