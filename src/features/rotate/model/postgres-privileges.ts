/** Compares the privileges of two PostgreSQL users in one database. The query needs no special privileges. */
import type { Session } from '../../../airflow/db/index.ts'
import type { Users } from './dialect.ts'

/**
 * The query for the privileges that user $1 has and user $2 lacks. `acts` is the role that a session assumes at login
 * (`ALTER ROLE … SET role`), or the user itself if no such role is set.
 */
const MISSING = `
WITH setting AS (
  SELECT DISTINCT ON (setrole, split_part(line, '=', 1))
    setrole, split_part(line, '=', 1) AS name, substr(line, strpos(line, '=') + 1) AS value
  FROM pg_db_role_setting, unnest(setconfig) AS line
  WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
  ORDER BY setrole, split_part(line, '=', 1), setdatabase DESC
), who AS (
  SELECT u.rolname AS name, u.oid AS login, r.oid AS acts, r.rolsuper, r.rolcreatedb, r.rolbypassrls, u.rolreplication,
    r.rolname AS acts_name, nullif(u.rolconnlimit, -1) AS connections,
    coalesce(
      (SELECT value FROM setting WHERE setrole IN (0, u.oid) AND name = 'search_path' ORDER BY setrole DESC LIMIT 1),
      (SELECT reset_val FROM pg_settings WHERE name = 'search_path')) AS search_path
  FROM pg_roles u JOIN pg_roles r
    ON r.rolname = coalesce((SELECT nullif(value, 'none') FROM setting WHERE setrole = u.oid AND name = 'role'), u.rolname)
), a AS (SELECT * FROM who WHERE name = $1), b AS (SELECT * FROM who WHERE name = $2),
schemas AS (SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^pg_(temp|toast)'),
relations AS (SELECT oid, relkind, relowner FROM pg_class WHERE relnamespace IN (SELECT oid FROM schemas))
SELECT 'CONNECT on the database' AS missing FROM b WHERE NOT has_database_privilege(b.login, current_database(), 'CONNECT')
UNION ALL SELECT p || ' on the database' FROM a, b, unnest(ARRAY['CREATE', 'TEMPORARY']) p
  WHERE has_database_privilege(a.acts, current_database(), p) AND NOT has_database_privilege(b.acts, current_database(), p)
UNION ALL SELECT p FROM a, b, LATERAL (VALUES
    ('SUPERUSER', a.rolsuper, b.rolsuper), ('CREATEDB', a.rolcreatedb, b.rolcreatedb),
    ('BYPASSRLS', a.rolbypassrls, b.rolbypassrls), ('REPLICATION', a.rolreplication, b.rolreplication)
  ) v (p, has, also) WHERE has AND NOT also AND NOT b.rolsuper
UNION ALL SELECT 'the same setting ' || s.name FROM a, b, setting s WHERE s.setrole IN (a.login, b.login) AND s.name <> 'role'
  GROUP BY s.name HAVING count(*) = 1 OR count(DISTINCT s.value) > 1
UNION ALL SELECT 'the same CONNECTION LIMIT' FROM a, b WHERE b.connections < coalesce(a.connections, 2147483647)
UNION ALL SELECT 'the same "$user" in search_path, which finds the schema ' || nspname FROM a, b, schemas s
  WHERE a.acts <> b.acts AND strpos(a.search_path, '$user') > 0
    AND (nspname = a.acts_name AND has_schema_privilege(a.acts, s.oid, 'USAGE')
      OR nspname = b.acts_name AND has_schema_privilege(b.acts, s.oid, 'USAGE'))
UNION ALL SELECT 'a user mapping for the server ' || m.srvname FROM a, b, pg_user_mappings m
  WHERE m.umuser = a.acts AND NOT EXISTS (SELECT FROM pg_user_mappings n WHERE n.srvid = m.srvid AND n.umuser = b.acts)
UNION ALL SELECT 'the user name that the row policy ' || polname || ' on ' || polrelid::regclass || ' tests'
  FROM a, b, pg_policy JOIN pg_class c ON c.oid = polrelid
  WHERE relrowsecurity AND NOT a.rolsuper AND NOT a.rolbypassrls
    AND (relforcerowsecurity OR NOT pg_has_role(a.acts, relowner, 'USAGE'))
    AND (has_any_column_privilege(a.acts, c.oid, 'SELECT, INSERT, UPDATE') OR has_table_privilege(a.acts, c.oid, 'DELETE'))
    AND EXISTS (SELECT FROM unnest(polroles) r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(a.acts, r, 'USAGE') END)
    AND concat(pg_get_expr(polqual, polrelid), ' ', pg_get_expr(polwithcheck, polrelid)) ~ CASE WHEN a.acts = b.acts
      THEN 'SESSION_USER|"session_user"[(]'
      ELSE '[[:<:]](SESSION_USER|CURRENT_USER|CURRENT_ROLE|USER)[[:>:]]|"(session|current)_user"[(]' END
UNION ALL SELECT 'membership in ' || r.rolname FROM a, b, pg_roles r
  WHERE r.oid <> a.login AND pg_has_role(a.acts, r.oid, 'USAGE') AND NOT pg_has_role(b.acts, r.oid, 'USAGE')
UNION ALL SELECT p || ' on schema ' || nspname FROM a, b, schemas s, unnest(ARRAY['USAGE', 'CREATE']) p
  WHERE has_schema_privilege(a.acts, s.oid, p) AND NOT has_schema_privilege(b.acts, s.oid, p)
UNION ALL SELECT 'ownership of ' || c.oid::regclass FROM a, b, relations c
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND pg_has_role(a.acts, relowner, 'USAGE') AND NOT pg_has_role(b.acts, relowner, 'USAGE')
UNION ALL SELECT p || ' on ' || c.oid::regclass FROM a, b, relations c,
    unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'REFERENCES', 'TRIGGER']) p
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND has_table_privilege(a.acts, c.oid, p) AND NOT has_table_privilege(b.acts, c.oid, p)
UNION ALL SELECT p || ' on column ' || attrelid::regclass || '.' || attname FROM a, b, pg_attribute,
    unnest(ARRAY['SELECT', 'INSERT', 'UPDATE']) p
  WHERE attacl IS NOT NULL AND has_column_privilege(a.acts, attrelid, attnum, p) AND NOT has_column_privilege(b.acts, attrelid, attnum, p)
UNION ALL SELECT p || ' on sequence ' || c.oid::regclass FROM a, b, relations c, unnest(ARRAY['USAGE', 'SELECT', 'UPDATE']) p
  WHERE CASE WHEN relkind = 'S' THEN has_sequence_privilege(a.acts, c.oid, p) AND NOT has_sequence_privilege(b.acts, c.oid, p) END
UNION ALL SELECT 'EXECUTE on ' || f.oid::regproc FROM a, b, pg_proc f
  WHERE has_function_privilege(a.acts, f.oid, 'EXECUTE') AND NOT has_function_privilege(b.acts, f.oid, 'EXECUTE')
UNION ALL SELECT 'the default privilege ' || g.privilege_type || ' on new objects of ' || defaclrole::regrole
  FROM a, b, pg_default_acl, aclexplode(defaclacl) g
  WHERE g.grantee = a.acts AND defaclrole <> a.acts AND NOT pg_has_role(b.acts, a.acts, 'USAGE') AND NOT EXISTS (
    SELECT FROM aclexplode(defaclacl) h WHERE h.privilege_type = g.privilege_type
      AND CASE WHEN h.grantee = 0 THEN true ELSE pg_has_role(b.acts, h.grantee, 'USAGE') END)
UNION ALL SELECT 'the row policy ' || polname || ' on ' || polrelid::regclass FROM a, b, pg_policy
  WHERE a.acts = ANY (polroles) AND NOT EXISTS (SELECT FROM unnest(polroles) r WHERE pg_has_role(b.acts, r, 'USAGE'))`

export async function missingPrivileges(session: Session, { current, next }: Users): Promise<string[]> {
  // Restrict the search path. Otherwise, a team could define a function or operator in its database, and this query
  // could run it as the admin.
  await session.query('SET LOCAL search_path = pg_catalog, pg_temp')
  // Turn off JIT, because compiling this query would take longer than running it.
  await session.query("SELECT set_config(name, 'off', true) FROM pg_settings WHERE name = 'jit'")
  return (await session.query(MISSING, [current, next])).map(({ missing }) => String(missing))
}
