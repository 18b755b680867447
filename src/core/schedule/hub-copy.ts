/** Collects what a CronJob reads in the hub's folder, so that a ConfigMap can take the place of that folder. */
import { relative, sep } from 'node:path'
import { isInside } from '../../base/system/programs.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { Hub } from '../../hub/index.ts'
import { certificatesIn } from '../../airflow/ca-text.ts'
import { locateVault } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { HUB_FOLDER } from './cron-job.ts'

/** `kubectl apply` copies an object into an annotation, which holds 256 KiB. JSON and base64 need some room. */
const MAX_SIZE = 180_000

/** Below the hub's folder, where no file of the user's is. */
const EXTRAS = '.plenum/job'

export const CA_COPY: string = `${EXTRAS}/ca.pem`

/** plenum.yaml and the projects' files, by their paths in the hub's folder. */
export function declaredFiles(hub: Hub): Map<string, string> {
  const files = [hub.file, ...hub.projects.flatMap(({ file }) => file ?? [])]
  return new Map(files.map((file) => [relative(hub.folder, file).replaceAll(sep, '/'), file]))
}

export interface CopiedHub {
  /** By their paths in the hub's folder. */
  readonly files: ReadonlyMap<string, Buffer>
  /** The command line, with the paths that the pod has. */
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

/**
 * `recipients` are the files of public keys that `--recipient` names. Returns the reason if the job needs the folder itself.
 * @throws {CommandError}
 */
export async function copyHub(
  open: OpenHub,
  args: readonly string[],
  recipients: readonly string[],
): Promise<CopiedHub | string> {
  const { hub, target } = open
  if (target.kind === 'embedded') return 'it has the embedded store'
  if (target.clientKey !== undefined) return 'the job needs the key of a client certificate'
  const declared = [...declaredFiles(hub)]
  if (!declared.every(([, file]) => isInside(hub.folder, file))) return "a project's file is outside that folder"
  const files = new Map(declared.map(([path, file]) => [path, readStoredFile(file)]))
  const keys = new Map(recipients.map((file, index) => [file, `${EXTRAS}/recipient-${index + 1}`]))
  for (const [file, path] of keys) files.set(path, readStoredFile(file))
  const ca = certificatesIn((await locateVault(open)).connection.caCert)
  if (ca !== undefined) files.set(CA_COPY, Buffer.from(`${ca}\n`))
  if ([...files.values()].reduce((sum, { length }) => sum + length, 0) > MAX_SIZE)
    return 'its files are too large for a ConfigMap'
  const words = args.flatMap((word) => /^(--hub|--recipient)=(.*)$/.exec(word)?.slice(1) ?? word)
  return {
    files,
    args: words.flatMap((word, at) => {
      if (word === '--hub' || words[at - 1] === '--hub') return []
      return words[at - 1] === '--recipient' ? (keys.get(word) ?? word) : word
    }),
    env: {
      ...(target.airflowAddress && { VAULT_ADDR: target.airflowAddress }),
      ...(ca && { VAULT_CACERT: `${HUB_FOLDER}/${CA_COPY}` }),
    },
  }
}
