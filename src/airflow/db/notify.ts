/**
 * The PostgreSQL trigger that notifies `plenum sync` when connections or variables change, so that sync does not have
 * to wait for its next poll.
 *
 * A notification contains only the table name, never row data. The trigger fires once per statement rather than once
 * per row.
 */

export const NOTIFY_CHANNEL = 'plenum_sync'

/**
 * The SQL that installs the trigger. The owner of the tables runs it once. If the tables are not in the default schema,
 * the owner must run `SET search_path` first.
 */
export const NOTIFY_SQL: string = `-- notifies plenum sync when connections or variables change; safe to run again
BEGIN;
CREATE OR REPLACE FUNCTION plenum_sync_notify() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_catalog.pg_notify('${NOTIFY_CHANNEL}', TG_TABLE_NAME);
  RETURN NULL;
END
$$;
DROP TRIGGER IF EXISTS plenum_sync ON connection;
CREATE TRIGGER plenum_sync AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON connection
  FOR EACH STATEMENT EXECUTE FUNCTION plenum_sync_notify();
DROP TRIGGER IF EXISTS plenum_sync ON variable;
CREATE TRIGGER plenum_sync AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON variable
  FOR EACH STATEMENT EXECUTE FUNCTION plenum_sync_notify();
COMMIT;
-- to remove it: DROP FUNCTION plenum_sync_notify() CASCADE;
`
