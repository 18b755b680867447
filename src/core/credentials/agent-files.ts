/** Writes `agent.json` into the credential folder of each read-only role, if the environment sets `agent`. */
import { rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { AGENT_FILE, type AgentFile } from './agent-file.ts'
import { type HubAccess, isReader, shortRoleName } from '../../hub/index.ts'
import { durationMs } from '../../base/text/index.ts'
import { writeClientCertificate } from './airflow-files.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { prepareFolder } from './service-file.ts'

export function writeAgentFiles(hub: OpenHub, access: HubAccess, endpoint: Endpoint): void {
  const { agent } = hub.target
  for (const role of access.roles.filter(({ purpose }) => isReader(purpose) || purpose.kind === 'project')) {
    const files = hub.run.credentials(hub.environment, shortRoleName(role))
    const path = join(files.folder, AGENT_FILE)
    if (agent === undefined) {
      rmSync(path, { force: true })
      continue
    }
    const file: AgentFile = {
      format: 1,
      role: role.name,
      ...prepareFolder(files, endpoint),
      certificate: writeClientCertificate(files, endpoint) ? basename(files.certificate) : undefined,
      mount: hub.hub.vault.mount,
      port: agent.ports[shortRoleName(role)],
      outageMs: durationMs(agent.outage) ?? 0,
      refreshMs: durationMs(agent.refresh) ?? 0,
      platform: role.login && { mount: role.login.mount, tokenFile: role.login.tokenFile },
    }
    writePrivateFile(path, `${JSON.stringify(file, undefined, 2)}\n`)
  }
}
