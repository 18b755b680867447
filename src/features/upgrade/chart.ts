/**
 * Gives a Helm chart from any release today's wiring, by letting adopt write it. Adopt's undo record covers the edits, so
 * `plenum adopt --undo` still reaches the original files.
 */
import { jsonObjectOf, POD_FILES } from '../../airflow/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { textAt } from '../../core/kubernetes/chart.ts'
import { deliversVariable } from '../../core/kubernetes/generated-values.ts'
import { packageZip } from '../../core/kubernetes/package-zip.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { silent, warn } from '../../core/runtime/observer.ts'
import { HUB_FILE, type OpenHub, openHub } from '../../core/runtime/open-hub.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import { keepsOwnLogin } from '../../hub/index.ts'
import { isMapping, valueAt } from '../../hub/value.ts'
import {
  adopt,
  type AdoptOptions,
  backendSettings,
  changeValues,
  chartValues,
  type Project,
  projectOf,
} from '../adopt/index.ts'
import type { Migration } from './migration.ts'

export const rewireChart: Migration = async ({ options, observer, signal }) => {
  const open = openHub(options, silent, 'unchecked')
  if (open.target.kind !== 'remote' || keepsOwnLogin(open.target)) return undefined
  const project = projectOf(open, { prefersChart: true })
  if (project.deployment.chart?.isOfficial !== true) return undefined
  const values = chartValues(project.draft, project.deployment)
  const hasOldSecret = secretsIn(values).some(isOldSecret)
  const { chartValues: path } = open.target
  const generated = path && (open.files.read(project.at(path))?.toString() ?? '')
  if (!(hasOldSecret || lacksPackage(open, generated)) || !servesEnvironment(project, values, open)) return undefined
  requireNoNewVariables(open, generated ?? '', hasOldSecret)
  if (hasOldSecret) await requireDeclaredCa(open)

  const rewiring: AdoptOptions = {
    ...options,
    ...recordedNames(project, open),
    signal,
    prefersChart: true,
    baseline: {
      hub: (text) => text,
      files(old) {
        removeOldSecret(old)
        removePage(old)
      },
    },
    skip: ['secrets', 'database', 'code', 'proof'],
    allowDirty: true,
    observer: silent,
    show: () => undefined,
    mayRun: async () => false,
    approve: async () => true,
    givesConsent: false,
  }
  const { files, vault, remarks, left } = await adopt(project.folder, { ...rewiring, dryRun: true })
  if (files.length === 0)
    throw new CommandError('upgrade-unfinished', `cannot update the chart: ${left[0]?.text ?? 'nothing to edit'}`)
  for (const { where, text, isDetail } of remarks) if (isDetail !== true) warn(observer, `${where}: ${text}`)
  return {
    changes: [
      `update the chart's secrets backend: edit ${files.map(({ path }) => path).join(', ')}`,
      ...(vault.length === 0 ? [] : [`write ${abridged(vault, 6)} to Vault`]),
    ],
    async run() {
      const done = await adopt(project.folder, { ...rewiring, dryRun: false })
      const steps = [...done.left, ...done.notes.filter(({ kind }) => kind === 'wiring')]
      const lines = steps.flatMap(({ text, commands }) => [text, ...commands.map((command) => `  ${command}`)])
      return done.next.length === 0
        ? lines
        : [...lines, 'Commit the edits, and upgrade the release:', ...done.next.map((command) => `  ${command}`)]
    },
  }
}

/** Before 0.4.0, pods got no package. A hub that chose the wheel or the provider still needs none. */
function lacksPackage({ hub, lacksBackendKey }: OpenHub, generated: string | undefined): boolean {
  if (lacksBackendKey === true) return true
  return generated === undefined ? hub.airflow.backend === 'plenum' : !generated.includes(packageZip())
}

