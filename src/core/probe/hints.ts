/** The advice of the probe that depends on how Airflow runs. Pure. */
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { plenum } from '../../base/findings/command-line.ts'

const adoptHint = (): string =>
  `run ${plenum('adopt --allow-dirty')}, then upgrade the release with the generated values file`
const removeOld = (): string => `run ${plenum('adopt --remove-old')}`

type Topic =
  | 'recreate'
  | 'renew'
  | 'commandFiles'
  | 'noPackage'
  | 'unloaded'
  | 'unlisted'
  | 'removeRows'
  | 'removeVariables'
  | 'deliverWriter'
  | 'writerLogin'
  | 'backend'

const advice = (): Readonly<Record<Topic, readonly [usual: string, forPods: string]>> => ({
  recreate: [
    'A container gets new settings only when it is recreated (`docker compose up -d`, `helm upgrade`)',
    'A pod gets new settings only when the release is upgraded',
  ],
  renew: [
    `If Airflow's credentials are outdated, run ${plenum('up')}, deliver the role's credential folder to Airflow or its agent, and restart Airflow; a host that has joined needs a new invitation instead`,
    `Run ${plenum('verify --kubectl')} to check the service accounts. With AppRole, update the role's Secret as ${plenum('airflow config helm')} says`,
  ],
  commandFiles: [
    `check that the command's files exist there (${plenum('up')} writes them), and that Airflow's user can read them`,
    `check that the pod mounts the role's Secret, which ${plenum('airflow config helm')} describes`,
  ],
  noPackage: [
    `run ${plenum('up')}, and give Airflow the PYTHONPATH that ${plenum('airflow config')} prints, or install the wheel plenum-airflow`,
    `install the wheel plenum-airflow in the image. Or set \`airflow.backend: plenum\`, and ${adoptHint()}`,
  ],
  unloaded: [
    `run ${plenum('up')}, give Airflow the PYTHONPATH that ${plenum('airflow config')} prints (/run/plenum in an adopted compose project), and recreate Airflow. This needs Airflow 2.6.2 or later`,
    adoptHint(),
  ],
  unlisted: [
    `run ${plenum('apply')} to publish it. If Airflow had no variable before, or has an earlier release's files, also run ${plenum('up')}, unless its host has joined. Then restart Airflow`,
    `run ${plenum('apply')} to publish it. If the pods had no variable before, or have an earlier release's files, also ${adoptHint()}`,
  ],
  removeRows: [
    `remove them with ${plenum('adopt --remove-rows')} or ${plenum('import finish airflow-db')}, which keep the rows that DAGs list`,
    `${removeOld()}, which keeps the rows that DAGs list`,
  ],
  removeVariables: [
    "remove them from Airflow's environment, and restart or recreate Airflow",
    `${removeOld()}, then upgrade the release`,
  ],
  deliverWriter: [
    `run ${plenum('up')} (for a joined host, pull there and apply), and restart Airflow. Under Compose, run \`docker compose up -d\`, and if that does not help, ${plenum('adopt --allow-dirty')} first`,
    adoptHint(),
  ],
  writerLogin: [`run ${plenum('up')}, or ${plenum('apply')} for a joined host`, `run ${plenum('apply')}`],
  backend: [
    `under Compose, run ${plenum('adopt --allow-dirty')}. Otherwise start Airflow with ${plenum('run')}, or install the wheel plenum-airflow (docs/reference/secrets-backend.md)`,
    `${adoptHint()}. Or install the wheel plenum-airflow in the image, and set \`airflow.backend: wheel\``,
  ],
})

export function restartHint(command?: string): string {
  const how = command === undefined ? 'restart Airflow' : `run \`${command}\``
  return `${how}, because each process reads its environment variables and keys when it starts`
}

export function usualHint(name: Topic): string {
  return advice()[name][0]
}

export function withPodHint(check: CheckResult): CheckResult {
  const { hint } = check
  if (hint === null) return check
  return {
    ...check,
    hint: Object.values(advice()).reduce<string>((all, [usual, own]) => all.replace(usual, own), hint),
  }
}
