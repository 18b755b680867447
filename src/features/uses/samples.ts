/**
 * Filters out the connections and variables in sample files such as `.env.example`, unless Airflow loads those files.
 * Pure.
 */
import { resolve } from 'node:path'
import { isSampleFile } from '../../hub/index.ts'
import { type Definition, type Facts, isSample } from '../doctor/index.ts'

/**
 * Drops the connections and variables that are defined in sample files such as `.env.example`. A sample file still
 * counts if Compose or `env_files` loads it. The paths in `facts` are relative to `folder`.
 */
export function withoutSamples(
  { definitions, services }: Pick<Facts, 'definitions' | 'services'>,
  folder: string,
  hubEnvFiles: readonly string[],
): Definition[] {
  const isReal = (at: Exclude<Definition['at'], string>): boolean => !isSample(at) && !isSampleFile(at.file)
  const ofCompose = services.flatMap(({ at, envFiles }) => (isReal(at) ? envFiles : []))
  const loaded = new Set([...hubEnvFiles, ...ofCompose].map((file) => resolve(folder, file)))
  return definitions.filter(({ at }) => typeof at === 'string' || isReal(at) || loaded.has(resolve(folder, at.file)))
}
