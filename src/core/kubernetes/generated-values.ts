/** Computes the chart values that come from plenum.yaml alone. They are all maps, so Helm can merge them. Pure. */
import { hash } from 'node:crypto'
import { BACKEND, PLENUM_BACKEND } from '../../airflow/settings.ts'
import type { Json } from '../../base/sensitive/index.ts'
import type { ValueChange } from './chart.ts'
import { chartCa } from './chart-ca.ts'
import { kubernetesYaml } from './kubernetes-yaml.ts'
import { packageZip } from './package-zip.ts'
import { ZIP_KEY } from './pod-package.ts'
import type { PodPackage, PodSetup } from './pod-setup.ts'

export function generatedChanges(setup: PodSetup, values: Json): ValueChange[] {
  const { central, package: python } = setup
  return [
    ...central.settings.map(({ section, key, value }) => ({
      keys: ['config', section, key],
      // See the invariant in pod-package.ts.
      value: python?.setsBackend === true && value === PLENUM_BACKEND ? BACKEND : value,
    })),
    ...chartCa(setup.ca, values).changes,
    ...(python === undefined ? [] : [{ keys: ['extraSecrets', python.secret], value: secretOf(setup, python) }]),
  ]
}

function secretOf(setup: PodSetup, { files }: PodPackage): Json {
  return {
    // A rollback does not restore a hook.
    useHelmHooks: false,
    annotations: {
      // During a rollback, the scheduler that is about to stop still starts task pods that mount the Secret.
      'helm.sh/resource-policy': 'keep',
      'argocd.argoproj.io/sync-options': 'PruneLast=true',
      'plenum/settings': settingsDigest(setup),
    },
    stringData: kubernetesYaml(files),
    data: `${ZIP_KEY}: ${packageZip()}\n`,
  }
}

/** Covers everything in the generated values except Plenum's code. */
export function settingsDigest({ central, ca, package: python }: PodSetup): string {
  return `sha256-${hash('sha256', JSON.stringify([central.settings, ca, python?.files])).slice(0, 16)}`
}

/** Checks whether the text of generated values gives the pods this variable, by name or through Vault's lists. */
export function deliversVariable(text: string, name: string): boolean {
  return text.includes('"lists": [') || text.includes(`"name": "${name}"`)
}
