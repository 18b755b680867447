/**
 * Finds missing files that make `docker compose up` fail. Each file is reported once, with all the services that need
 * it.
 */
import { posix } from 'node:path'
import type { Facts, RequiredPath, Service } from '../facts.ts'
import { isSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { append } from '../../../../base/collections/groups.ts'

const NOUNS = { context: 'the build context ', dockerfile: '', env_file: 'the env_file ' }

export const serviceCannotStart: Rule = {
  code: 'service-cannot-start',
  level: 'warning',
  *check(facts) {
    const { services, exists, isIgnored } = facts
    const files = new Set(services.filter(({ isAirflow }) => isAirflow).map(({ at }) => at.file))
    const causes = new Map<string, { service: Service; need: RequiredPath }[]>()
    for (const service of services.filter(({ at }) => files.has(at.file)))
      for (const need of missingPaths(service, facts)) append(causes, `${need.kind} ${need.path}`, { service, need })
    for (const all of causes.values()) {
      const blocked = all.filter(
        // Compose tries to pull an image before building it, so a service with a public image can start without its
        // build files.
        ({ service, need }) =>
          service.profiles.length === 0 && !isSample(need.at) && (need.kind === 'env_file' || !isPublic(service)),
      )
      const [first] = [...blocked, ...all]
      if (first === undefined) continue
      const { kind, path, at } = first.need
      const names = [...new Set(all.map(({ service }) => service.name))].join(', ')
      const isPrivate = kind === 'env_file' && isIgnored(path)
      const sample = kind === 'env_file' ? samplesOf(path).find((one) => exists(one)) : undefined
      yield {
        at,
        id: first.service.name,
        level: isPrivate || blocked.length === 0 ? 'note' : undefined,
        text: `${NOUNS[kind]}${path} does not exist, but is required by ${names}`,
        hint:
          kind !== 'env_file'
            ? 'correct the path in `build:`, or use `image:` instead'
            : sample === undefined
              ? `create ${path}, or mark it \`required: false\``
              : `run \`cp ${sample} ${path}\`, then fill in the values`,
      }
    }
  },
}

function missingPaths({ name, at, needs, extendsAnother }: Service, { services, exists }: Facts): RequiredPath[] {
  // Doctor cannot check a `build` section that is split across compose files. Compose merges the parts, but doctor
  // reads each file separately.
  const isMerged =
    extendsAnother ||
    services.some(
      (other) =>
        other.name === name &&
        other.isBuilt &&
        other.at.file !== at.file &&
        posix.dirname(other.at.file) === posix.dirname(at.file) &&
        [other.at.file, at.file].some((file) => file.includes('override')),
    )
  const missing = needs.filter(
    ({ kind, path }) =>
      !exists(path) && (kind === 'env_file' || (!isMerged && !exists(path.replace(/Dockerfile$/, 'dockerfile')))),
  )
  const lacksContext = missing.some(({ kind }) => kind === 'context')
  return missing.filter(({ kind }) => kind !== 'dockerfile' || !lacksContext)
}

function isPublic({ image }: Service): boolean {
  return /[/@]/.test(image?.text ?? '')
}

function samplesOf(path: string): string[] {
  const words = ['example', 'sample', 'template', 'dist']
  const [folder, name] = [posix.dirname(path), posix.basename(path)]
  return words
    .flatMap((word) => [
      `${name}.${word}`,
      `${name}_${word}`,
      `${name}-${word}`,
      `${word}${name}`,
      `${name.slice(1)}.${word}`,
    ])
    .map((one) => posix.join(folder, one))
}
