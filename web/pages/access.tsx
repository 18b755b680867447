/**
 * The Access screen: shows the highest permission that each role, user and group has on the hub's folders or on one
 * entry.
 */
import { useMemo } from 'preact/hooks'
import { grantedBy, permissionOn, ENTRY_PERMISSIONS, ROLE_OF } from '../../src/core/access/permissions.ts'
import { addressOf, go, parameter, setParameter } from '../address.ts'
import { type Catalogs, folderOf, type Kind } from '../model/entry.ts'
import { Search, Select } from '../parts/controls.tsx'
import { useLoad, useTitle } from '../parts/hooks.ts'
import { Ignored } from '../parts/ignored.tsx'
import { Command, Notice, Pending } from '../parts/notices.tsx'
import { RoleLegend } from '../parts/roles.tsx'
import { type Holder, readAccess } from '../vault/access.ts'
import { readCatalogs } from '../vault/read-catalogs.ts'
import { kv } from '../vault/kv.ts'
import { type CapabilityCheck, readOwnCapabilities, sessions } from '../vault/session.ts'
import { ENVIRONMENTS, namePrefixIn, site } from '../vault/site.ts'
import { ageText } from '../format.ts'

interface Area {
  readonly title: string
  readonly paths: readonly string[]
  /**
   * True if the paths belong to one entry and its copies. Access to any of these paths then counts as access to the
   * entry.
   */
  readonly isEntry?: true
}

/**
 * Returns the columns of the access table, each with the paths to check access to. These are the paths of the declared
 * entries, plus a made-up name (`~`) in each folder. No policy mentions that name, so it stands for any undeclared
 * entry.
 */
function areasOf(catalogs: Catalogs): Area[] {
  const pathsOf = (some: readonly Catalogs[0][], kinds: readonly Kind[]) => [
    ...some.flatMap((catalog) =>
      kinds.flatMap((kind) => ['', catalog.newIds ?? ''].map((prefix) => `${folderOf(catalog, kind)}/${prefix}~`)),
    ),
    ...some.flatMap(({ entries }) =>
      entries.flatMap(({ kind, path, copies = [] }) => (kinds.includes(kind) ? [path, ...copies] : [])),
    ),
  ]
  return [
    { title: 'Connections and variables', paths: pathsOf(catalogs, ['connection', 'variable']) },
    ...catalogs.map((one) => ({ title: `Secrets of ${one.project}`, paths: pathsOf([one], ['secret']) })),
  ]
}

function entryArea(catalogs: Catalogs, find: string): Area | undefined {
  // Include every entry with this id, so that the screen shows access to all of them. With `teams: apart`, several
  // teams may declare the same id.
  const found = catalogs.flatMap(({ entries }) => entries).filter(({ id, path }) => id === find || path === find)
  if (found[0])
    return { title: found[0].id, paths: found.flatMap(({ path, copies = [] }) => [path, ...copies]), isEntry: true }
  return find.includes('/') ? { title: find, paths: [find], isEntry: true } : undefined
}

function strongest(may: CapabilityCheck, { paths, isEntry }: Area): string {
  const permissions = new Set(paths.map((path) => permissionOn(may, site.mount, path)))
  const right = ENTRY_PERMISSIONS.find((one) => permissions.has(one))
  return right === undefined ? '' : permissions.size === 1 || isEntry ? ROLE_OF[right] : `${ROLE_OF[right]} (some)`
}

export function Access({ env }: { env: string }) {
  useTitle('Access')
  const loaded = useLoad(() => Promise.all([readCatalogs(env), readAccess(env)]))
  const [catalogs, access] = loaded.value ?? []
  const find = parameter('find')
  const entry = catalogs && entryArea(catalogs, find.trim())
  const areas = useMemo(() => (entry ? [entry] : catalogs ? areasOf(catalogs) : []), [catalogs, entry?.paths[0]])
  return (
    <>
      <h1 class="unseen">Access</h1>
      <div class="tools">
        <Search
          label="Search by name, or by an entry’s id or path"
          value={find}
          onChange={(text) => setParameter('find', text)}
        />
        <Select
          label="Environment"
          value={env}
          options={ENVIRONMENTS}
          onChange={(one) => go(addressOf(`${one}/access`, { find }))}
        />
      </div>
      <Pending of={loaded} />
      {catalogs && <Ignored env={env} />}
      {catalogs && (
        <>
          {access && access.closed.length > 0 && (
            <Notice tone="warn">This table may be incomplete: you cannot read {access.closed.join(', ')}.</Notice>
          )}
          {access ? (
            <Holders env={env} holders={access.holders} areas={areas} find={find} />
          ) : (
            <OwnPermissions env={env} areas={areas} />
          )}
          <RoleLegend />
          <p class="quiet">
            Computed from Vault’s policies. “(some)” means that the role covers only some of these entries. Policies
            attached directly to tokens or entities are not included. Assign roles in{' '}
            <a href={addressOf(`${env}/people`)}>People</a>.
          </p>
          <p class="quiet">
            To see who has read a secret, search Vault’s audit log for{' '}
            {(entry?.paths ?? ['']).map((path) => (
              <Command key={path} text={kv('data', path)} />
            ))}
          </p>
          {access?.unparsed.map(({ name, text }) => (
            <details key={name}>
              <summary class="warn">The policy {name} could not be parsed and is not included.</summary>
              <pre>{text}</pre>
            </details>
          ))}
        </>
      )}
    </>
  )
}

