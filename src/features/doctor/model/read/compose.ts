/** Reads a single compose file. YAML anchors are resolved, but other compose files are not merged in. */
import { posix } from 'node:path'
import type { FilePosition } from '../../../../base/findings/index.ts'
import type { FileFacts, RequiredPath, Setting } from '../facts.ts'
import { expandKnownVariables } from '../values.ts'
import type { Tree } from './tree.ts'
import { isPlenumEnvFile } from '../../../../sources/read/file-kind.ts'

/**
 * Adds the compose file's services to `into`. `known` contains the variables from the `.env` file in the same folder as
 * the compose file.
 */
export function readCompose(tree: Tree, known: ReadonlyMap<string, string>, into: FileFacts): void {
  const filled = ({ text }: Tree): string => expandKnownVariables(text, known)
  for (const [name, service] of tree.get('services').entries) {
    const environment = pairsOf(service.get('environment')).map(
      (pair): Setting => ({ ...pair, source: 'compose', service: name, isFilledIn: true }),
    )
    const [written, user, privileged] = [service.get('image'), service.get('user'), service.get('privileged')]
    const image = written.text === '' ? undefined : { text: filled(written), at: written.at }
    const isBuilt = service.get('build').kind !== undefined
    into.settings.push(...environment)
    if (image !== undefined && !isBuilt) into.images.push(image)
    if (user.text !== '') into.users.push({ text: filled(user), at: user.at, service: name })
    into.buildArguments.push(...pairsOf(service.get('build').get('args')).map(({ name: text, at }) => ({ text, at })))
    const command = `${wordsOf(service.get('entrypoint'))} ${wordsOf(service.get('command'))}`
    into.services.push({
      name,
      at: service.at,
      image,
      isBuilt,
      isAirflow: false, // Set by `markAirflow`, when all files are read.
      command,
      healthCheck: wordsOf(service.get('healthcheck').get('test')),
      environment,
      envFiles: service
        .get('env_file')
        .items.map((file) => posix.join(posix.dirname(tree.at.file), filled(file) || filled(file.get('path'))))
        .filter((path) => !isPlenumEnvFile(path)),
      needs: requiredPaths(service, filled),
      extendsAnother: service.get('extends').kind !== undefined,
      profiles: service.get('profiles').items.map(filled),
      openPorts: service.get('ports').items.filter((port) => {
        const host = port.kind === 'map' ? filled(port.get('host_ip')) : hostOfPort(filled(port))
        return ['', '0.0.0.0', '::', '[::]'].includes(host)
      }),
      mounts: service.get('volumes').items.map((volume) => ({
        text: filled(volume.get('source')) || (/^(.+?):\//.exec(filled(volume))?.[1] ?? ''),
        at: volume.at,
      })),
      privileges: [
        ...service.get('cap_add').items,
        ...(filled(privileged) === 'true' ? [{ text: 'privileged', at: privileged.at }] : []),
      ],
    })
  }
}

function requiredPaths(service: Tree, filled: (tree: Tree) => string): RequiredPath[] {
  const needed = (kind: RequiredPath['kind'], folder: string, path: string, at: FilePosition): RequiredPath[] =>
    // Skip paths that cannot be checked: those with a variable, URLs, paths in a home folder and Windows paths.
    /[$:\\]|\{\{|^~|^github\.com\//.test(path)
      ? []
      : [{ kind, path: posix.join(posix.isAbsolute(path) ? '' : folder, path).replace(/(?<=.)\/$/, ''), at }]
  const home = posix.dirname(service.at.file)
  const build = service.get('build')
  const dockerfile = build.get('dockerfile')
  const [context] =
    build.kind === undefined ? [] : needed('context', home, filled(build) || filled(build.get('context')), build.at)
  const hasDockerfile = context !== undefined && build.get('dockerfile_inline').kind === undefined
  return [
    ...(context === undefined ? [] : [context]),
    ...(hasDockerfile ? needed('dockerfile', context.path, filled(dockerfile) || 'Dockerfile', dockerfile.at) : []),
    ...service
      .get('env_file')
      .items.filter((file) => !/^false$/i.test(filled(file.get('required'))))
      .flatMap((file) => needed('env_file', home, filled(file) || filled(file.get('path')), file.at))
      .filter(({ path }) => !isPlenumEnvFile(path)),
  ]
}

function hostOfPort(port: string): string {
  return port
    .replaceAll(/\$\{[^{}]*\}/g, '$')
    .split(':')
    .slice(0, -2)
    .join(':')
}

function wordsOf({ items }: Tree): string {
  return items.map(({ text }) => text).join(' ')
}

/**
 * Returns the name-value pairs of a compose map or list. A bare `NAME` is treated as a reference to the host's
 * variable, not as an empty value. Compose copies that variable from the host, or omits it if it is unset.
 */
function pairsOf({ entries, items }: Tree): { name: string; value: string; at: FilePosition }[] {
  const passedOn = (name: string): string => `\${${name}?}`
  return [
    ...entries.map(([name, { kind, text, at }]) => ({ name, value: kind === undefined ? passedOn(name) : text, at })),
    ...items.map(({ text, at }) => {
      const [name = '', ...rest] = text.split('=')
      return { name, value: rest.length === 0 ? passedOn(name) : rest.join('='), at }
    }),
  ]
}
