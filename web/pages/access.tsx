/**
 * The Access screen: shows the highest permission that each role, user and group has on the hub's entries, or on one
 * of them.
 */
import type { Holdings } from '../../src/features/ui/routes/access.ts'
import type { Grant } from '../../src/hub/index.ts'
import { addressOf, go, parameter, setParameter } from '../address.ts'
import { MINUTE, ageText, warningText } from '../format.ts'
import { Search, Select } from '../parts/controls.tsx'
import { useLoad, useTitle } from '../parts/hooks.ts'
import { Command, Notice, Notices, Pending } from '../parts/notices.tsx'
import { RoleLegend } from '../parts/roles.tsx'
import { ask, askWithWarnings } from '../vault/api.ts'
import { expecting } from '../vault/request.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
export function Access({ env }: { env: string }) {
  useTitle('Access')
  const find = parameter('find')
  const whole = useLoad(() => askWithWarnings(env, 'access', {}))
  const all = whole.value?.result
  const text = find.trim()
  const entry = all && 'names' in all && (/[/:]/.test(text) || all.names.includes(text)) ? text : undefined
  const single = useLoad(async () => {
    const table = entry === undefined ? undefined : await ask(env, 'access', { entry }).catch(expecting('refused'))
    return { entry, table }
  }, [entry])
  const isCurrent = single.value?.entry === entry
  const table = (isCurrent ? single.value?.table : undefined) ?? all
  return (
    <>
      <h1 class="unseen">Access</h1>
      <div class="tools">
        <Search
          label="Search by name, or by an entry’s id or path"
          value={find}
          onChange={(typed) => setParameter('find', typed)}
        />
        <Select
          label="Environment"
          value={env}
          options={ENVIRONMENTS}
          onChange={(one) => go(addressOf(`${one}/access`, { find }))}
        />
      </div>
      <Pending of={{ value: isCurrent ? all : undefined, error: whole.error ?? single.error }} />
      <Notices texts={whole.value?.warnings.map(warningText) ?? []} />
      {table && isCurrent && (
        <>
          {'own' in table ? (
            <OwnRoles env={env} grants={table.own} />
          ) : (
            <Holders table={table} find={table === all ? text : undefined} />
          )}
          <RoleLegend />
          <p class="quiet">
            Computed from Vault’s policies. “(some)” means that the role covers only some of these entries. Policies
            attached directly to tokens or entities are not included. Assign roles in{' '}
            <a href={addressOf(`${env}/people`)}>People</a>.
          </p>
          {'paths' in table && (
            <p class="quiet">
              To see who has read a secret, search Vault’s audit log for{' '}
              {table.paths.map((path) => (
                <Command key={path} text={path} />
              ))}
            </p>
          )}
        </>
      )}
    </>
  )
}

/** `find` filters the rows. It is undefined if the table is about one entry. */
function Holders({ table: { holders, columns, prefix }, find }: { table: Holdings; find: string | undefined }) {
  const rows = holders.filter(({ name, kind }) => `${name} ${kind}`.toLowerCase().includes(find?.toLowerCase() ?? ''))
  if (rows.length === 0)
    return (
      <div class="empty">
        <h2>No matches</h2>
        <p>To see who can access an entry, type its full id.</p>
      </div>
    )
  const span = (milliseconds: number) => ageText(Math.max(MINUTE, milliseconds))
  return (
    <div class="wide" role="region" aria-label="Roles" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th>Name</th>
            <th>Type</th>
            {columns.map((title) => (
              <th key={title}>{title}</th>
            ))}
            {find === undefined && <th>Granted by</th>}
            <th class="end">Oldest secret ID</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ name, kind, roles, policies, oldestSecretId: oldest }) => (
            <tr>
              <th scope="row">
                <code>
                  {name.startsWith(prefix) && <span class="quiet">{prefix}</span>}
                  {name.startsWith(prefix) ? name.slice(prefix.length) : name}
                </code>
              </th>
              <td class="quiet">{kind}</td>
              {roles.map((role, index) => (
                <td data-title={columns[index]}>{role}</td>
              ))}
              {find === undefined && (
                <td data-title="Granted by">
                  <code>{policies.join(', ')}</code>
                </td>
              )}
              <td class="end quiet" data-title="Oldest secret ID">
                {oldest &&
                  `${span(Date.now() - oldest.createdAt)} old, ${oldest.expiresAt ? `expires in ${span(oldest.expiresAt - Date.now())}` : 'no expiry'}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function OwnRoles({ env, grants }: { env: string; grants: readonly Grant[] }) {
  return (
    <>
      <Notice>
        Showing only your own access, as {sessions.get(env)?.name}. To see everyone’s access, you need a role in all
        projects or the operator role.
      </Notice>
      <table>
        <tbody>
          {grants.map(({ role, project = 'All projects' }) => (
            <tr key={role + project}>
              <th scope="row">{project}</th>
              <td>{role}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}
