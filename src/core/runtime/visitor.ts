/**
 * A visitor is a user of the web UI. Its server runs the commands' operations with the visitor's token, so the visitor
 * must get none of this machine's logins, programs or files by that.
 */
import { configFolder } from './config-folder.ts'
import { NO_CHECKOUT } from './find-hub.ts'
import type { OpenHub, Visitor } from './open-hub.ts'
import { envSourceOf } from './process-env.ts'
import { runFolder } from './run-folder.ts'

type Visited = Pick<OpenHub, 'visitor'>

/** Without a checkout, the entries come from catalogs that teams write. Never derive a policy or a list from them. */
export const hasCheckout = ({ visitor }: Visited): boolean => visitor?.checkout !== 'none'

export const editsFiles = ({ visitor }: Visited): boolean => (visitor?.checkout ?? 'edit') === 'edit'

/**
 * Returns the hub's settings alone: no project, entry, file or environment variable. Its folders are below the null
 * device, so code that forgets about visitors finds nothing there, and cannot write.
 */
export function withoutCheckout(open: OpenHub, visitor: Omit<Visitor, 'checkout'>): OpenHub {
  const { name, prefix, airflow, vault, teams, environments } = open.hub
  const { environment, target, commandName, consent } = open
  const { folder } = NO_CHECKOUT
  const place = { ...NO_CHECKOUT, envFiles: [] }
  return {
    hub: { name, prefix, airflow, vault, teams, environments, ...place, projects: [], entries: [] },
    environment,
    target: target.kind === 'remote' ? { ...target, pipelines: undefined } : target,
    commandName,
    consent,
    env: envSourceOf({ processEnv: { HOME: folder } }),
    files: { read: () => undefined, isFolder: () => false, readLink: () => undefined },
    run: runFolder(folder, environment, environment),
    stores: { first: environment, copies: [] },
    config: configFolder({ env: {}, home: folder }),
    visitor: { ...visitor, checkout: 'none' },
  }
}

export function withoutEdits(open: OpenHub): OpenHub {
  return open.visitor?.checkout === 'edit' ? { ...open, visitor: { ...open.visitor, checkout: 'read' } } : open
}
