/**
 * Warns about generated manifests that contain an outdated copy of the hub's files. Does not check the cluster.
 */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { redeployHint } from '../../hub/formats/heartbeat-format.ts'
import { TIMER } from '../../hub/index.ts'
import { certificatesIn } from '../../airflow/ca-text.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { outdatedFolder } from './declarations.ts'
import { CA_COPY, declaredFiles } from './hub-copy.ts'
import { copyIn } from './pod.ts'
import { jobName } from './write.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The jobs that can use a copy of the hub's files. The other jobs mount the hub's folder. */
const WITH_COPY = [TIMER.backup, TIMER.rotate]

export function warnOfOutdatedJobs(open: OpenHub, { connection }: Endpoint, observer: Observer): void {
  const folder = outdatedFolder(open)
  if (folder !== undefined) warn(observer, folder, redeployHint(), 'job-outdated')
  for (const job of WITH_COPY) {
    const manifest = join(dirname(open.hub.file), 'schedule', `${jobName(open, job)}.yaml`)
    const copyOf = existsSync(manifest) ? copyIn(readStoredFile(manifest, MAX_RECORD_SIZE).toString()) : undefined
    if (copyOf === undefined) continue
    const outdated = [...declaredFiles(open.hub)]
      .filter(([path, file]) => existsSync(file) && copyOf(path)?.equals(readStoredFile(file)) !== true)
      .map(([path]) => path)
    const [ca, copied] = [connection.caCert, copyOf(CA_COPY)?.toString()].map(certificatesIn)
    if (ca !== undefined && copied !== undefined && ca !== copied) outdated.push("Vault's CA")
    if (outdated.length > 0)
      warn(
        observer,
        `the CronJob in ${shown(manifest)} has an outdated copy of ${outdated.join(', ')}`,
        `run the job's ${plenum(job)} command again with \`--schedule kubernetes\`, then apply the manifests`,
        'job-outdated',
      )
  }
}
