-- Claviger's locks and records in PostgreSQL, schema version 3. Needs no superuser and no extension.
-- It is one statement, so it takes effect as a whole or not at all. It installs the schema, upgrades an older one,
-- or adds what a restore has left out. Otherwise it changes nothing.
--
-- A role other than the owner needs these rights:
--   GRANT USAGE ON SCHEMA "claviger" TO app;
--   GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA "claviger" TO app;
--
-- The functions follow io.claviger.engine.CommandApplier. Five rules keep them correct and free of deadlocks:
--   1. A claim or a live record changes only under the gate of its name: an advisory lock of the transaction.
--   2. A call locks its own session, then all its gates in ascending order, and then reads the clock.
--   3. A call never waits for the row of another session.
--   4. A call commits before it answers, so no gate ever waits for a client.
--   5. A call never waits for a table. It would deadlock with a restore, and PostgreSQL might cancel the restore.
-- No view or function depends on an object of an earlier version than its own, so pg_restore --clean can load an older dump.
-- Names, keys and labels are UTF-8 in bytea, because text cannot contain U+0000. Durations are nanoseconds.

DO $install$
DECLARE
    previous_path text := current_setting('search_path');
    previous_role text := current_setting('role');
    previous_timeout text := current_setting('lock_timeout');
    previous_messages text := current_setting('client_min_messages');
    installed int;
    complete boolean;
    fresh boolean;
    subscribed boolean;
    routine text;
    other pg_catalog.record;
BEGIN
-- A second installation waits here. Its first use of a catalog then refreshes its caches.
PERFORM pg_advisory_xact_lock(hashtext('claviger schema'), 0);
PERFORM FROM pg_depend, pg_seclabel LIMIT 0;

IF to_regprocedure($$"claviger".schema_version()$$) IS NOT NULL AND to_regclass($$"claviger".setting$$) IS NOT NULL THEN
    installed := (SELECT version FROM "claviger".schema_version());
END IF;
complete := installed = 3
    AND NOT EXISTS (SELECT FROM unnest('{counter, origin, session_pkey, claim_pkey, claim_lock_place_idx,
            claim_session_idx, claim_name_idx, record_pkey, record_until_idx, live, locks, runs}'::text[]) name
        WHERE to_regclass($$"claviger".$$ || name) IS NULL)
    AND NOT EXISTS (SELECT FROM unnest('{
            clock, later, nanos, gate, enter, slack, next_number, wake, announce, expire, finish, settle,
            is_due, state_of, lineage, address, has_moved, note_origin, note_address, forget_origin,
            is_recovered, check_loaded, recover, restored, resume, repeated, acquire, change, write,
            open_session, exchange, sweep, unlock, begin_safely, commit_exchange, commit_resume, commit_open,
            commit_sweep, commit_unlock, readable, field, list_runs, schema_version, holders, records,
            list_claims, list_sessions, status, short_acquire, short_release, commit_acquire, commit_release,
            list_live, has_crashed_unsynced}'::text[]) name
        WHERE to_regproc($$"claviger".$$ || name) IS NULL)
    AND NOT EXISTS (SELECT FROM pg_proc WHERE oid = to_regproc($$"claviger".list_runs$$)
        AND strpos(pg_get_functiondef(oid), 'stopped') = 0 AND pg_has_role(proowner, 'USAGE'))
    AND NOT EXISTS (SELECT FROM pg_proc
        WHERE oid = to_regproc($$"claviger".exchange$$) AND proacl IS NULL AND pg_has_role(proowner, 'USAGE'));
-- At a higher isolation level, the row of a concurrent installation would seem to be missing.
IF complete AND current_setting('transaction_isolation') = 'read committed'
   AND has_table_privilege(to_regclass($$"claviger".setting$$), 'INSERT') THEN
    complete := (SELECT count(*) = 1 FROM "claviger".setting)
        AND EXISTS (SELECT FROM pg_trigger WHERE tgfoid = to_regproc($$"claviger".forget_origin$$));
END IF;
IF complete OR installed > 3 THEN
    RAISE NOTICE 'Claviger''s schema is already installed, in version %. Nothing was changed', installed;
    RETURN;
END IF;

fresh := NOT EXISTS (SELECT FROM pg_attribute WHERE (attrelid, attname) IN (
    (to_regclass($$"claviger".command$$), 'ticket'), (to_regclass($$"claviger".claim$$), 'kept_until'),
    (to_regclass($$"claviger".setting$$), 'oldest_client')));
IF to_regnamespace($$"claviger"$$) IS NULL THEN
    CREATE SCHEMA "claviger";
ELSIF fresh AND EXISTS (SELECT FROM pg_depend
                        WHERE refobjid = to_regnamespace($$"claviger"$$) AND refclassid = 'pg_namespace'::regclass
                          AND deptype = 'n') THEN
    RAISE 'the schema % contains other objects. Claviger needs a schema of its own', $$"claviger"$$;
END IF;
SET LOCAL search_path = "claviger", pg_temp;
SET LOCAL client_min_messages = warning;
-- While this statement waits for a table, for example behind pg_dump, the clients wait too.
SET LOCAL lock_timeout = 2000;
-- The functions run as their owner, so all objects need the same one.
PERFORM set_config('role', pg_get_userbyid(relowner), true) FROM pg_class
WHERE oid = coalesce(to_regclass('claim'), to_regclass('command')) AND pg_get_userbyid(relowner) <> current_user;
