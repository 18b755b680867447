/** Before a rotation, looks for the password in containers' variables that Plenum does not fill. */
import { isSecretName } from '../../airflow/detect/index.ts'
import { connectionEnvName } from '../../airflow/ids.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import type { Session } from '../../core/entries/find.ts'
import { innerSecrets } from '../../core/incidents/inner-secrets.ts'
import { warn } from '../../core/runtime/observer.ts'
import { findCheckoutContainers } from '../../core/workloads/checkout-containers.ts'
import { locationOf } from '../../core/workloads/location.ts'
import { asConnection } from '../../hub/database-users.ts'
import { type Subject, textsOf } from './subject.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Refuses if a URL has this very login. Another copy only gets a warning, because a stock password may be equal by chance.
 * @throws {CommandError}
 */
export async function checkContainerCopies(
  session: Session,
  { entry, rule, current, content }: Subject,
): Promise<void> {
  if ((rule.by !== 'postgres' && rule.by !== 'mysql') || locationOf(session)?.compose === undefined) return
  const containers = await findCheckoutContainers(session, session.signal)
  if (!Array.isArray(containers)) return
  const filled = new Set(entry.declared?.envVars?.map(({ name }) => name))
  const fields = asConnection(entry.kind, textsOf(content))
  const [host = '', login = ''] = ['host', 'login'].map((name) => fields.get(name)?.reveal())
  // The database's own variable only creates the user at its first start.
  const clients = containers.filter(({ isRunning, names }) => isRunning && ![...names.values()].flat().includes(host))
  const password = current.value.reveal()
  const hasPassword = (name: string, text: string): boolean =>
    text === password ? isSecretName(name) : text.includes(`@${host}`) && innerSecrets(name, text).includes(password)
  const copies = clients
    .flatMap(({ variables }) => [...variables])
    .filter(([name, value]) => !filled.has(name) && hasPassword(name, value.reveal()))
  if (copies.length === 0) return
  const names = visible(abridged([...new Set(copies.map(([name]) => name))], 5))
  const text = `containers also have this password in ${names}, which would keep the old one`
  const hint = `remove the variable and let the code use the ${entry.kind}, or add \`NAME: { ${entry.kind}: ${visible(entry.id)}, field: ${rule.field} }\` under env_vars and run ${plenum('up')}. Then recreate the containers`
  // Airflow asks Vault before it reads the connection's own variable.
  const isLockedOut = copies.some(
    ([name, value]) => name !== connectionEnvName(entry.id) && value.reveal().includes(`://${login}:`),
  )
  if (isLockedOut) throw new CommandError('rotation-provider', text, { hint })
  warn(session.observer, text, hint)
}
