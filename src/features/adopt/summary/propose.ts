/** Describes a plan to the user, before the confirmation. Pure. */
import type { Plan } from '../../../core/plan/index.ts'
import type { FileEdit } from '../../../sources/clean-up/index.ts'
import type { Finding } from '../../../sources/read/index.ts'
import type { Remark } from '../model/draft.ts'
import { optionOf } from '../model/file-secrets.ts'
import type { SecretCount } from '../model/secret-count.ts'
import type { Planned } from '../plan/plan.ts'
import { diffsOf, type Proposal } from '../project/proposal.ts'
import { cautionsOf } from './in-place-notes.ts'
import { readersOf, unmovableSecrets } from './secret-items.ts'

interface Changes {
  readonly edits: readonly FileEdit[]
  readonly changes: Plan['changes']
  readonly secrets: SecretCount
  /** What the user allows by confirming. */
  readonly permissions: readonly Remark[]
}

export function proposalOf(planned: Planned, { edits, changes, secrets, permissions }: Changes): Proposal {
  const { project, survey } = planned
  const { inPlace, sources } = survey
  const unread = sources.passedOver.map(({ file, why, call }) => ({
    where: project.pathOf(file),
    text: `not read: ${why}; run \`${call}\` to read it`,
  }))
  return {
    files: diffsOf(edits),
    remarks: [
      ...permissions,
      ...project.draft.remarks,
      ...(inPlace === undefined ? [] : cautionsOf(changes)),
      ...unread,
    ],
    findings: findingsOf(planned),
    vault: [...new Set(changes.map(({ address }) => address))],
    readers: readersOf(planned),
    services: servicesOf(planned),
    unmovable: unmovableSecrets(planned, secrets),
  }
}

/**
 * Omits secrets in Airflow's own settings, which `plenum doctor` reports. Plain variables are not imported by name, so
 * their collisions do not matter either. With kubectl, the Secrets that the values refer to were read.
 */
export function findingsOf({ survey, opened, hub }: Planned): Finding[] {
  const names = survey.readings.flatMap(({ found }) => found.flatMap(({ kind, id }) => (kind === 'name' ? id : [])))
  const isRead = (name: string): boolean =>
    survey.live !== undefined &&
    (name === '' ? hub.hub.teams === undefined : survey.live.fromSecrets.some((one) => one.name === name))
  return opened.selection.findings.filter(
    ({ code, severity, id = '' }) =>
      code !== 'import-setting-secret' &&
      !(code === 'import-helm-reference' && severity === 'warning' && isRead(id)) &&
      !(code === 'import-collision' && names.includes(id)) &&
      !hub.hub.airflow.options.has(optionOf(id.replace(/_SECRET$/, '')) ?? ''),
  )
}

export function servicesOf({ survey }: Planned): Proposal['services'] {
  const project = survey.open()
  if (!project.hasContainers) return undefined
  const airflow = project.airflow().map(({ name }) => name)
  return { airflow, others: project.containers().flatMap(({ name }) => (airflow.includes(name) ? [] : name)) }
}
