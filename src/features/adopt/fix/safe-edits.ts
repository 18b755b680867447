/**
 * Drafts fixes for the `plenum doctor` findings that can be fixed without Vault. Skips a fix if Airflow would then get
 * a different value for a connection or variable.
 */
import { applyFixes } from './model/fixes.ts'
import { type LookupChange, lookupChanges, readingCode, withoutComments } from '../../../sources/clean-up/index.ts'
import type { CodeFile, Use } from '../../../sources/dags/index.ts'
import type { DoctorFinding } from '../../doctor/index.ts'
import { NotEditable } from '../../../hub/index.ts'
import { decodeLossy } from '../../../sources/read/index.ts'
import { mayBeTracked } from '../../../core/entries/env-files.ts'
import { NO_STORES, processesOf } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import { isProviderInImages } from '../provider/provide.ts'
import { isInside } from '../../../base/system/programs.ts'
import { hasOtherEnvFile } from '../model/other-readers.ts'
import { newKey } from '../project/new-key.ts'

export interface SafeEditOptions {
  readonly airflow: string | undefined
  readonly code: readonly CodeFile[]
  readonly uses: readonly Use[]
  /** Whether the calling command permits this change to a lookup's result. */
  readonly allows: (change: LookupChange) => boolean
}

export function draftSafeEdits(project: Project, findings: readonly DoctorFinding[], options: SafeEditOptions): void {
  const { draft, deployment, settings, requirements } = project
  const { airflow, code, uses, allows } = options
  const services = project.airflow()
  const texts = [
    ...readingCode(code).map(({ text }) => text),
    ...settings.map((path) => withoutComments(path, decodeLossy(project.draftedFile(path)))),
    ...services.flatMap(({ environment }) => [...environment.values()].map((value) => value.reveal())),
  ]
  applyFixes(draft, findings, {
    airflow,
    compose: deployment.kind === 'compose' ? deployment.files[0] : undefined,
    services: services.map(({ name }) => name),
    movesToDotenv: (cfg) =>
      services.length > 0 &&
      services.every(
        ({ envFiles, mounts, dockerfile }) =>
          envFiles.includes(project.at(draft.dotenv)) &&
          (mounts.some(({ source }) => isInside(source, project.at(cfg))) ||
            (dockerfile !== undefined && decodeLossy(dockerfile).includes('airflow.cfg'))),
      ),
    usesHostPorts: texts.some((text) => /host\.docker\.internal|172\.17\.0\.1/.test(text)),
    settings,
    requirements,
    hasProvider: () => isProviderInImages(project),
    newFernetKey: newKey(),
    isDotenvTracked: mayBeTracked(project.at(draft.dotenv), project.env.all()),
    otherDotenvReader: project
      .containers()
      .find(({ isAirflow, envFiles }) => !isAirflow && envFiles.includes(project.at(draft.dotenv)))?.name,
    ignoresDotenv: code.find(({ path, text }) => hasOtherEnvFile(withoutComments(path, text)))?.path,
    guarded(edit) {
      const before = processesOf(project, NO_STORES)
      edit()
      const change = lookupChanges(uses, before, processesOf(project, NO_STORES)).find((one) => !allows(one))
      if (change !== undefined) throw new NotEditable(change.text)
    },
  })
}
