/**
 * Collects the hub files that a CronJob or the maintenance service needs, so that it can run without the hub's folder.
 */
import { relative, resolve, sep } from 'node:path'
import { isAgeRecipient } from '../../base/encryption/encrypt.ts'
import { isInside } from '../../base/system/programs.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { Hub } from '../../hub/index.ts'
import { certificatesIn } from '../../airflow/ca-text.ts'
import { locateVault } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { HUB_FOLDER } from './pod.ts'

/**
 * The maximum total size of the copied files, in bytes. `kubectl apply` stores the whole ConfigMap in an annotation,
 * which must fit in 256 KiB after JSON and base64 encoding.
 */
const MAX_SIZE = 180_000

/**
 * The subfolder for files that Plenum adds to the job's copy of the hub. It is under `.plenum` to avoid collisions with
 * the user's files.
 */
const EXTRAS = '.plenum/job'

export const CA_COPY: string = `${EXTRAS}/ca.pem`

/** Returns plenum.yaml and the project files, keyed by their path relative to the hub's folder. */
export function declaredFiles(hub: Hub): Map<string, string> {
  const files = [hub.file, ...hub.projects.flatMap(({ file }) => file ?? [])]
  return new Map(files.map((file) => [relative(hub.folder, file).replaceAll(sep, '/'), file]))
}

export function fitsConfigMap(files: ReadonlyMap<string, Buffer>): boolean {
  return [...files.values()].reduce((sum, { length }) => sum + length, 0) <= MAX_SIZE
}

/** A hub on disk, or as of a commit. */
export type HubSources = Pick<OpenHub, 'hub' | 'target' | 'environment' | 'files'>

/** Returns the absolute paths of the files that the maintenance service reads. No file of values is among them. */
export function serviceSources(sources: HubSources): Record<'declarations' | 'keys' | 'scripts', string[]> {
  const { hub, target, environment, files } = sources
  const isScript = (file: string): boolean => files.read(file)?.slice(0, 2).toString() === '#!'
  const at = (path: string): string => resolve(hub.folder, path)
  const words = hub.entries.flatMap(({ rotate }) => (rotate?.by === 'command' ? rotate.command : []))
  return {
    declarations: [...declaredFiles(hub).values(), hub.overrides?.get(environment)?.file ?? []].flat(),
    keys: (target.maintenance?.backup?.recipients ?? []).filter((one) => !isAgeRecipient(one)).map(at),
    scripts: words.map(at).filter((file) => isInside(hub.folder, file) && isScript(file)),
  }
}

export interface CopiedHub {
  /** The file contents, keyed by path relative to the hub's folder. */
  readonly files: ReadonlyMap<string, Buffer>
  /** The command's arguments, with paths rewritten for the pod. */
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

/**
 * Collects the files, arguments and variables for a ConfigMap copy of the hub. `recipients` are the public key files
 * passed with `--recipient`. If the job cannot use a copy and must mount the hub's folder, returns the reason as a
 * string.
 * @throws {CommandError}
 */
export async function copyHub(
  open: OpenHub,
  args: readonly string[],
  recipients: readonly string[],
): Promise<CopiedHub | string> {
  const { hub, target } = open
  if (target.kind !== 'remote') return "the hub's folder contains the embedded server's data"
  if (target.clientKey !== undefined) return 'the job needs the key of a client certificate'
  const declared = [...declaredFiles(hub)]
  if (!declared.every(([, file]) => isInside(hub.folder, file))) return "a project file is outside the hub's folder"
  const files = new Map(declared.map(([path, file]) => [path, readStoredFile(file)]))
  const keys = new Map(recipients.map((file, index) => [file, `${EXTRAS}/recipient-${index + 1}`]))
  for (const [file, path] of keys) files.set(path, readStoredFile(file))
  const ca = certificatesIn((await locateVault(open)).connection.caCert)
  if (ca !== undefined) files.set(CA_COPY, Buffer.from(`${ca}\n`))
  if (!fitsConfigMap(files)) return "the hub's files are too large for a ConfigMap"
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
