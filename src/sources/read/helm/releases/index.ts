/**
 * Reads the Helm releases that a repository declares: in `helm` commands, and for Argo CD, Flux, helmfile and
 * Kustomize. Pure.
 *
 * Invariant: no template is rendered. A computed name is unknown, and values that cannot be found are listed as unread.
 */
import { posix } from 'node:path'
import { helmCommands } from './commands.ts'
import {
  agreed,
  type Declaration,
  fileLayer,
  GENERATED,
  isComputed,
  type Layer,
  literalName,
  literalNamespace,
  type Parameter,
  type RepositoryFiles,
} from './declaration.ts'
import { fluxReleases } from './flux.ts'
import { chainsAbove, KUSTOMIZATION, mergePatches, otherPatches, overlaysOf, type Repository } from './overlays.ts'
import {
  documentsIn,
  firstText,
  inlineSource,
  type KeyedNode,
  nodesAt,
  type Section,
  sectionsOf,
  textsAt,
} from './sections.ts'

const YAML = /\.ya?ml(?:\.gotmpl)?$|Kustomization$/
/** A template or sample, such as `app.tmpl.yaml`, is no second release if `app.yaml` exists. */
const SAMPLE = /\.(?:tmpl|tpl|template|example|sample)(?=\.ya?ml$)/
const DECLARES = /^kind: *["']?(?:Application|HelmRelease|Kustomization)|^releases:/m

export function declaredReleases(files: RepositoryFiles): Declaration[] {
  const parsed = new Map<string, KeyedNode[]>()
  const documents = (path: string): KeyedNode[] => {
    const found = parsed.get(path) ?? (YAML.test(path) ? documentsIn(files, path) : [])
    parsed.set(path, found)
    return found
  }
  const all = files.paths
    .filter((path) => KUSTOMIZATION.test(path) || (YAML.test(path) && DECLARES.test(files.read(path) ?? '')))
    .filter((path) => !SAMPLE.test(path) || !files.paths.includes(path.replace(SAMPLE, '')))
    .flatMap(documents)
  const repository = { ...files, documents, overlays: all.flatMap(overlaysOf) }
  const ofTools = all.flatMap(sectionsOf).flatMap((section) => READERS[section.format](repository, section))
  return [...ofTools, ...helmCommands(files)].map((one) => withoutGenerated(withChartDefaults(files, one)))
}

function withoutGenerated(declaration: Declaration): Declaration {
  const isGenerated = (one: Layer): boolean => GENERATED.test('file' in one ? one.file : one.unread)
  const last = declaration.layers.findLast((one) => 'file' in one || isGenerated(one))
  const layers = declaration.layers.filter((one) => !isGenerated(one))
  return last !== undefined && isGenerated(last)
    ? { ...declaration, layers, listsGenerated: true }
    : { ...declaration, layers }
}

const READERS: Record<Section['format'], (repository: Repository, section: Section) => Declaration[]> = {
  argo: argoReleases,
  flux: fluxReleases,
  helmfile: helmfileReleases,
  kustomize: kustomizeReleases,
  // Only the values are read, by `plenum import helm` and `plenum doctor`.
  k3s: () => [],
}

/** A chart in the repository brings its own values.yaml. */
function withChartDefaults({ paths }: RepositoryFiles, declaration: Declaration): Declaration {
  const { chart, layers } = declaration
  const file = posix.join(chart, 'values.yaml')
  const isListed = layers.some((one) => 'file' in one && one.file === file)
  return chart.startsWith('./') && paths.includes(file) && !isListed
    ? { ...declaration, layers: [{ file }, ...layers] }
    : declaration
}

function localChart({ paths }: RepositoryFiles, folder: string): string | undefined {
  return paths.includes(posix.join('.', folder, 'Chart.yaml')) ? `./${posix.join('.', folder, '.')}` : undefined
}

function parameterOf(item: KeyedNode): Parameter {
  const [value] = textsAt(item, 'value')
  return { path: firstText(item, 'name'), value: value === undefined || isComputed(value) ? undefined : value }
}

/** One declaration may stand for several releases. Without a templated path, they all get the same values. */
function unlessTemplated(layers: readonly Layer[], what: string): Layer[] {
  return layers.some((one) => 'pattern' in one)
    ? []
    : [{ unread: `${what} (which may deploy these values more than once)` }]
}

function argoReleases(repository: Repository, { document, node, chart, inline }: Section): Declaration[] {
  const [application = document] = nodesAt(document, 'spec.template')
  const isPackaged = firstText(node, 'chart') !== ''
  const local = isPackaged || chart === '' ? undefined : localChart(repository, chart)
  if (!isPackaged && local === undefined && nodesAt(node, 'helm').length === 0) return []
  const references = textsAt(application, 'spec.sources.*.ref').map((name) => `$${name}/`)
  const files = textsAt(node, 'helm.valueFiles.*').flatMap((path): Layer[] => {
    const root = [...references, '/'].find((one) => path.startsWith(one))
    // Without `$ref`, the file is part of the chart's package.
    if (isPackaged && root === undefined && !/\$|:\//.test(path)) return []
    const layer = fileLayer(
      repository,
      root === undefined ? posix.join(chart, path) : posix.join('.', path.slice(root.length)),
    )
    const isOptional = firstText(node, 'helm.ignoreMissingValueFiles') === 'true'
    return isOptional && 'unread' in layer && !/\*| URL/.test(layer.unread) ? [] : [layer]
  })
  const file = document.file.path
  const isTemplate = application !== document || /(?:^|\/)templates\//.test(file)
  const object = [firstText(document, 'kind'), firstText(document, 'metadata.name')] as const
  const patching = chainsAbove(repository.overlays, file)
    .flat()
    .filter(
      (one) =>
        one.renames ||
        mergePatches(repository, one, ...object).length > 0 ||
        otherPatches(repository, one, ...object).some(({ text }) => /helm|namespace|\/metadata\/name/.test(text)),
    )
  const patchedIn = [...patching.map((one) => one.file), ...nodesAt(document, 'spec.templatePatch').map(() => file)]
  const isPatched = patchedIn.length > 0
  return [
    {
      tool: 'argo',
      file,
      release: isPatched
        ? undefined
        : literalName(firstText(node, 'helm.releaseName') || firstText(application, 'metadata.name')),
      namespace: isPatched ? undefined : literalNamespace(firstText(application, 'spec.destination.namespace')),
      chart: local ?? chart.replace(/^\.\//, ''),
      repository: isPackaged ? firstText(node, 'repoURL') : '',
      version: isPackaged ? firstText(node, 'targetRevision') : '',
      // `valuesObject` replaces `values`: the two are not merged.
      layers: [
        ...files,
        ...inline.slice(0, 1).map((one) => ({ ...inlineSource(one), isTemplate })),
        ...(application === document ? [] : unlessTemplated(files, `the generators in ${file}`)),
        ...patchedIn.map((one) => ({ unread: `a patch in ${one}` })),
      ],
      parameters: nodesAt(node, 'helm.parameters.*', 'helm.fileParameters.*').map(parameterOf),
    },
  ]
}

function helmfileReleases(repository: Repository, { document, node, chart }: Section): Declaration[] {
  if (firstText(node, 'installed') === 'false') return []
  const file = document.file.path
  const beside = (path: string): string => posix.join(file, '..', path)
  const values = nodesAt(node, 'values.*').map((one) =>
    one.node.kind === 'scalar'
      ? fileLayer(repository, beside(one.node.text))
      : { ...inlineSource(one), isTemplate: true },
  )
  const hasEnvironments = repository
    .documents(file)
    .flatMap((one) => nodesAt(one, 'environments'))
    .some((one) => one.node.kind === 'map' && one.node.entries.size > 1)
  // The file's own `namespace` overrides that of each release.
  const [namespace] = [...repository.documents(file), node].flatMap((one) => textsAt(one, 'namespace'))
  return [
    {
      tool: 'helmfile',
      file,
      release: literalName(firstText(node, 'name')),
      namespace: literalNamespace(namespace),
      chart: localChart(repository, beside(chart)) ?? chart.replace(/^\.\//, ''),
      repository: '',
      version: firstText(node, 'version'),
      layers: [
        ...nodesAt(node, 'inherit', 'valuesTemplate').map(() => ({ unread: `a release template in ${file}` })),
        ...values,
        ...(hasEnvironments ? unlessTemplated(values, `the environments in ${file}`) : []),
        ...nodesAt(node, 'secrets').map(() => ({ unread: `the release's secrets in ${file}` })),
      ],
      parameters: nodesAt(node, 'set.*', 'setString.*', 'setTemplate.*').map(parameterOf),
    },
  ]
}

function kustomizeReleases(repository: Repository, { document, node, chart, inline }: Section): Declaration[] {
  const { path } = document.file
  const filesAt = (keys: string): Layer[] =>
    textsAt(node, keys).map((one) => fileLayer(repository, posix.join(path, '..', one)))
  const [main, own, how] = [filesAt('valuesFile'), inline.map(inlineSource), firstText(node, 'valuesMerge')]
  const first = how === 'merge' ? [...own, ...main] : how === 'replace' && own.length > 0 ? own : [...main, ...own]
  const folder = posix.join(path, '..', firstText(document, 'helmGlobals.chartHome') || 'charts', chart)
  return chainsAbove(repository.overlays, path).map((above) => {
    const chain = [...overlaysOf(document), ...above]
    const { tool, file } = chain.at(-1) ?? { tool: 'kustomize', file: path }
    // Which of two namespaces applies to a chart's objects depends on the version of Kustomize.
    const namespaces = [firstText(node, 'namespace'), ...chain.map((one) => one.namespace)].filter((one) => one !== '')
    const renaming = chain.filter(({ renames }) => renames)
    return {
      tool,
      file,
      release: renaming.length > 0 ? undefined : literalName(firstText(node, 'releaseName')),
      namespace: literalNamespace(agreed(namespaces)),
      // With a `repo`, a chart in the folder is only a download.
      chart: (firstText(node, 'repo') === '' ? localChart(repository, folder) : undefined) ?? chart,
      repository: firstText(node, 'repo'),
      version: firstText(node, 'version'),
      layers: [
        ...first,
        ...filesAt('additionalValuesFiles.*'),
        ...renaming.map((one) => ({ unread: `the name prefix or suffix in ${one.file}` })),
      ],
      parameters: [],
    }
  })
}