function Holders({
  env,
  holders,
  areas,
  find,
}: {
  env: string
  holders: readonly Holder[]
  areas: readonly Area[]
  find: string
}) {
  const entry = areas.find(({ isEntry }) => isEntry)
  const judged = useMemo(
    () =>
      holders.map((holder) => ({
        ...holder,
        permissions: areas.map((area) => strongest((...request) => grantedBy(holder.acl, ...request).length > 0, area)),
      })),
    [holders, areas],
  )
  const rows = judged.filter(({ name, kind, permissions, isKnown }) =>
    entry ? permissions[0] || !isKnown : `${name} ${kind}`.toLowerCase().includes(find.toLowerCase()),
  )
  if (rows.length === 0)
    return (
      <div class="empty">
        <h2>No matches</h2>
        <p>To see who can access an entry, type its full id.</p>
      </div>
    )
  const through = ({ acl }: Holder) =>
    new Set(
      entry?.paths.flatMap((path) =>
        [
          grantedBy(acl, 'read', kv('data', path)),
          grantedBy(acl, 'update', kv('data', path)),
          grantedBy(acl, 'read', kv('metadata', path)),
        ].flat(),
      ),
    )
  return (
    <div class="wide" role="region" aria-label="Roles" tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th>Name</th>
            <th>Type</th>
            {areas.map(({ title }) => (
              <th key={title}>{title}</th>
            ))}
            {entry && <th>Granted by</th>}
            <th class="end">Oldest secret ID</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr>
              <th scope="row">
                <code>
                  {row.name.startsWith(namePrefixIn(env)) ? (
                    <>
                      <span class="quiet">{namePrefixIn(env)}</span>
                      {row.name.slice(namePrefixIn(env).length)}
                    </>
                  ) : (
                    row.name
                  )}
                </code>
              </th>
              <td class="quiet">
                {row.kind}
                {!row.isPlenums && ', managed outside Plenum'}
              </td>
              {row.permissions.map((right, index) => (
                <td data-title={areas[index]?.title}>
                  {right}
                  {!row.isKnown && <span class="warn">{right ? ', possibly more' : 'unknown'}</span>}
                </td>
              ))}
              {entry && (
                <td data-title="Granted by">
                  <code>{[...through(row)].join(', ')}</code>
                </td>
              )}
              <td class="end quiet" data-title="Oldest secret ID">
                {row.oldest &&
                  `${ageText(Math.max(60_000, Date.now() - row.oldest.madeAt))} old, ${row.oldest.endsAt > 0 ? `expires in ${ageText(Math.max(60_000, row.oldest.endsAt - Date.now()))}` : 'no expiry'}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/**
 * The maximum number of entry paths to check. Each is sent twice (data and metadata), and OpenBao accepts at most 1,000
 * strings per request.
 */
const MAX_PATHS = 400

function OwnPermissions({ env, areas }: { env: string; areas: readonly Area[] }) {
  const loaded = useLoad(
    () =>
      Promise.all(
        areas.map(async (area) => {
          const paths = area.paths.slice(0, MAX_PATHS)
          const may = await readOwnCapabilities(
            env,
            paths.flatMap((path) => [kv('data', path), kv('metadata', path)]),
          )
          return { title: area.title, right: strongest(may, { ...area, paths }) }
        }),
      ),
    [areas],
  )
  return (
    <>
      <Notice>
        Showing only your own access, as {sessions.get(env)?.name}. To see everyone’s access, you need a role in all
        projects or the operator role.
      </Notice>
      <Pending of={loaded} />
      <table>
        <tbody>
          {loaded.value?.map(({ title, right }) => (
            <tr key={title}>
              <th scope="row">{title}</th>
              <td>{right || 'none'}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}
