/**
 * The part of Docker that runs the Vault service. It has no other image, so a project's own services never start.
 * The `containers` suite uses a real engine.
 */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { parse } from 'yaml'
import { LABELS } from '../../../src/core/docker/containers.ts'
import { SERVICE_PORTS, VAULT_SERVICE } from '../../../src/core/runtime/service/names.ts'
import { COMPOSE_NAMES } from '../../../src/sources/read/compose/chosen-files.ts'
import { OpenBaoStandIn } from './openbao.helper.ts'

interface Container {
  readonly port: number
  readonly labels: Readonly<Record<string, string>>
  readonly stop: () => Promise<void>
}

const DATA = '/openbao/file'

const flagsOf = (args: readonly string[], name: string): string[] =>
  args.flatMap((arg) => (arg.startsWith(`--${name}=`) ? arg.slice(name.length + 3) : []))

export class Engine {
  readonly #containers = new Map<string, Container>()
  readonly openbao = new OpenBaoStandIn()

  /** Returns the command's output, or throws its error. A container that it starts gets `id`. */
  async answer(id: string, cwd: string, args: readonly string[]): Promise<string> {
    const [command = '', ...rest] = args
    switch (command) {
      case 'context':
        return 'unix:///stand-in.sock\n'
      case 'info':
        return JSON.stringify({ OperatingSystem: 'stand-in' })
      case 'image':
      case 'volume':
        return ''
      case 'ps':
        return rest.includes('--quiet') ? '' : this.#list(flagsOf(rest, 'filter'))
      case 'stop':
      case 'rm':
        for (const one of rest) await this.#remove(one)
        return ''
      case 'run':
        return this.#run(id, rest)
      case 'compose':
        return rest.includes('version') ? '' : this.#compose(id, cwd, rest)
      default:
        throw new Error(`the stand-in has no command ${command}`)
    }
  }

  async close(): Promise<void> {
    for (const id of this.#containers.keys()) await this.#remove(id)
    await this.openbao.close()
  }

  #list([filter = '']: readonly string[]): string {
    const [, label = '', value] = filter.split('=')
    const rows = [...this.#containers]
      .filter(([, { labels }]) => label in labels && (value ?? labels[label]) === labels[label])
      .map(([id, { port, labels }]) => ({
        id,
        state: 'running',
        ports: `127.0.0.1:${port}->${SERVICE_PORTS.host}/tcp`,
        ...Object.fromEntries(Object.entries(LABELS).map(([name, key]) => [name, labels[key] ?? ''])),
      }))
    return rows.map((row) => `${JSON.stringify(row)}\n`).join('')
  }

  #run(id: string, args: readonly string[]): Promise<string> {
    const data = flagsOf(args, 'mount').find((mount) => mount.includes(`target=${DATA}`))
    const labels = Object.fromEntries(flagsOf(args, 'label').map((label) => label.split('=')))
    return this.#start(id, flagsOf(args, 'publish')[0], /"source=(.*)"/.exec(data ?? '')?.[1], labels)
  }

  async #compose(id: string, cwd: string, args: readonly string[]): Promise<string> {
    const named = flagsOf(args, 'file')
    const files = named.length > 0 ? named : COMPOSE_NAMES.map((name) => join(cwd, name)).filter(existsSync)
    const folder = dirname(files[0] ?? cwd)
    const name = flagsOf(args, 'project-name')[0] ?? basename(folder).toLowerCase()
    const generated = files.map((file) => serviceIn(file)?.extends?.file).find(Boolean)
    const command = args.filter((arg) => !arg.startsWith('-')).join(' ')
    if (generated === undefined || !['config', `up ${VAULT_SERVICE}`].includes(command))
      throw new Error('the stand-in knows only the Vault service')
    const service = serviceIn(resolve(folder, generated))
    if (command === 'config') return JSON.stringify({ name, services: { [VAULT_SERVICE]: service } })
    const { ports, volumes, labels } = service
    if (this.#list([`label=${LABELS.store}=${labels[LABELS.store]}`]) !== '') return ''
    const project = { [LABELS.name]: name, [LABELS.folder]: folder, [LABELS.files]: files.join() }
    return this.#start(id, ports[0], volumes.find(({ target }) => target === DATA).source, { ...labels, ...project })
  }

  async #start(id: string, published = '', data: string | undefined, labels: Container['labels']): Promise<string> {
    if (data === undefined) throw new Error('the stand-in runs only the Vault service')
    const port = Number(published.split(':')[1])
    this.#containers.set(id, { port, labels, stop: await this.openbao.serve(data, port) })
    return ''
  }

  async #remove(id: string): Promise<void> {
    const container = this.#containers.get(id)
    this.#containers.delete(id)
    await container?.stop()
  }
}

function serviceIn(file: string) {
  return parse(readFileSync(file, 'utf8'), { merge: true, logLevel: 'error' })?.services?.[VAULT_SERVICE]
}
