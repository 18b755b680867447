/**
 * Checks the containers of the example hub. Each must mount the credentials of the role that it is named after,
 * read-only, and nothing else from `.plenum`. Each must also look for its credentials where `plenum up` writes them.
 */
import { readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { runFolder } from '../src/core/runtime/run-folder.ts'
import { accessOf, loadHub, shortRoleName } from '../src/hub/index.ts'

const folder = resolve(import.meta.dirname, '../examples/hub')
const run = runFolder(folder, 'dev', 'dev')

interface Mount {
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
  /** Whether Docker creates the source, as root, if it is missing. */
  readonly makesSource: boolean
}

interface LongMount {
  readonly source?: string
  readonly target: string
  readonly read_only?: boolean
  readonly bind?: { readonly create_host_path?: boolean }
}

interface Service {
  readonly command: string | readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly volumes?: readonly (string | LongMount)[]
  readonly secrets?: readonly (string | { readonly source: string })[]
  readonly configs?: readonly (string | { readonly source: string })[]
  readonly env_file?: unknown
}

type Files = Readonly<Record<string, { readonly file: string }>>

const compose = parse(readFileSync(join(folder, 'docker-compose.yml'), 'utf8'), { merge: true }) as {
  readonly services: Readonly<Record<string, Service>>
  readonly secrets?: Files
  readonly configs?: Files
}

/** Returns all host paths that a service mounts, whether as volumes, secrets or configs. */
function mountsOf({ volumes = [], secrets = [], configs = [] }: Service): Mount[] {
  const files = (names: NonNullable<Service['secrets']>, all: Files = {}) =>
    names.map((one): Mount => {
      const name = typeof one === 'string' ? one : one.source
      const source = resolve(folder, all[name]?.file ?? '')
      return { source, target: `/run/secrets/${name}`, readOnly: true, makesSource: false }
    })
  return [
    ...volumes.map((volume): Mount => {
      if (typeof volume === 'string') {
        const [source = '', target = '', mode = ''] = volume.split(':')
        return { source: resolve(folder, source), target, readOnly: mode.split(',').includes('ro'), makesSource: true }
      }
      const { source = '', target, read_only: readOnly = false, bind } = volume
      return { source: resolve(folder, source), target, readOnly, makesSource: bind?.create_host_path !== false }
    }),
    ...files(secrets, compose.secrets),
    ...files(configs, compose.configs),
  ]
}

const isWithin = (path: string, above: string): boolean => !relative(above, path).startsWith('..')

const result = loadHub({
  file: join(folder, 'plenum.yaml'),
  text: readFileSync(join(folder, 'plenum.yaml'), 'utf8'),
  env: { get: () => 'set' },
  files: { read: () => '' },
})
if (result.kind === 'errors') throw new Error('the example hub does not load')
const roles = accessOf(result.hub).roles.map(shortRoleName)

describe.each(Object.entries(compose.services))('the container %s', (name, service) => {
  const mounts = mountsOf(service)
  const ofPlenum = mounts.filter(({ source }) => isWithin(source, run.path) || isWithin(run.path, source))
  const files = run.credentials('dev', name)

  it('is named after a role of the hub', () => expect(roles).toContain(name))

  it("mounts that role's credential folder read-only, and nothing else from .plenum", () => {
    const target = `/opt/airflow/${relative(folder, files.folder)}`
    expect(ofPlenum).toEqual([{ source: files.folder, target, readOnly: true, makesSource: false }])
  })

  it('looks for its credentials at the mounted path', () => {
    const named = [service.command, Object.values(service.environment)]
      .flat()
      .join(' ')
      .match(/\/\S*\.plenum\/\S*/g)
    const here = (named ?? []).map((path) => {
      const mount = mounts.find(({ target }) => isWithin(path, target))
      return mount === undefined ? path : join(mount.source, relative(mount.target, path))
    })
    // A project's code finds its role's credential folder next to `dags`, as it does on the host.
    expect(here).toEqual(name === 'airflow' ? [files.kwargs, files.folder] : [])
    expect(mounts.find(({ source }) => source === join(folder, 'dags'))?.target).toBe('/opt/airflow/dags')
  })
})
