/**
 * One service of a compose project, and how docker compose merges several definitions of a service: one is laid over
 * another. Pure.
 */
import { isAbsolute, relative, resolve } from 'node:path'
import type { YamlNode } from '../located-tree.ts'
import { layOver, type Layer, NO_LAYER, type Spot, withoutTags } from './setting.ts'

export interface EnvFileUse {
  readonly path: string
  /** The folder that `path` begins at. */
  readonly folder: string
  readonly isRequired: boolean
  /** The format `raw`: `NAME=value` to the end of the line, without quotes, and no variable is filled in. */
  readonly isRaw: boolean
  readonly spot: Spot
}

export interface EnvFileLayer {
  readonly isFresh: boolean
  readonly uses: readonly EnvFileUse[]
}

/** `command` or `entrypoint`. */
export interface Command {
  readonly node: YamlNode
  readonly spot: Spot
}

export interface Extends {
  readonly service: string
  /** Undefined: in the same file. */
  readonly file: string | undefined
  readonly spot: Spot
}

/** What its image is built from. */
export interface Build {
  /** Absolute. */
  readonly context: string
  /** Path from `context`. */
  readonly dockerfile: string
}

/** A file or folder of the host in a container. */
export interface Mount {
  /** Absolute. */
  readonly source: string
  readonly target: string
}

export interface PublishedPort {
  /** The host's address. Empty for all of them. */
  readonly address: string
  readonly published: number
  readonly target: number
}

export interface Service {
  /** `!override` or `!reset`: nothing of an earlier definition stays. */
  readonly isFresh: boolean
  readonly image: { readonly text: string; readonly spot: Spot } | undefined
  readonly build: Build | undefined
  readonly environment: Layer
  readonly args: Layer
  /** `post_start` and its like have an environment of their own. */
  readonly hooks: readonly Layer[]
  readonly envFiles: EnvFileLayer
  readonly commands: ReadonlyMap<string, Command>
  readonly base: Extends | undefined
  /** The service runs when one of these profiles is asked for; with none it always runs. */
  readonly profiles: readonly string[]
  readonly mounts: readonly Mount[]
  readonly ports: readonly PublishedPort[]
}

export const NO_SERVICE: Service = {
  isFresh: false,
  image: undefined,
  build: undefined,
  environment: NO_LAYER,
  args: NO_LAYER,
  hooks: [],
  envFiles: { isFresh: false, uses: [] },
  commands: new Map(),
  base: undefined,
  profiles: [],
  mounts: [],
  ports: [],
}

export function layService(below: Service, top: Service): Service {
  if (top.isFresh) return top
  return {
    isFresh: below.isFresh,
    image: top.image ?? below.image,
    build: top.build ?? below.build,
    environment: layOver(below.environment, top.environment),
    args: layOver(below.args, top.args),
    hooks: [...below.hooks, ...top.hooks],
    envFiles: top.envFiles.isFresh
      ? top.envFiles
      : { isFresh: below.envFiles.isFresh, uses: distinctUses([...below.envFiles.uses, ...top.envFiles.uses]) },
    commands: new Map([...below.commands, ...top.commands]),
    base: top.base,
    profiles: [...below.profiles, ...top.profiles],
    mounts: [...new Map([...below.mounts, ...top.mounts].map((one) => [one.target, one])).values()],
    ports: [...below.ports, ...top.ports],
  }
}

/**
 * Lays a service over the one that it extends, or over the definition that an included file has of it. The tags of the
 * service below (`!override`, `!reset`) do not count any more. `!override` of a whole service only concerns earlier
 * files.
 */
export function extendService(below: Service, top: Service): Service {
  const { isFresh } = top
  const laid = layService(untagged(below), { ...top, isFresh: false })
  return {
    ...laid,
    isFresh,
    environment: { ...laid.environment, isFresh: top.environment.isFresh },
    args: { ...laid.args, isFresh: top.args.isFresh },
    envFiles: { ...laid.envFiles, isFresh: top.envFiles.isFresh },
  }
}

export function untagged(service: Service): Service {
  const { environment, args, envFiles } = service
  return {
    ...service,
    isFresh: false,
    environment: withoutTags(environment),
    args: withoutTags(args),
    envFiles: { ...envFiles, isFresh: false },
  }
}

/**
 * The service as another file sees it that extends or includes it: without its tags, which only concern its own file,
 * and with paths of env files that begin at `folder`, because compose compares them in this form.
 */
export function seenFrom(folder: string, service: Service): Service {
  const { uses } = service.envFiles
  const seen = uses.map((use) => {
    const path = isAbsolute(use.path) ? use.path : relative(folder, resolve(use.folder, use.path))
    return { ...use, path, folder }
  })
  return { ...untagged(service), envFiles: { isFresh: false, uses: distinctUses(seen) } }
}

/** Keeps each path once: its last use, at the position of the first. */
export function distinctUses(uses: readonly EnvFileUse[]): EnvFileUse[] {
  return [...new Map(uses.map((use) => [use.path, use])).values()]
}
