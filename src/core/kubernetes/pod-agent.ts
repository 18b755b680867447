/** Finds the `plenum agent` sidecar that a container reads its secrets from. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import { type AgentFile, parseAgentFile } from '../credentials/agent-file.ts'
import type { ContainerView } from './container-view.ts'
import { type ReleaseProblem, upgradeHint } from './release-findings.ts'
import type { Container } from './workloads.ts'

export function isAgentContainer({ name, image = '', command, args = [] }: Container): boolean {
  const [program = '', first] = [...(command ?? [image]), ...args]
  return first === 'agent' && `${name} ${program}`.includes('plenum')
}

/**
 * Finds the agent sidecar that listens at `url`, the Vault address in the container's backend kwargs. Returns a problem
 * if the pod has no such sidecar.
 */
export function findAgent(view: ContainerView, url: Json | undefined): { readonly file: AgentFile } | ReleaseProblem {
  const port = typeof url === 'string' ? /^http:\/\/(?:127\.0\.0\.1|localhost):(\d+)\/?$/.exec(url)?.[1] : undefined
  if (port === undefined) return error('outdated settings: url')
  const { containers, initContainers: inits = [] } = view.pod.spec
  // An init container can use only the sidecars that start before it.
  const position = inits.indexOf(view.container)
  const started = position === -1 ? [...inits, ...containers] : inits.slice(0, position)
  let problem = error(`Airflow reads from 127.0.0.1:${port}, but no agent in the pod listens on that port`)
  for (const agent of started.filter(isAgentContainer)) {
    if (inits.includes(agent) && agent.restartPolicy !== 'Always')
      return error(`init container ${agent.name} does not have \`restartPolicy: Always\`, so Airflow never starts`)
    const config = flagOf(agent, '--config')
    const file = config === undefined ? undefined : parseAgentFile(config)
    if (config === undefined)
      problem = {
        severity: 'unchecked',
        message: 'the agent sidecar was not checked, because it has no --config argument',
        hint: upgradeHint(),
      }
    else if (file === undefined) return error('the agent sidecar has an invalid --config argument')
    else if ((flagOf(agent, '--port') ?? String(file.port)) === port) return { file }
  }
  return problem
}

/** Returns the value of a flag in the container's command line, with `$$` replaced by `$` as Kubernetes does. */
function flagOf({ command = [], args = [] }: Container, flag: string): string | undefined {
  const words = [...command, ...args].flatMap((word) =>
    word.startsWith(`${flag}=`) ? [flag, word.slice(flag.length + 1)] : word,
  )
  return words.includes(flag) ? words[words.lastIndexOf(flag) + 1]?.replaceAll('$$', '$') : undefined
}

function error(message: string): ReleaseProblem {
  return { severity: 'error', message, hint: upgradeHint() }
}
