/** Removes the variables that adopt moved to Vault from files such as `.env.example`. */
import { posix } from 'node:path'
import { isSampleFile } from '../../../hub/index.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import { decodeText } from '../../../sources/read/index.ts'
import { projectFiles } from '../../doctor/index.ts'
import type { Snapshot } from '../model/draft.ts'
import { withoutVariables } from './model/env-lines.ts'
import { formatOf } from '../model/settings.ts'
import type { Project } from '../project.ts'

const NOTE = '# Secrets are in Vault. plenum.yaml lists them, and `plenum up` shows how to supply the missing ones.'

/** The same for `.env` and `env.example`, but not for `.env.prod.example`. */
const stemOf = (path: string): string => path.replaceAll(/example|sample|template|tpl|dist|[._-]/gi, '')

/** Returns the variables that leave each env file. `wired` is the draft before any value was removed. */
export function departedNames(project: Project, wired: Snapshot): Map<string, Set<string>> {
  const { draft } = project
  const namesIn = (text: string): string[] => [...parseEnvTemplates(text).values.keys()]
  const edited = draft.changed().filter((path) => formatOf(path) === 'env' && !isSampleFile(path))
  return new Map(
    edited.map((path) => {
      const left = new Set(namesIn(draft.read(path)))
      const before = wired.get(path) ?? decodeText(project.originalFile(path)).text
      return [path, new Set(namesIn(before).filter((name) => !left.has(name)))]
    }),
  )
}

export function updateSamples(project: Project, wired: Snapshot): void {
  const { draft } = project
  const departed = departedNames(project, wired)
  if (departed.size === 0) return
  const samples = projectFiles(project.folder, project.env.all()).paths.filter(
    (path) =>
      isSampleFile(path) && /env(?:[._-]|$)/i.test(posix.basename(path)) && !/\.(?:py|sh|json|ya?ml)\b/.test(path),
  )
  for (const [path, gone] of departed) {
    for (const sample of samples.filter((one) => stemOf(one) === stemOf(path)))
      draft.attempt(sample, () => {
        const text = withoutVariables(draft.read(sample), (name) => gone.has(name))
        if (text === draft.read(sample)) return
        draft.write(sample, text)
        if (!text.includes(NOTE)) draft.addLine(sample, NOTE)
      })
  }
}
