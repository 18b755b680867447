/** The command that deploys a release's values. */
import { posix } from 'node:path'
import { shellQuote } from '../../../airflow/index.ts'
import type { ReleaseFacts } from '../survey/chart-names.ts'
import { EXPORTS } from '../survey/database.ts'
import { CHOSEN_FILES } from '../model/chart/chart-search.ts'
import { type Item, someOf } from '../model/step.ts'
import type { Project } from '../project/project.ts'

/** Records `--file` as a comment in the last values file, for later runs. Returns the line. */
export function recordChosenFiles({ draft, deployment: { files } }: Project): string {
  const file = files.at(-1) ?? ''
  const line = CHOSEN_FILES + JSON.stringify(files)
  if (!draft.read(file).includes(line)) {
    draft.write(file, draft.read(file).replace(new RegExp(`^${CHOSEN_FILES}.*\\r?\\n?`, 'm'), ''))
    draft.addLine(file, line)
  }
  return `${line}\n`
}

/** `unlisted` has the files that deploy the release, and to which adopt could not add the generated values. */
export function listingSteps(project: Project, generated: string, unlisted: readonly string[]): Item[] {
  const { tool = 'helm' } = project.deployment.chart?.declaredIn ?? {}
  const isNew = project.originalFile(generated).bytes.length === 0
  const needed = `New pods cannot start without ${generated}`
  if (tool !== 'helm' && unlisted.length > 0)
    return [['left', 'wiring', `${needed}. In ${someOf(unlisted)}, ${LISTINGS[tool].replaceAll('FILE', generated)}`]]
  const where = unlisted.length > 0 ? `in ${someOf(unlisted)}, and wherever else` : 'wherever'
  const text = `${needed}. Give it to Helm last (-f ${shellQuote(generated)}) ${where} you deploy the release`
  return tool === 'helm' && (unlisted.length > 0 || isNew) ? [['notes', 'wiring', text]] : []
}

const LISTINGS = {
  argo: 'add the path of FILE to the end of `helm.valueFiles`',
  helmfile: "add the path of FILE to the end of the release's `values`",
  kustomize: 'add the path of FILE to the end of `additionalValuesFiles`',
  flux: "add `{ name: plenum-values, files: [values.yaml=PATH], options: { disableNameSuffixHash: true } }` to `configMapGenerator`, with the path of FILE. Then add `{ kind: ConfigMap, name: plenum-values }` to the end of the HelmRelease's `valuesFrom`",
}

export function upgradeCommand(project: Project, facts: ReleaseFacts, generated: string | undefined): string {
  const { files, chart } = project.deployment
  const { tool = 'helm', file = '' } = chart?.declaredIn ?? {}
  const changed = [
    ...new Set([...project.draft.changed().filter((path) => !EXPORTS.some((one) => one === path)), ...files.slice(-1)]),
  ]
  const push = `git add ${changed.map(shellQuote).join(' ')} && git commit -m 'Read Airflow secrets from Vault' && git push`
  switch (tool) {
    case 'helm':
      return helmCommand(project, facts, [...files, ...(generated === undefined ? [] : [generated])])
    case 'argo':
      return `${push}  # then ${changed.includes(file) ? 'apply the Application unless Argo CD manages it, and ' : ''}let Argo CD sync`
    case 'flux':
      return `${push}  # then let Flux reconcile`
    case 'helmfile':
      return `helmfile -f ${shellQuote(file)} -l name=${facts.name} apply  # with your usual --environment`
    case 'kustomize':
      return `kubectl kustomize --enable-helm ${shellQuote(posix.dirname(file))} | kubectl -n ${facts.namespace} apply -f -  # or commit and push, if a GitOps tool deploys it`
  }
}

function helmCommand(
  { deployment: { chart } }: Project,
  { name, namespace }: ReleaseFacts,
  files: readonly string[],
): string {
  const { source = 'apache-airflow/airflow', version } = chart ?? {}
  const isLocal = source.startsWith('./')
  const pinned = version === undefined || isLocal ? [] : ['--version', version]
  const words = [name, source, ...pinned, '-n', namespace, ...files.flatMap((file) => ['-f', file])]
  const usual = isLocal || pinned.length > 0 ? '--set' : '--version and --set'
  return `helm upgrade --install ${words.map(shellQuote).join(' ')}  # with your usual ${usual}`
}
