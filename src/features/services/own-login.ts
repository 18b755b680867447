/**
 * Reads a project's secrets with the user's personal token, on a machine that has no credential folder for the project.
 *
 * Invariant: this module never falls back to the embedded server's operator credentials, or to the AppRole under `auth`
 * in plenum.yaml.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { declaredService } from '../../core/credentials/service-file.ts'
import { connect, loginSource, usesAppRole } from '../../core/runtime/connect.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { SOURCES } from '../../core/runtime/identity.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { VaultError } from '../../vault/index.ts'
import { followSecrets } from '../../vault/service.ts'
import type { FoundService } from './service.ts'
import { denied } from '../../core/entries/refusals.ts'
import { withClient } from '../../vault/with-client.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** @throws {CommandError} if the user has no personal token */
export async function withOwnLogin(hub: OpenHub, project: string, observer: Observer): Promise<FoundService> {
  const endpoint = await endpointOf(hub)
  const missing = `project ${project} has no credentials on this machine`
  if (usesAppRole(hub, endpoint))
    throw new CommandError('credentials-missing', missing, {
      hint: `run ${plenum('login')} to read the secrets as yourself, or ask the hub's operator to issue project credentials with ${plenum(`credentials renew project-${project}`)}`,
    })
  // Refuses another environment's Vault. `followSecrets` needs a client that it can close.
  await withVault({ hub, endpoint, observer, readOnly: true, work: async () => undefined })
  const client = connect(hub, { as: 'operator', endpoint })
  const source = loginSource(hub, endpoint)
  warn(observer, `${missing}; using your personal token instead (from ${SOURCES[source]})`, undefined, 'own-login')
  const declared = declaredService(hub.hub, project)
  return {
    withheld: declared.withheld,
    open: (options) =>
      followSecrets({ client, describe: () => declared, ownsToken: false }, options).catch(async (error: unknown) => {
        if (!(error instanceof VaultError && error.code === 'vault-denied')) throw error
        const name = decodeURIComponent(error.path.slice(error.path.lastIndexOf('/') + 1))
        // Open a new Vault client, because `followSecrets` has closed the client that it used.
        throw await withClient(connect(hub, { as: 'operator', endpoint }), (again) =>
          denied({ hub: hub.hub, client: again }, { kind: 'secret', id: `${project}/${name}`, project }, 'read'),
        )
      }),
  }
}