/** @throws {CommandError} if the values could be those of several environments */
function servesEnvironment({ deployment }: Project, values: Json, { hub, target, environment }: OpenHub): boolean {
  if (target.kind !== 'remote') return false
  const settings = backendSettings(values).map(({ value }) => value)
  const url = settings.map((one) => jsonObjectOf(one)?.['url']).find((one) => one !== undefined)
  if (url !== undefined) return target.airflowAuth !== undefined && url === (target.airflowAddress ?? target.address)
  // With AppRole, Vault's address is in a Secret.
  if (!secretsIn(values).some(isOldSecret) && !settings.some((one) => one.includes(POD_FILES.folder))) return false
  if (target.airflowLocation !== undefined) return target.airflowLocation.kubernetes !== undefined
  if ([...hub.environments.values()].filter(({ kind }) => kind === 'remote').length === 1) return true
  throw new CommandError(
    'upgrade-unfinished',
    `cannot tell whether ${deployment.files.at(-1)} belongs to environment ${environment}`,
    { hint: `set environments.${environment}.airflow_location in ${HUB_FILE}, and run ${plenum('upgrade')} again` },
  )
}

/** A variable from Vault could replace one that only the running pods show. */
function requireNoNewVariables({ hub }: OpenHub, generated: string, hasOldSecret: boolean): void {
  const names = envVarsOf(hub, { kind: 'airflow' }).flatMap(({ name }) =>
    deliversVariable(generated, name) ? [] : name,
  )
  if (names.length === 0) return
  const compare = `run ${plenum('adopt --allow-dirty --kubectl')}, which first compares them with the pods' values`
  throw new CommandError('upgrade-unfinished', `the pods would get new variables from Vault: ${abridged(names, 6)}`, {
    hint: hasOldSecret
      ? `upgrade without \`env_vars\` in ${HUB_FILE}. Then put that key back, and ${compare}`
      : `${compare}. Then run ${plenum('upgrade')} again`,
  })
}

const secretsIn = (values: Json): readonly Json[] => [valueAt(values, ['secret']) ?? []].flat()

/** 0.1.1 passed the kwargs of an AppRole login as a variable. Today's pods mount the same Secret. */
function isOldSecret(item: Json): boolean {
  return (
    textAt(item, ['envName']) === 'AIRFLOW__SECRETS__BACKEND_KWARGS' &&
    textAt(item, ['secretName']) === 'plenum-airflow'
  )
}

/** Leaves the setting by which adopt knows that the pods already read this Vault. */
function removeOldSecret({ draft, deployment }: Project): void {
  const secrets = secretsIn(chartValues(draft, deployment))
  if (!secrets.some(isOldSecret)) return
  changeValues(draft, deployment, [
    { keys: ['secret'], value: secrets.filter((item) => !isOldSecret(item)) },
    { keys: ['config', 'secrets', 'backend_kwargs_cmd'], value: `cat ${POD_FILES.folder}/${POD_FILES.kwargs}` },
  ])
}

/** Up to 0.4.0, these settings were for Plenum's own page in Airflow. */
function removePage({ draft, deployment }: Project): void {
  const own = valueAt(chartValues(draft, deployment), ['config', 'plenum'])
  if (!isMapping(own) || own['page'] === undefined) return
  const isAll = Object.keys(own).every((key) => ['page', 'ui_url'].includes(key))
  const paths = isAll ? [[]] : [['page'], ['ui_url']]
  changeValues(
    draft,
    deployment,
    paths.map((path) => ({ keys: ['config', 'plenum', ...path], value: undefined })),
  )
}

/** 0.1.1 took the pods' CA from the shell, and left no trace of it in the values. */
async function requireDeclaredCa(open: OpenHub): Promise<void> {
  const { target, environment } = open
  const { caCert, skipVerify } = (await endpointOf(open)).connection
  if (target.kind === 'remote' && target.caCert === undefined && (caCert !== undefined || skipVerify === true))
    throw new CommandError('vault-setting', `the pods get Vault's CA only from ${HUB_FILE}, which declares none`, {
      hint: `commit the CA certificate, and set ca_cert under environments.${environment}.vault in ${HUB_FILE}`,
    })
}

const RECORDED_COMMAND = /^# Plenum takes the release from this line: helm upgrade --install (\S+) \S+ -n (\S+)/m

/** 0.1.2 recorded the release's name and namespace in a comment. Adopt puts them into plenum.yaml. */
function recordedNames({ draft, deployment }: Project, open: OpenHub): Pick<AdoptOptions, 'release' | 'namespace'> {
  const [, release, namespace] = RECORDED_COMMAND.exec(draft.read(deployment.files.at(-1) ?? '')) ?? []
  const known = open.target.airflowLocation?.kubernetes
  return { release: known?.release ?? release, namespace: known?.namespace ?? namespace }
}
