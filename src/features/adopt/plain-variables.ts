/** Writes the values of Airflow variables that are no secrets into plenum.yaml, so that every clone has them. */
import { classifyName, findSecrets, jsonOf } from '../../airflow/detect/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { decodeLossy } from '../../base/text/index.ts'
import { declarationPath } from '../../hub/declaration-path.ts'
import { type Hub, setValue } from '../../hub/index.ts'
import type { ImportedEntry, Origin } from '../../sources/read/index.ts'
import { isFreshExport } from './database.ts'
import type { Project } from './project.ts'
import type { Survey } from './survey.ts'
import { isDistinctive } from './model/file-secrets.ts'

/** Each edit parses the file. */
const MAX_VARIABLES = 200

/** `hub` declares the entries as external. A value in plenum.yaml would apply to every environment, so there must be only one. */
export function draftPlainVariables(
  project: Project,
  survey: Survey,
  hub: Hub,
  entries: readonly ImportedEntry[],
): void {
  const { draft } = project
  const known = new Set(survey.early.hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  const variables = entries.filter(({ kind, id }) => kind === 'variable' && !known.has(`${kind}:${id}`))
  if (hub.environments.size > 1 || variables.length > MAX_VARIABLES) return
  for (const entry of variables) {
    const { id, data, origins } = entry
    const { value } = data.reveal()
    if (typeof value !== 'string' || findSecrets(id, jsonOf(value) ?? value).length > 0) continue
    const isInGit = ({ place, source }: Origin): boolean => {
      const path = 'file' in place ? project.pathOf(place.file) : undefined
      // Plenum does not recognise every secret, so a value that could be one stays out of git.
      if (path === undefined || isDistinctive(value) || !survey.facts.isShared(path)) return false
      return source.startsWith('airflow-') || decodeLossy(project.originalFile(path)).includes(value)
    }
    const isSetting = ({ place }: Origin): boolean =>
      'file' in place && classifyName(id, sensitive(value)).kind === 'configuration'
    if (!origins.some((origin) => !isFreshExport({ origin }) && (isInGit(origin) || isSetting(origin)))) continue
    const { file, keys } = declarationPath(hub, entry)
    const path = project.pathOf(file)
    draft.attempt(path, () => draft.write(path, setValue(draft.read(path), keys, value)))
  }
}
