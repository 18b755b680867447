/** Checks with the probe that a release's pods no longer need the values that `--remove-old` removes. */
import { variableOfOption } from '../../../airflow/option-variables.ts'
import { fingerprint, fingerprintKey } from '../../../base/sensitive/index.ts'
import { VOLUME } from '../../../core/kubernetes/pod-setup.ts'
import { requireServed } from '../../../core/probe/served.ts'
import { verifyWithCredentials } from '../../../core/reconcile/verify-roles.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { findPodWorkloads } from '../../../core/workloads/pods.ts'
import { accessOf, optionKey } from '../../../hub/index.ts'
import type { ReleaseFacts } from '../survey/chart-names.ts'
import type { LiveRelease } from '../survey/live-release.ts'
import { someOf, stillNeeded } from '../model/step.ts'
import type { Planned } from '../plan/plan.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * Requires that every workload gets Vault's current values from Vault. At the stage `before`, what this run imports is
 * not in Vault yet. Returns the names of the workloads.
 * @throws {CommandError | VaultError}
 */
export async function requirePodsServed(
  planned: Planned,
  stage: 'before' | 'imported',
  { observer, signal }: OperationOptions,
): Promise<string[]> {
  const { live, release, early, stores } = planned.survey
  const hub = stage === 'before' ? early : planned.hub
  if (live === undefined || release === undefined) throw new Error('the release was not read')
  await requireNoOldPods(live, release)
  const [key, access] = [fingerprintKey(), accessOf(hub.hub, hub.target)]
  const { lookups } = await withVault({
    hub,
    observer,
    signal,
    work: (endpoint, user) => verifyWithCredentials(hub, { access, endpoint, key, user, observer, signal }),
  })
  const entries = lookups.filter(({ kind, id }) =>
    kind === 'env'
      ? planned.env.leaving?.includes(id)
      : kind !== 'option' && (stage === 'imported' || stores.vault.has(`${kind}:${id}`)),
  )
  const verify = `run ${plenum('verify --kubectl', hub.environment)} for details`
  const options = [...planned.options.switched].map(([option, value]) => {
    const id = hub.hub.airflow.options.get(option)
    const isStored = id !== undefined && (stage === 'imported' || stores.vault.has(`secret:${id}`))
    return { option, digest: fingerprint(value, key), path: isStored ? optionKey(hub.hub, id) : null }
  })
  const order = {
    key: key.reveal().toString('hex'),
    folder: hub.hub.vault.projects,
    options: options.map(({ option, path }) => [option, variableOfOption(option), path]),
  }
  const answers = await requireServed(hub, {
    entries,
    key,
    lookups,
    extension: { module: 'compare_options', order, timeoutMs: 60_000 },
    findWorkloads: () => findPodWorkloads(hub, live.kubectl, { ...release, release: release.name, signal }),
    refuse: (why, hint) => stillNeeded(why, hint === undefined ? verify : `${hint}\n${verify}`),
    observer,
    signal,
  })
  for (const { workload, records } of answers)
    for (const { option, digest, path } of options) {
      const {
        now = digest,
        stored,
        failure = 'missing or different',
      } = records.find((one) => one['option'] === option) ?? {}
      const keep = `to leave this option with the chart, pass --except ${option}`
      if (now !== digest) throw stillNeeded(`${workload} runs with another ${option} than its Secret has now`, keep)
      if (path !== null && stored !== digest)
        throw stillNeeded(`${workload} does not get ${option} from Vault (${String(failure)})`, keep)
    }
  return answers.map(({ workload }) => workload)
}

/** The probe enters neither running tasks nor terminating workers, which finish their tasks with the old settings. */
async function requireNoOldPods({ kubectl }: LiveRelease, { name, namespace }: ReleaseFacts): Promise<void> {
  const printed = await kubectl.run([
    'get',
    'pods',
    `--namespace=${namespace}`,
    `--selector=release=${name},component in (scheduler,worker)`,
    '--field-selector=status.phase!=Succeeded,status.phase!=Failed',
    String.raw`--output=jsonpath={range .items[*]}{.metadata.name} {.spec.volumes[*].name}{"\n"}{end}`,
  ])
  const pods = (printed.reveal().match(/.+/g) ?? []).map((line) => line.split(' '))
  const old = pods.flatMap(([pod = '', ...volumes]) => (volumes.includes(VOLUME) ? [] : pod))
  // A release that was connected by hand may have no such volume.
  if (old.length > 0 && old.length < pods.length)
    throw stillNeeded(`pods without Vault's settings are still running: ${someOf(old)}`)
}
