/**
 * Decides who cleans up a place in a file: an editor of this folder, or a person, who then gets an instruction. Pure.
 */
import { kindOf } from '../read/compose/file-kind.ts'
import type { Origin, SourceKind } from '../read/found.ts'

export type Editor = 'dotenv' | 'compose' | 'values'

/** Which editor handles the file. Undefined: Plenum does not edit it. */
export function editorOf({ source, place }: Origin): Editor | undefined {
  if (place.kind !== 'lines') return undefined
  if (source === 'env-file') return 'dotenv'
  if (source === 'helm') return 'values'
  if (source !== 'compose' || kindOf(place.file) !== 'compose') return undefined
  return /\.(?:ya?ml|json)$/i.test(place.file) ? 'compose' : 'dotenv'
}

/** What a person has to do. */
export function instruction({ source, place }: Origin): string {
  if (place.kind === 'lines' && source === 'compose' && kindOf(place.file) === 'dockerfile') {
    return 'remove the line, build the image again, and change the secret: ENV and ARG stay in every image that was built'
  }
  return (place.kind === 'file' ? place.instruction : undefined) ?? INSTRUCTIONS[source]
}

const INSTRUCTIONS: Readonly<Record<SourceKind, string>> = {
  'airflow-db': 'delete the row in Airflow',
  'airflow-export': 'delete the file and its copies: it holds everything in clear text',
  'env-file': 'take it out of the file',
  compose: 'take it out of the file; a file that it names as a secret is to be deleted',
  'airflow-settings': 'take the values out of the file; it is often committed, so look into the history too',
  helm: 'take the values out and upgrade the release; Helm keeps those of earlier revisions in its own secrets',
  vault: 'when nothing reads it there any more, remove it with all its versions: vault kv metadata delete',
}
