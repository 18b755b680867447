/**
 * Decides whether Plenum can remove an imported value from its source file automatically. If not, provides instructions
 * for removing the value manually. Pure.
 */
import { composeKindOf } from '../read/file-kind.ts'
import type { Origin, SourceKind } from '../read/found.ts'

export type Editor = 'dotenv' | 'compose' | 'values'

/**
 * Returns which kind of edit can remove an imported value from its source file. Returns undefined if Plenum does not
 * edit that kind of file.
 */
export function editorOf({ source, place }: Origin): Editor | undefined {
  if (place.kind !== 'lines') return undefined
  if (source === 'env-file') return 'dotenv'
  if (source === 'helm') return 'values'
  if (source !== 'compose' || composeKindOf(place.file) !== 'compose') return undefined
  return /\.(?:ya?ml|json)$/i.test(place.file) ? 'compose' : 'dotenv'
}

/** Returns the instructions for manually removing a value from the source that it was imported from. */
export function instruction({ source, place }: Origin): string {
  if (place.kind === 'lines' && source === 'compose' && composeKindOf(place.file) === 'dockerfile') {
    return 'remove the line, rebuild the image and rotate the secret: ENV and ARG values remain in every image that was already built'
  }
  return (place.kind === 'file' ? place.instruction : undefined) ?? INSTRUCTIONS[source]
}

const INSTRUCTIONS: Readonly<Record<SourceKind, string>> = {
  'airflow-db': 'delete the row in Airflow',
  'airflow-export': 'delete the file and any copies of it: it contains all values in plaintext',
  'env-file': 'remove the variable from the file',
  compose: 'remove the value from this file, and delete any secret file that the value was read from',
  'airflow-settings': 'remove the values from the file, and check the git history too: this file is often committed',
  helm: 'remove the secrets from the values file and upgrade the Helm release (the release history still contains the old values, in Kubernetes Secrets)',
  vault: 'once nothing reads the old secret, delete all of its versions with `vault kv metadata delete`',
  backend: "once Airflow reads Vault, delete the old secret with the backend's own tools",
}
