/** Warns before a rotation if containers have the password in a variable that Plenum does not fill. */
import { isSecretName } from '../../airflow/detect/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import type { Session } from '../../core/entries/find.ts'
import { innerSecrets } from '../../core/incidents/inner-secrets.ts'
import { warn } from '../../core/runtime/observer.ts'
import { findCheckoutContainers } from '../../core/workloads/checkout-containers.ts'
import { locationOf } from '../../core/workloads/location.ts'
import { asConnection } from '../../hub/database-users.ts'
import { type Subject, textsOf } from './subject.ts'

/** Only warns, because a stock password may be equal by chance. */
export async function warnOfContainerCopies(
  session: Session,
  { entry, rule, current, content }: Subject,
): Promise<void> {
  if ((rule.by !== 'postgres' && rule.by !== 'mysql') || locationOf(session)?.compose === undefined) return
  const containers = await findCheckoutContainers(session, session.signal)
  if (!Array.isArray(containers)) return
  const filled = new Set(entry.declared?.envVars?.map(({ name }) => name))
  const host = asConnection(entry.kind, textsOf(content)).get('host')?.reveal() ?? ''
  // The database's own variable only creates the user at its first start.
  const clients = containers.filter(({ isRunning, names }) => isRunning && ![...names.values()].flat().includes(host))
  const password = current.value.reveal()
  const hasPassword = (name: string, text: string): boolean =>
    text === password ? isSecretName(name) : text.includes(`@${host}`) && innerSecrets(name, text).includes(password)
  const copies = clients
    .flatMap(({ variables }) => [...variables])
    .filter(([name, value]) => !filled.has(name) && hasPassword(name, value.reveal()))
    .map(([name]) => name)
  if (copies.length === 0) return
  warn(
    session.observer,
    `containers also have this password in ${visible(abridged([...new Set(copies)], 5))}, which will keep the old one`,
    `if code logs in with one, first let it use the ${entry.kind}, or add \`NAME: { ${entry.kind}: ${visible(entry.id)}, field: ${rule.field} }\` under env_vars and run \`plenum up\``,
  )
}
