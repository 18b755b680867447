/** The last sources of a clone's listed secrets: key files, what the services got before the adoption, and new keys. */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { isInside } from '../../../base/system/programs.ts'
import { decodeText } from '../../../base/text/index.ts'
import { TO_AIRFLOW } from '../../../hub/env-vars.ts'
import type { Container, TextFile } from '../../../sources/read/index.ts'
import { diskFilesWith } from '../../import/index.ts'
import { secretParts } from '../model/file-secrets.ts'
import { formatOf, settingsInText } from '../model/settings.ts'
import { newKey } from '../project/new-key.ts'
import type { Project } from '../project/project.ts'
import { filesBeforeAdoption, historySource } from './history.ts'
import { isOwnKey, type Variables } from './model/given-values.ts'

type OldFiles = ReadonlyMap<string, TextFile>

export const NEW_KEYS: Variables = {
  where: 'a new key, which cannot decrypt existing database rows',
  get: (name) => (isOwnKey(name) ? sensitive(newKey()) : undefined),
}

/** Returns the sources in order of precedence. The `old` files are read with this clone's `.env`. */
export function earlierVariables(project: Project, old: OldFiles): Variables[] {
  const containers = project.containers(old)
  const deleted = filesBeforeAdoption(project, 'D')
  return [
    recordedKeyFiles(project, 'its key file', (path) => diskFilesWith(new Map()).read(path)),
    recordedKeyFiles(project, historySource(), (path) => deleted.get(path)),
    airflowVariables(project, old, containers),
    ...containers.map(serviceVariables),
    NEW_KEYS,
  ]
}

/** Gives the content of the key file whose path plenum.yaml records for a variable. */
function recordedKeyFiles(project: Project, where: string, read: (path: string) => TextFile | undefined): Variables {
  const record = project.moveRecord()
  return {
    where,
    get(name) {
      const path = record.get(name)
      // With a `$`, the record is a compose line.
      if (path === undefined || path.includes('$')) return undefined
      const file = read(project.at(path))
      // The record is text from git, so it must not name a file outside the project.
      return file && isInside(project.folder, file.path) ? sensitive(decodeText(file)) : undefined
    },
  }
}

/** The containers' variables override airflow.cfg. Without containers, Airflow got those of the env files. */
function airflowVariables(project: Project, old: OldFiles, containers: readonly Container[]): Variables {
  const format = project.hasContainers ? 'cfg' : 'env'
  const files = [...old.values()].filter(({ shown }) => formatOf(shown) === format)
  const values = new Map(files.flatMap((file) => settingsInText(file.shown, decodeText(file))))
  for (const { environment } of containers.filter(({ isAirflow }) => isAirflow))
    for (const [name, value] of environment) values.set(name, value.reveal())
  return { recipient: TO_AIRFLOW, where: historySource(), get: (name) => secretOrPath(name, values.get(name)) }
}

function serviceVariables({ name: service, environment }: Container): Variables {
  return {
    recipient: service,
    where: `the env files of the service ${service}, or ${historySource()}`,
    get: (name) => secretOrPath(name, environment.get(name)?.reveal()),
  }
}

/** Rejects a value without a secret, such as a URL whose password came from an unset variable. */
function secretOrPath(name: string, text = ''): Sensitive<string> | undefined {
  return secretParts(name, text).length > 0 || text.startsWith('/') ? sensitive(text) : undefined
}
