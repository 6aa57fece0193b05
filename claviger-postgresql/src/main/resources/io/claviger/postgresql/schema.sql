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
            list_live}'::text[]) name
        WHERE to_regproc($$"claviger".$$ || name) IS NULL)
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

-- ---------------------------------------------------------------------------------------------- tables

-- Counts tokens, versions, sessions and places in queues. With a cache, tokens would go back between connections.
CREATE SEQUENCE IF NOT EXISTS counter CACHE 1 MAXVALUE 9007199254740991;

-- Has one row, but no key: a restore of data may add a row, which recover() notices and merges.
CREATE TABLE IF NOT EXISTS setting (
    version       int NOT NULL,
    oldest_client int NOT NULL,                     -- the oldest version whose clients still work with this schema
    pause         interval NOT NULL DEFAULT '30 s', -- after a failover. Set it to 0 if replication is synchronous
    longest_ttl   interval NOT NULL DEFAULT '0',    -- of all sessions so far. The pause is at least this long
    paused_until  timestamptz,
    started       timestamptz,                      -- the start of the server that last used these tables
    tables        oid,                              -- changes when a dump is restored
    lineage       text                              -- changes when a standby is promoted, or the data is copied
);
-- A logical replica needs the key of version 1 for as long as its publisher has it.
subscribed := EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = 'setting'::regclass);
IF to_regclass('setting_pkey') IS NOT NULL AND NOT subscribed THEN
    ALTER TABLE setting DROP CONSTRAINT setting_pkey;
END IF;

-- Has one row, which describes itself. A copy of the row has another xmin, or is in another file.
CREATE TABLE IF NOT EXISTS origin (
    writer    text,                                 -- the xmin of this row
    file      text NOT NULL,                        -- the path of this table, which includes the id of the database
    database  name NOT NULL,                        -- changes when a copy is renamed to replace the original
    claims    oid NOT NULL,                         -- the table claim
    ended     bigint NOT NULL,                      -- sessions up to this id have ended, even if their rows return
    addresses text[]                                -- at which clients have reached this server
);
-- ALTER TABLE would lock the clients out, even if it changed nothing.
FOR other IN SELECT relname FROM pg_class WHERE oid IN ('setting'::regclass, 'origin'::regclass) AND relreplident <> 'f' LOOP
    EXECUTE format('ALTER TABLE %I REPLICA IDENTITY FULL, SET (vacuum_truncate = off)', other.relname);
END LOOP;

IF to_regtype('reply') IS NULL THEN
    CREATE TYPE reply AS (seq bigint, answer text, key uuid, number bigint);
END IF;
IF to_regtype('command') IS NULL THEN
    CREATE TYPE command AS (
        seq bigint, op text, key uuid, name bytea, permits int, capacity int, wait boolean, lease bigint,
        automatic boolean, minimum bigint, actor bytea, unused boolean, ticket uuid,
        record bytea, value bytea, expected bigint, token bigint);
END IF;

CREATE TABLE IF NOT EXISTS session (
    id         bigint PRIMARY KEY,
    secret     uuid NOT NULL,
    attachment int NOT NULL DEFAULT 1,
    ttl        bigint NOT NULL,
    since      timestamptz NOT NULL,
    until      timestamptz NOT NULL,
    started    timestamptz NOT NULL,                -- copies from setting, which save each call a query
    tables     oid NOT NULL,
    listens    boolean NOT NULL,
    last_seq   bigint NOT NULL DEFAULT 0,
    prior_seq  bigint NOT NULL DEFAULT 0,           -- last_seq before the newest call
    label      bytea NOT NULL,
    replies    reply[] NOT NULL DEFAULT '{}'        -- unacknowledged answers that repeated() cannot derive (S8)
) WITH (fillfactor = 30, vacuum_truncate = off);

-- A request: first a waiter, then a grant. No request overtakes another, so the grants of a lock are its oldest claims.
CREATE TABLE IF NOT EXISTS claim (
    key        uuid PRIMARY KEY,
    lock       bytea NOT NULL,                      -- SHA-256 of the name; a name can be too long for an index
    place      bigint NOT NULL,
    name       bytea NOT NULL,
    capacity   int NOT NULL,
    permits    int NOT NULL,
    session    bigint,                              -- NULL if the grant is parked, or only its minimum hold time is running
    parked     boolean NOT NULL DEFAULT false,
    token      bigint,                              -- NULL for a waiter
    lease      bigint,
    automatic  boolean NOT NULL,                    -- whether heartbeats renew the lease
    until      timestamptz,
    minimum    bigint,
    kept_until timestamptz,
    revoked    boolean NOT NULL DEFAULT false,
    since      timestamptz NOT NULL,
    actor      bytea,
    label      bytea NOT NULL
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, vacuum_truncate = off);

CREATE TABLE IF NOT EXISTS record (
    key     bytea PRIMARY KEY,                      -- the order of UTF-8 bytes is the order of code points (K7)
    value   bytea NOT NULL,
    version bigint NOT NULL,
    until   timestamptz
);
IF NOT EXISTS (SELECT FROM pg_class WHERE oid = 'record'::regclass AND 'vacuum_truncate=off' = ANY (reloptions)) THEN
    ALTER TABLE record SET (vacuum_truncate = off);
END IF;

-- A restore that could not drop a table leaves it without its key, and with rows twice.
IF to_regclass('session_pkey') IS NULL THEN
    DELETE FROM session a USING session b WHERE a.id = b.id AND a.ctid < b.ctid;
    ALTER TABLE session ADD PRIMARY KEY (id);
END IF;
IF to_regclass('claim_pkey') IS NULL THEN
    DELETE FROM claim a USING claim b WHERE a.key = b.key AND a.ctid < b.ctid;
    ALTER TABLE claim ADD PRIMARY KEY (key);
END IF;
IF to_regclass('record_pkey') IS NULL THEN
    DELETE FROM record a USING record b WHERE a.key = b.key AND (a.version, a.ctid) < (b.version, b.ctid);
    ALTER TABLE record ADD PRIMARY KEY (key);
END IF;
-- CREATE INDEX IF NOT EXISTS would lock the table in any case.
IF to_regclass('claim_lock_place_idx') IS NULL THEN
    CREATE INDEX ON claim (lock, place);
END IF;
IF to_regclass('claim_session_idx') IS NULL THEN
    CREATE INDEX ON claim (session) WHERE lease IS NOT NULL OR revoked;
END IF;
IF to_regclass('record_until_idx') IS NULL THEN
    CREATE INDEX ON record (until) WHERE until IS NOT NULL;
END IF;

-- ---------------------------------------------------------------------------------------------- helpers

CREATE OR REPLACE FUNCTION clock() RETURNS timestamptz LANGUAGE sql AS $$ SELECT clock_timestamp() $$;

CREATE OR REPLACE FUNCTION later(start timestamptz, nanos bigint) RETURNS timestamptz LANGUAGE sql STABLE
AS $$ SELECT start + (nanos + 999) / 1000 * interval '1 microsecond' $$;

CREATE OR REPLACE FUNCTION nanos(span interval) RETURNS bigint LANGUAGE sql IMMUTABLE
AS $$ SELECT (extract(epoch FROM span) * 1000000)::bigint * 1000 $$;

-- All names share 1,024 gates, so the clients cannot fill PostgreSQL's table of locks.
-- Three more guard recoveries and new sessions (-1), sweeps (-2), and jumps of the counter (-3).
CREATE OR REPLACE FUNCTION gate(lock bytea) RETURNS int LANGUAGE sql IMMUTABLE
AS $$ SELECT get_byte(lock, 0) * 4 + get_byte(lock, 1) % 4 $$;

-- Takes the gates of locks, and of the locks of claims. Returns the gates.
CREATE OR REPLACE FUNCTION enter(locks bytea[], keys uuid[]) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
    gates int[];
    g int;
    taken text;
BEGIN
    IF cardinality(locks) = 1 AND cardinality(keys) = 0 THEN
        gates := ARRAY[gate(locks[1])];
    ELSIF cardinality(locks) = 0 AND cardinality(keys) = 1 THEN
        gates := ARRAY(SELECT gate(lock) FROM claim WHERE key = keys[1]);
    ELSE
        gates := ARRAY(SELECT gate(l) FROM unnest(locks) l
                       UNION ALL SELECT gate(lock) FROM claim WHERE key = ANY (keys) ORDER BY 1);
    END IF;
    FOREACH g IN ARRAY gates LOOP
        -- An assignment costs much less than PERFORM.
        taken := pg_advisory_xact_lock('claim'::regclass::oid::int, g);
    END LOOP;
    RETURN gates;
END $$;

CREATE OR REPLACE FUNCTION slack() RETURNS int LANGUAGE sql IMMUTABLE AS $$ SELECT 50000 $$;

-- Returns the next number, greater than the argument. The counter is never used while it is over slack() behind the clock
-- in microseconds. So numbers grow whenever and however a restore sets it back (P1).
CREATE OR REPLACE FUNCTION next_number(above bigint DEFAULT 0) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    micros bigint := date_part('epoch', clock_timestamp()) * 1000000;
    n bigint := nextval('counter');
BEGIN
    IF micros > 7.9e15 THEN
        micros := 0; -- A clock after the year 2219 must not use up the numbers.
    END IF;
    WHILE n <= greatest(above, micros - slack()) LOOP
        BEGIN
            PERFORM pg_advisory_xact_lock('claim'::regclass::oid::int, -3);
            IF nextval('counter') <= greatest(above, micros - slack()) THEN
                PERFORM setval('counter', greatest(above + slack(), micros));
            END IF;
            -- The rollback of this block frees the gate, and keeps the counter.
            RAISE SQLSTATE 'CV000';
        EXCEPTION WHEN SQLSTATE 'CV000' THEN
            n := nextval('counter');
        END;
    END LOOP;
    RETURN n;
END $$;

-- Plans a notification. It only wakes a client, which then asks. Every user of the database can send one.
CREATE OR REPLACE FUNCTION wake(whom bigint, why text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('claviger.wake', concat(current_setting('claviger.wake', true), ' ', id, ':', why), true)
    FROM session WHERE id = whom AND listens;
END $$;

CREATE OR REPLACE FUNCTION announce(planned text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_notify('claviger_' || split_part(note, ':', 1), split_part(note, ':', 2))
    FROM unnest(string_to_array(ltrim(planned), ' ')) note;
END $$;

-- Deletes an expired session. Returns false if a call of its client is in progress, because that may renew it.
CREATE OR REPLACE FUNCTION expire(whom bigint, t timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM session WHERE id = (SELECT id FROM session WHERE id = whom AND until < t FOR UPDATE SKIP LOCKED);
    RETURN NOT EXISTS (SELECT FROM session WHERE id = whom);
END $$;

-- Ends a claim. Returns true if its permits stay taken for the rest of its minimum hold time (S15).
CREATE OR REPLACE FUNCTION finish(c claim, t timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    IF c.kept_until > t AND NOT c.revoked THEN
        UPDATE claim SET session = NULL, parked = false, actor = NULL, until = kept_until WHERE key = c.key;
        RETURN true;
    END IF;
    DELETE FROM claim WHERE key = c.key;
    RETURN false;
END $$;

-- Ends the expired claims of a lock, and then grants to the oldest waiters (S5, L1, L2).
CREATE OR REPLACE FUNCTION settle(l bytea, t timestamptz, me bigint, OUT size int, OUT used bigint, OUT waiting boolean)
LANGUAGE plpgsql AS $$
DECLARE
    r pg_catalog.record;
    c claim;
    ended boolean;
BEGIN
    used := 0;
    waiting := false;
    FOR r IN SELECT k, (SELECT s.until FROM session s WHERE s.id = k.session) AS alive_until
             FROM claim k WHERE k.lock = l ORDER BY k.place LOOP
        c := r.k;
        ended := c.until < t OR (c.session IS NOT NULL AND r.alive_until IS NULL);
        IF ended IS NOT TRUE AND r.alive_until < t THEN
            ended := expire(c.session, t);
        END IF;
        IF ended THEN
            CONTINUE WHEN NOT finish(c, t);
        ELSIF c.token IS NULL THEN
            waiting := used + c.permits > c.capacity OR r.alive_until < t;
            size := c.capacity;
            EXIT WHEN waiting;
            UPDATE claim SET token = next_number(), since = t, until = later(t, lease),
                             kept_until = later(t, minimum) WHERE key = c.key;
            IF c.session <> me THEN
                PERFORM wake(c.session, 'granted');
            END IF;
        END IF;
        size := c.capacity;
        used := used + c.permits;
    END LOOP;
END $$;

-- Returns whether settle() has work to do. Needs no gate.
CREATE OR REPLACE FUNCTION is_due(l bytea, t timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    r pg_catalog.record;
    used bigint := 0;
BEGIN
    FOR r IN SELECT k.session, k.until, k.token, k.permits, k.capacity,
                    (SELECT s.until FROM session s WHERE s.id = k.session) AS alive_until
             FROM claim k WHERE k.lock = l ORDER BY k.place LOOP
        used := used + r.permits;
        IF least(r.until, r.alive_until) < t OR (r.session IS NOT NULL AND r.alive_until IS NULL) THEN
            RETURN true;
        ELSIF r.token IS NULL THEN
            RETURN used <= r.capacity;
        END IF;
    END LOOP;
    RETURN false;
END $$;

-- Returns the current state of a session's request.
CREATE OR REPLACE FUNCTION state_of(q command, me bigint, t timestamptz) RETURNS reply LANGUAGE plpgsql AS $$
DECLARE
    c claim;
BEGIN
    SELECT * INTO c FROM claim WHERE key = q.key;
    IF c.session IS DISTINCT FROM me OR c.revoked OR c.until < t THEN
        RETURN (q.seq, 'not_held'::text, q.key, NULL::bigint);
    END IF;
    RETURN (q.seq, CASE WHEN c.token IS NULL THEN 'queued' ELSE 'granted' END, q.key, c.token);
END $$;

-- ---------------------------------------------------------------------------------------------- recovery

-- Returns DATABASE/TABLE/TIMELINE/SYSTEM.
CREATE OR REPLACE FUNCTION lineage() RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    line text := (SELECT oid FROM pg_database WHERE datname = current_database()) || '/' || 'session'::regclass::oid;
BEGIN
    line := line || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8);
    RETURN line || '/' || (pg_control_system()).system_identifier;
EXCEPTION WHEN OTHERS THEN
    RETURN line; -- Servers with shared storage may lack these functions.
END $$;

CREATE OR REPLACE FUNCTION address() RETURNS text LANGUAGE sql
AS $$ SELECT concat(host(inet_server_addr()), ':', current_setting('port')) $$;

-- Returns whether this server has replayed a log, and has a new address. Then it is probably a standby or a base backup
-- that was started without a promotion, and so without a new timeline.
CREATE OR REPLACE FUNCTION has_moved(addresses text[]) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    RETURN (address() <> ALL (addresses)) IS TRUE AND pg_last_wal_replay_lsn() IS NOT NULL;
EXCEPTION WHEN OTHERS THEN
    RETURN false;
END $$;

CREATE OR REPLACE FUNCTION note_origin(last_ended bigint, known text[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM origin;
    INSERT INTO origin VALUES (NULL, pg_relation_filepath('origin'), current_database(), 'claim'::regclass, last_ended,
                               (address() || array_remove(known, address()))[:32]);
    UPDATE origin SET writer = xmin::text;
END $$;

CREATE OR REPLACE FUNCTION note_address() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM origin WHERE address() = ANY (addresses)) THEN
        RETURN;
    ELSIF pg_try_advisory_xact_lock('claim'::regclass::oid::int, -1) THEN
        UPDATE origin SET addresses = (address() || addresses)[:32], writer = NULL WHERE writer = xmin::text;
        UPDATE origin SET writer = xmin::text WHERE writer IS NULL;
    END IF;
END $$;

-- A restore of single tables may leave origin alone. The file of claim is no sign, because VACUUM FULL changes it too.
CREATE OR REPLACE FUNCTION forget_origin() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM origin;
    RETURN NULL;
END $$;

-- Returns whether the tables are where recover() has last seen them.
CREATE OR REPLACE FUNCTION is_recovered() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    RETURN (SELECT count(*) = 1 AND bool_and(s.started = pg_postmaster_start_time() AND s.tables = 'session'::regclass
                AND o.writer = o.xmin::text AND o.file = pg_relation_filepath(o.tableoid) AND o.claims = 'claim'::regclass
                AND o.database = current_database() AND s.version >= 2)
            FROM setting s, origin o) IS TRUE;
END $$;

-- Refuses tables that are still being filled. A restore creates the key of a table after it has loaded the rows.
CREATE OR REPLACE FUNCTION check_loaded() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF num_nulls(to_regclass('session_pkey'), to_regclass('claim_pkey'), to_regclass('record_pkey')) > 0 THEN
        RAISE object_not_in_prerequisite_state USING MESSAGE =
            'Claviger''s schema is incomplete. Wait for the end of the restore, or repair it with: claviger schema';
    ELSIF EXISTS (SELECT FROM pg_subscription_rel r JOIN pg_subscription s ON s.oid = r.srsubid
                  WHERE r.srrelid = 'claim'::regclass AND s.subenabled) THEN
        RAISE object_not_in_prerequisite_state USING MESSAGE =
            'this database is a logical replica. Connect to its publisher, or disable the subscription';
    END IF;
END $$;

-- Handles a restart, a failover or a restore. Returns the rest of the pause after it; NULL if there is none.
CREATE OR REPLACE FUNCTION recover() RETURNS interval LANGUAGE plpgsql AS $$
DECLARE
    usual CONSTANT interval := '30 s';
    s setting;
    o origin;
    t timestamptz;
    restored boolean;
    promoted boolean;
BEGIN
    LOCK session, claim, origin, setting IN ACCESS SHARE MODE NOWAIT;
    FOR attempt IN 1..2 LOOP
        IF is_recovered() THEN
            t := clock();
            RETURN (SELECT max(paused_until) - t FROM setting WHERE paused_until > t);
        END IF;
        PERFORM pg_advisory_xact_lock('claim'::regclass::oid::int, -1);
    END LOOP;
    PERFORM check_loaded();
    -- A restore must not add a row between the decision and the new rows.
    LOCK origin, setting IN SHARE ROW EXCLUSIVE MODE;
    t := clock();
    SELECT * INTO o FROM origin WHERE writer = xmin::text AND claims = 'claim'::regclass AND database = current_database();
    SELECT 3, 1, coalesce(max(nullif(pause, usual)), usual), coalesce(max(longest_ttl), '0'), max(paused_until),
           max(started), NULL, max(lineage) INTO s FROM setting;
    restored := o.ended IS NULL OR (SELECT count(*) FROM setting, origin) <> 1 OR (SELECT min(version) FROM setting) < 2
        OR EXISTS (SELECT FROM unnest('{1, 2, 4}'::int[]) part
                   WHERE split_part(s.lineage, '/', part) IS DISTINCT FROM split_part(lineage(), '/', part));
    promoted := s.lineage <> lineage() OR (s.started <> pg_postmaster_start_time() AND has_moved(o.addresses));
    IF restored OR (promoted AND s.pause > '0') THEN
        -- Confirmed grants and releases may be missing. Begin without sessions, when all holders have stopped (P3).
        s.paused_until := greatest(s.paused_until, t + coalesce(nullif(s.pause, '0'), usual), t + s.longest_ttl,
                                   later(t, (SELECT max(ttl) FROM session)));
        LOCK record IN ACCESS SHARE MODE NOWAIT;
        -- Logical replication leaves the counter out, and this host's clock may be behind.
        o.ended := next_number(greatest(0, (SELECT max(id) FROM session), (SELECT max(greatest(place, token)) FROM claim),
                                        CASE WHEN restored THEN (SELECT max(version) FROM record) END));
        DELETE FROM session;
    ELSE
        UPDATE session SET until = later(t, ttl), started = pg_postmaster_start_time();
        UPDATE claim SET until = greatest(until, later(t, lease))
        WHERE promoted AND session IS NOT NULL AND until IS NOT NULL;
    END IF;
    DELETE FROM setting;
    INSERT INTO setting VALUES (s.version, s.oldest_client, s.pause, s.longest_ttl, s.paused_until,
                                pg_postmaster_start_time(), 'session'::regclass, lineage());
    PERFORM note_origin(o.ended, CASE WHEN restored OR promoted THEN '{}' ELSE o.addresses END);
    RETURN CASE WHEN s.paused_until > t THEN s.paused_until - t END;
END $$;

-- Ends all sessions and begins the pause, for a restore that the database cannot recognise. Needs rights on the tables.
CREATE OR REPLACE FUNCTION restored() RETURNS interval LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock('claim'::regclass::oid::int, -1);
    DELETE FROM origin;
    RETURN recover();
END $$;

-- Prepares a new connection. If the session lacks a command that its client has seen answered, the data has gone back.
CREATE OR REPLACE FUNCTION resume(me bigint, my_secret uuid, answered bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM recover();
    IF EXISTS (SELECT FROM session, origin WHERE id = me AND secret = my_secret AND id > ended AND last_seq < answered) THEN
        PERFORM restored();
    END IF;
END $$;

-- ---------------------------------------------------------------------------------------------- commands

-- Answers a command that has already taken effect (S8). The answers granted, queued and released are not stored.
CREATE OR REPLACE FUNCTION repeated(q command, s session, t timestamptz) RETURNS reply LANGUAGE plpgsql AS $$
DECLARE
    r reply;
BEGIN
    SELECT * INTO r FROM unnest(s.replies) k WHERE k.seq = q.seq;
    IF r.answer IS NULL AND q.op = 'release' THEN
        RETURN (q.seq, 'released'::text, q.key, NULL::bigint);
    ELSIF r.answer IS NULL OR (r.answer = 'renewed' AND (state_of(q, s.id, t)).answer = 'not_held') THEN
        RETURN state_of(q, s.id, t);
    END IF;
    RETURN r;
END $$;

-- Requests a name that is in use.
CREATE OR REPLACE FUNCTION acquire(q command, s session, t timestamptz) RETURNS reply LANGUAGE plpgsql AS $$
DECLARE
    l bytea := sha256(q.name);
    state pg_catalog.record := settle(l, t, s.id);
    free boolean := NOT state.waiting AND state.used + q.permits <= q.capacity;
    n bigint;
BEGIN
    IF state.size IS NOT NULL THEN
        IF EXISTS (SELECT FROM claim WHERE key = q.key) THEN
            RETURN state_of(q, s.id, t);
        ELSIF state.size <> q.capacity THEN
            RETURN (q.seq, 'CAPACITY_MISMATCH'::text, q.key, n);
        ELSIF NOT free AND NOT q.wait THEN
            RETURN (q.seq, 'not_granted'::text, q.key, n);
        END IF;
    END IF;
    n := next_number();
    INSERT INTO claim (key, lock, place, name, capacity, permits, session, lease, automatic, minimum, since, actor,
                       label, token, until, kept_until)
    VALUES (q.key, l, n, q.name, q.capacity, q.permits, s.id, q.lease, q.automatic, q.minimum, t, q.actor, s.label,
            CASE WHEN free THEN n END, CASE WHEN free THEN later(t, q.lease) END,
            CASE WHEN free THEN later(t, q.minimum) END);
    RETURN (q.seq, CASE WHEN free THEN 'granted' ELSE 'queued' END, q.key, n);
END $$;

-- Applies a command that names a claim by its key or ticket.
CREATE OR REPLACE FUNCTION change(q command, s session, t timestamptz, gates int[]) RETURNS reply LANGUAGE plpgsql AS $$
DECLARE
    c claim;
    r reply := (q.seq, 'not_held'::text, q.key, NULL::bigint);
    own boolean;
    held boolean;
BEGIN
    SELECT * INTO c FROM claim
    WHERE key = CASE q.op WHEN 'adopt' THEN q.ticket ELSE q.key END AND gate(lock) = ANY (gates);
    own := c.session = s.id;
    held := c.token IS NOT NULL AND (c.until IS NULL OR c.until >= t);
    IF q.op = 'withdraw' THEN
        IF own AND held AND NOT c.revoked THEN
            RETURN (q.seq, 'granted'::text, q.key, c.token);
        ELSIF own THEN
            DELETE FROM claim WHERE key = c.key;
        END IF;
        r.answer := 'withdrawn';
    ELSIF q.op = 'release' AND c.token IS NOT NULL THEN
        IF q.unused THEN
            DELETE FROM claim WHERE key = c.key;
        ELSE
            held := held AND (c.session IS NOT NULL OR c.parked);
            PERFORM finish(c, t);
        END IF;
        IF NOT own THEN
            PERFORM wake(c.session, 'lost');
        END IF;
        r.answer := CASE WHEN held THEN 'released' ELSE 'not_held' END;
    ELSIF q.op = 'release' AND own THEN
        -- A restore has undone the grant.
        DELETE FROM claim WHERE key = c.key;
    ELSIF q.op = 'renew' AND held AND own AND NOT c.revoked THEN
        UPDATE claim SET lease = coalesce(q.lease, lease), until = later(t, coalesce(q.lease, lease))
        WHERE key = c.key;
        RETURN (q.seq, 'renewed'::text, q.key, coalesce(q.lease, c.lease, 0));
    ELSIF q.op = 'hand_off' AND held AND own AND NOT c.revoked THEN
        UPDATE claim SET key = q.ticket, session = NULL, parked = true, actor = NULL, since = t,
                         until = later(t, q.lease) WHERE key = c.key;
        RETURN (q.seq, 'handed_off'::text, q.key, c.token);
    ELSIF q.op = 'adopt' AND held AND c.parked THEN
        UPDATE claim SET key = q.key, session = s.id, parked = false, token = next_number(), since = t,
                         lease = q.lease, automatic = q.automatic, until = later(t, q.lease), actor = q.actor,
                         label = s.label WHERE key = c.key RETURNING token INTO r.number;
        RETURN (q.seq, 'granted'::text, q.key, r.number);
    END IF;
    IF c.lock IS NOT NULL THEN
        PERFORM settle(c.lock, t, s.id);
    END IF;
    RETURN r;
END $$;

CREATE OR REPLACE FUNCTION write(q command, s session, t timestamptz) RETURNS reply LANGUAGE plpgsql AS $$
DECLARE
    v bigint;
BEGIN
    LOCK record IN ACCESS SHARE MODE NOWAIT;
    IF length(q.record) NOT BETWEEN 1 AND 2048 THEN
        -- An entry of a B-tree index has at most 2,704 bytes.
        RETURN (q.seq, 'INVALID_RECORD_KEY'::text, q.key, v);
    END IF;
    IF q.name IS NOT NULL THEN
        PERFORM settle(sha256(q.name), t, s.id);
        IF NOT EXISTS (SELECT FROM claim
                       WHERE lock = sha256(q.name) AND token = q.token AND session IS NOT NULL AND NOT revoked) THEN
            RETURN (q.seq, 'NOT_HOLDING'::text, q.key, v);
        END IF;
    END IF;
    v := coalesce((SELECT version FROM record WHERE key = q.record AND (until IS NULL OR until >= t)), 0);
    IF q.expected <> v THEN
        RETURN (q.seq, 'version_mismatch'::text, q.key, v);
    ELSIF q.op = 'delete' THEN
        DELETE FROM record WHERE key = q.record;
        RETURN (q.seq, 'deleted'::text, q.key, v);
    END IF;
    v := next_number();
    INSERT INTO record VALUES (q.record, q.value, v, later(t, q.lease))
    ON CONFLICT (key) DO UPDATE SET value = excluded.value, version = excluded.version, until = excluded.until;
    RETURN (q.seq, 'put'::text, q.key, v);
END $$;

-- ---------------------------------------------------------------------------------------------- sessions

-- Returns the id of a new session. During the pause after a failover, returns the rest of it in seconds, negated.
CREATE OR REPLACE FUNCTION open_session(secret uuid, ttl bigint, label bytea, listens boolean) RETURNS bigint
LANGUAGE plpgsql AS $$
DECLARE
    paused interval;
    n bigint;
BEGIN
    -- A commit waits for a synchronous standby even after its client has gone. This gate admits one such process (P8).
    PERFORM pg_advisory_xact_lock('claim'::regclass::oid::int, -1);
    paused := recover();
    PERFORM check_loaded();
    IF paused IS NOT NULL THEN
        RETURN -ceil(extract(epoch FROM paused));
    END IF;
    -- A promoted standby may lack this session, but it knows that earlier ones were as long (P3).
    UPDATE setting SET longest_ttl = ttl / 1000 * interval '1 microsecond' WHERE nanos(longest_ttl) < ttl / 1000 * 1000;
    PERFORM note_address();
    n := next_number((SELECT max(ended) FROM origin));
    INSERT INTO session (id, secret, ttl, since, until, started, tables, label, listens)
    VALUES (n, secret, ttl, clock(), later(clock(), ttl), pg_postmaster_start_time(), 'session'::regclass, label,
            listens);
    RETURN n;
END $$;

-- Applies commands in their order, each once. Then it reports which waiters were granted and which claims are lost.
--   purpose   'heartbeat' renews the session and its leases; 'end' ends the session after the commands;
--             'poll' ends expired claims that block the waiters; '' does none of these
--   waiting   keys that the client believes to wait
--   holding   keys that the client believes to hold. A heartbeat must name all of them (S7)
-- Answers in upper case are constants of io.claviger.engine.Rejection. Notifications have no seq.
CREATE OR REPLACE FUNCTION exchange(me bigint, my_secret uuid, my_attachment int, acknowledged bigint, purpose text,
                                    batch command[], waiting uuid[], holding uuid[]) RETURNS reply[]
LANGUAGE plpgsql AS $$
DECLARE
    writes boolean := cardinality(batch) > 0 OR purpose IN ('heartbeat', 'end');
    own bytea[] := '{}';
    locks bytea[] := '{}';
    keys uuid[] := '{}';
    answers reply[];
    stored reply[];
    gates int[];
    s session;
    q command;
    r reply;
    l bytea;
    n bigint;
    shared boolean;
    t timestamptz;
BEGIN
    LOCK session, claim, origin IN ACCESS SHARE MODE NOWAIT;
    IF purpose = 'heartbeat' THEN
        PERFORM recover(), note_address();
    END IF;
    FOR attempt IN 1..2 LOOP
        IF writes THEN
            -- Waits for an earlier call of this client whose connection has broken.
            UPDATE session SET attachment = my_attachment, prior_seq = last_seq,
                               last_seq = greatest(last_seq, (batch[cardinality(batch)]).seq)
            WHERE id = me AND secret = my_secret AND attachment <= my_attachment
              AND started = pg_postmaster_start_time() AND tables = tableoid
              AND EXISTS (SELECT FROM origin o WHERE me > ended AND writer = o.xmin::text AND database = current_database()
                          AND file = pg_relation_filepath(o.tableoid) AND claims = 'claim'::regclass)
            RETURNING * INTO s;
        ELSE
            SELECT * INTO s FROM session
            WHERE id = me AND secret = my_secret AND attachment <= my_attachment
              AND started = pg_postmaster_start_time() AND tables = tableoid
              AND EXISTS (SELECT FROM origin o WHERE me > ended AND writer = o.xmin::text AND database = current_database()
                          AND file = pg_relation_filepath(o.tableoid) AND claims = 'claim'::regclass);
        END IF;
        EXIT WHEN FOUND;
        PERFORM recover();
    END LOOP;

    IF purpose = 'heartbeat' THEN
        own := ARRAY(SELECT DISTINCT lock FROM claim
                     WHERE session = s.id AND (revoked OR (automatic AND lease IS NOT NULL)));
    ELSIF purpose = 'end' THEN
        own := ARRAY(SELECT DISTINCT lock FROM claim WHERE key = ANY (waiting || holding) AND session = s.id);
    ELSIF purpose = 'poll' THEN
        own := ARRAY(SELECT w.lock FROM (SELECT DISTINCT lock FROM claim WHERE key = ANY (waiting) OFFSET 0) w
                     WHERE is_due(w.lock, clock()));
    END IF;
    FOREACH q IN ARRAY batch LOOP
        IF q.record IS NOT NULL THEN
            locks := locks || sha256(q.record);
        END IF;
        IF q.name IS NOT NULL THEN
            locks := locks || sha256(q.name);
        ELSIF q.key IS NOT NULL THEN
            keys := keys || CASE q.op WHEN 'adopt' THEN q.ticket ELSE q.key END;
        END IF;
    END LOOP;
    IF writes OR own <> '{}' THEN
        gates := enter(own || locks, keys);
    END IF;
    t := clock();
    IF s.id IS NULL OR s.until < t THEN
        -- The deletion keeps a restart, or a clock that is set back, from reviving the session.
        PERFORM expire(s.id, t);
        RETURN ARRAY[(NULL, 'UNKNOWN_SESSION', NULL, NULL)::reply];
    END IF;

    IF purpose IN ('heartbeat', 'poll') THEN
        FOREACH l IN ARRAY own LOOP
            PERFORM settle(l, t, me);
        END LOOP;
    END IF;
    IF purpose = 'heartbeat' THEN
        -- A revoked grant lasts until the last renewal before this one has ended.
        UPDATE claim SET until = CASE WHEN revoked THEN least(until, s.until) ELSE later(t, lease) END
        WHERE session = me AND token IS NOT NULL AND (revoked OR (automatic AND lease IS NOT NULL))
          AND gate(lock) = ANY (gates);
        UPDATE session SET until = later(t, ttl) WHERE id = me;
    END IF;

    -- An unused name is taken, and a plain grant is released, with one statement each.
    FOREACH q IN ARRAY batch LOOP
        IF q.seq <= s.prior_seq THEN
            r := repeated(q, s, t);
        ELSIF q.op = 'acquire' THEN
            l := sha256(q.name);
            n := nextval('counter');
            IF n <= date_part('epoch', clock_timestamp()) * 1000000 - slack() THEN
                n := next_number();
            END IF;
            INSERT INTO claim (key, lock, place, name, capacity, permits, session, lease, automatic, minimum, since,
                               actor, label, token, until, kept_until)
            SELECT q.key, l, n, q.name, q.capacity, q.permits, me, q.lease, q.automatic, q.minimum, t,
                   q.actor, s.label, n, later(t, q.lease), later(t, q.minimum)
            WHERE NOT EXISTS (SELECT FROM claim WHERE lock = l);
            IF FOUND THEN
                answers := answers || (q.seq, 'granted', q.key, n)::reply;
                CONTINUE;
            END IF;
            r := acquire(q, s, t);
        ELSIF q.op = 'release' THEN
            DELETE FROM claim c
            WHERE key = q.key AND session = me AND token IS NOT NULL AND kept_until IS NULL
              AND (until IS NULL OR until >= t) AND gate(lock) = ANY (gates)
            RETURNING lock, EXISTS (SELECT FROM claim o WHERE o.lock = c.lock AND o.place > c.place) INTO l, shared;
            IF FOUND THEN
                IF shared THEN
                    PERFORM settle(l, t, me);
                END IF;
                answers := answers || (q.seq, 'released', q.key, NULL)::reply;
                CONTINUE;
            END IF;
            r := change(q, s, t, gates);
        ELSIF q.op IN ('put', 'delete') THEN
            r := write(q, s, t);
        ELSIF q.op IN ('withdraw', 'renew', 'hand_off', 'adopt') THEN
            r := change(q, s, t, gates);
        ELSE
            RAISE 'unknown command %', q.op;
        END IF;
        answers := answers || r;
        IF r.answer = 'queued' THEN
            waiting := waiting || q.key;
        ELSIF r.answer NOT IN ('granted', 'released') AND q.seq > s.prior_seq THEN
            stored := stored || r;
        END IF;
    END LOOP;

    IF purpose = 'end' THEN
        PERFORM wake(me, 'end');
        DELETE FROM session WHERE id = me;
        FOREACH l IN ARRAY own LOOP
            DELETE FROM claim WHERE lock = l AND session = me AND token IS NULL;
            PERFORM settle(l, t, me);
        END LOOP;
        RETURN answers;
    ELSIF stored IS NOT NULL OR (writes AND s.replies[1].seq <= acknowledged) THEN
        UPDATE session SET replies = ARRAY(SELECT k FROM unnest(replies) k WHERE k.seq > acknowledged) || stored
        WHERE id = me;
    END IF;
    IF cardinality(waiting) > 0 OR cardinality(holding) > 0 THEN
        answers := answers || ARRAY(
            SELECT (NULL, k.answer, k.key, k.token)::reply
            FROM (SELECT a.key, c.token,
                         CASE WHEN c.session IS DISTINCT FROM me OR c.until < t OR c.revoked THEN 'lost'
                              WHEN NOT a.waits AND c.token IS NULL THEN 'lost'
                              WHEN a.waits AND c.token IS NOT NULL THEN 'granted' END AS answer
                  FROM (SELECT unnest(waiting), true UNION ALL SELECT unnest(holding), false) a (key, waits)
                  LEFT JOIN LATERAL (SELECT * FROM claim WHERE key = a.key LIMIT 1) c ON true) k
            WHERE k.answer IS NOT NULL);
        IF NOT writes AND current_setting('synchronous_standby_names') <> '' THEN
            -- A grant is visible even if its wait for the standby was cancelled. Only a call that writes waits too (P8).
            UPDATE session SET attachment = attachment
            WHERE id = me AND EXISTS (SELECT FROM unnest(answers) a WHERE a.answer = 'granted');
        END IF;
    END IF;
    RETURN answers;
END $$;

-- The short routines apply a lone command of the usual kind, with less CPU time than exchange() and with the same result.
-- In any other case they return NULL. Their transaction must then be rolled back, and the client calls exchange().
-- Both follow rule 2: RETURNING takes the gate when the session is locked, and the next statement has a newer snapshot.

-- Takes an unused name, and returns the token. A lease of 0 means none.
CREATE OR REPLACE FUNCTION short_acquire(me bigint, my_secret uuid, my_attachment int, acknowledged bigint, seq bigint,
                                         k uuid, lock_name bytea, amount int, size int, lease_nanos bigint,
                                         renewed boolean, who bytea) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    l bytea := sha256(lock_name);
    alive_until timestamptz;
    my_label bytea;
    taken text;
    n bigint;
    t timestamptz;
BEGIN
    LOCK session, claim, origin IN ACCESS SHARE MODE NOWAIT;
    UPDATE session SET attachment = my_attachment, prior_seq = last_seq, last_seq = seq, replies = '{}'
    WHERE id = me AND secret = my_secret AND attachment <= my_attachment AND last_seq < seq
      AND (replies[cardinality(replies)].seq > acknowledged) IS NOT TRUE
      AND started = pg_postmaster_start_time() AND tables = tableoid
      AND EXISTS (SELECT FROM origin o WHERE me > ended AND writer = o.xmin::text AND database = current_database()
                  AND file = pg_relation_filepath(o.tableoid) AND claims = 'claim'::regclass)
    RETURNING until, label, pg_advisory_xact_lock('claim'::regclass::oid::int, gate(l)) INTO alive_until, my_label, taken;
    t := clock();
    IF (alive_until >= t) IS NOT TRUE THEN
        RETURN NULL;
    END IF;
    n := nextval('counter');
    IF n <= date_part('epoch', clock_timestamp()) * 1000000 - slack() THEN
        n := next_number();
    END IF;
    INSERT INTO claim (key, lock, place, name, capacity, permits, session, lease, automatic, since, actor, label, token, until)
    SELECT k, l, n, lock_name, size, amount, me, nullif(lease_nanos, 0), renewed, t, who, my_label, n,
           later(t, nullif(lease_nanos, 0))
    WHERE NOT EXISTS (SELECT FROM claim WHERE lock = l);
    RETURN CASE WHEN FOUND THEN n END;
END $$;

-- Releases a grant that has no minimum hold time and no claim behind it, and returns its token.
CREATE OR REPLACE FUNCTION short_release(me bigint, my_secret uuid, my_attachment int, acknowledged bigint, seq bigint,
                                         k uuid, lock_name bytea) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    l bytea := sha256(lock_name);
    alive_until timestamptz;
    taken text;
    n bigint;
BEGIN
    LOCK session, claim, origin IN ACCESS SHARE MODE NOWAIT;
    UPDATE session SET attachment = my_attachment, prior_seq = last_seq, last_seq = seq, replies = '{}'
    WHERE id = me AND secret = my_secret AND attachment <= my_attachment AND last_seq < seq
      AND (replies[cardinality(replies)].seq > acknowledged) IS NOT TRUE
      AND started = pg_postmaster_start_time() AND tables = tableoid
      AND EXISTS (SELECT FROM origin o WHERE me > ended AND writer = o.xmin::text AND database = current_database()
                  AND file = pg_relation_filepath(o.tableoid) AND claims = 'claim'::regclass)
    RETURNING until, pg_advisory_xact_lock('claim'::regclass::oid::int, gate(l)) INTO alive_until, taken;
    -- IS TRUE makes the planner use the key. OFFSET 0 saves the setup of a join.
    DELETE FROM claim c
    WHERE key = k AND (lock = l) IS TRUE AND session = me AND token IS NOT NULL AND kept_until IS NULL
      AND alive_until IS NOT NULL AND least(until, alive_until) >= clock()
      AND NOT EXISTS (SELECT FROM claim o WHERE o.lock = l AND o.place > c.place OFFSET 0)
    RETURNING token INTO n;
    RETURN n;
END $$;

-- Deletes expired rows that no client has asked for (L8). Returns true if the caller should call it again.
CREATE OR REPLACE FUNCTION sweep() RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    t timestamptz := clock();
    due bytea[];
    sessions int;
    records int;
BEGIN
    IF recover() IS NOT NULL OR NOT pg_try_advisory_xact_lock('claim'::regclass::oid::int, -2) THEN
        RETURN false;
    END IF;
    LOCK record IN ACCESS SHARE MODE NOWAIT;
    due := ARRAY(SELECT DISTINCT c.lock FROM claim c LEFT JOIN session s ON s.id = c.session
                 WHERE least(c.until, s.until) < t OR (c.session IS NOT NULL AND s.id IS NULL) LIMIT 100);
    PERFORM enter(due, '{}');
    DELETE FROM session WHERE id = ANY (ARRAY(SELECT id FROM session WHERE until < t LIMIT 1000 FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS sessions = ROW_COUNT;
    -- The clock has stepped back, and these clients have sent no heartbeat since (P4).
    UPDATE session SET until = later(clock(), ttl)
    WHERE id = ANY (ARRAY(SELECT id FROM session WHERE until > later(clock(), ttl) FOR UPDATE SKIP LOCKED));
    DELETE FROM claim c
    WHERE lock = ANY (due) AND token IS NULL AND NOT EXISTS (SELECT FROM session WHERE id = c.session);
    PERFORM settle(l, clock(), 0) FROM unnest(due) l;
    DELETE FROM record WHERE key = ANY (ARRAY(SELECT key FROM record WHERE until < t LIMIT 1000 FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS records = ROW_COUNT;
    PERFORM announce(current_setting('claviger.wake', true));
    RETURN sessions = 1000 OR records = 1000 OR cardinality(due) = 100;
END $$;

-- Takes grants back and returns their number: SELECT "claviger".unlock('db/migrate'). Needs rights on the tables.
CREATE OR REPLACE FUNCTION unlock(lock_name bytea, oldest bigint DEFAULT 0, newest bigint DEFAULT 9007199254740991,
                                  at_once boolean DEFAULT false, only_key uuid DEFAULT NULL) RETURNS int
LANGUAGE plpgsql AS $$
DECLARE
    l bytea := sha256(lock_name);
    n int := 0;
    c claim;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RAISE 'Claviger needs the isolation level READ COMMITTED';
    END IF;
    PERFORM recover();
    PERFORM enter(ARRAY[l], '{}');
    PERFORM settle(l, clock(), 0);
    FOR c IN SELECT * FROM claim
             WHERE lock = l AND token BETWEEN oldest AND newest AND key = coalesce(only_key, key) LOOP
        IF at_once OR c.session IS NULL THEN
            DELETE FROM claim WHERE key = c.key;
        ELSE
            UPDATE claim SET revoked = true WHERE key = c.key;
        END IF;
        PERFORM wake(c.session, 'lost');
        n := n + 1;
    END LOOP;
    PERFORM settle(l, clock(), 0);
    PERFORM announce(current_setting('claviger.wake', true));
    RETURN n;
END $$;

-- ---------------------------------------------------------------------------------------------- transactions

-- Clients change data through these procedures. Only a procedure can commit without another message of its client.

-- Begins a transaction that is safe whatever the defaults of the role or the pool are. An older snapshot would miss the
-- grant of the call that had the gate before. The client must see the warning of a cancelled wait for the standby.
CREATE OR REPLACE PROCEDURE begin_safely() LANGUAGE plpgsql AS $$
BEGIN
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SET LOCAL client_min_messages = warning;
    IF current_setting('synchronous_commit') IN ('off', 'local') THEN
        SET LOCAL synchronous_commit = on;
    END IF;
END $$;

CREATE OR REPLACE PROCEDURE commit_exchange(me bigint, secret uuid, attachment int, acknowledged bigint, purpose text,
                                            batch command[], waiting uuid[], holding uuid[], INOUT result text DEFAULT NULL)
LANGUAGE plpgsql AS $$
DECLARE
    planned text;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' OR current_setting('synchronous_commit') <> 'on'
       OR current_setting('client_min_messages') = 'error' THEN
        CALL "claviger".begin_safely();
    END IF;
    result := array_to_string(
        "claviger".exchange(me, secret, attachment, acknowledged, purpose, batch, waiting, holding), ' ');
    planned := current_setting('claviger.wake', true);
    COMMIT;
    -- All commits of a server that notify share one lock. In a transaction of its own, this one waits for no disk.
    IF planned <> '' THEN
        PERFORM "claviger".announce(planned);
        COMMIT;
    END IF;
END $$;

CREATE OR REPLACE PROCEDURE commit_acquire(me bigint, secret uuid, attachment int, acknowledged bigint, seq bigint,
                                           key uuid, name bytea, permits int, capacity int, lease bigint,
                                           automatic boolean, actor bytea, INOUT result bigint DEFAULT NULL)
LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' OR current_setting('synchronous_commit') <> 'on'
       OR current_setting('client_min_messages') = 'error' THEN
        CALL "claviger".begin_safely();
    END IF;
    result := "claviger".short_acquire(me, secret, attachment, acknowledged, seq, key, name, permits, capacity, lease,
                                       automatic, actor);
    IF result IS NULL THEN
        ROLLBACK;
    ELSE
        COMMIT;
    END IF;
END $$;

CREATE OR REPLACE PROCEDURE commit_release(me bigint, secret uuid, attachment int, acknowledged bigint, seq bigint,
                                           key uuid, name bytea, INOUT result bigint DEFAULT NULL)
LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' OR current_setting('synchronous_commit') <> 'on'
       OR current_setting('client_min_messages') = 'error' THEN
        CALL "claviger".begin_safely();
    END IF;
    result := "claviger".short_release(me, secret, attachment, acknowledged, seq, key, name);
    IF result IS NULL THEN
        ROLLBACK;
    ELSE
        COMMIT;
    END IF;
END $$;

CREATE OR REPLACE PROCEDURE commit_resume(me bigint, secret uuid, answered bigint, INOUT result text DEFAULT NULL)
LANGUAGE plpgsql AS $$
BEGIN
    CALL "claviger".begin_safely();
    PERFORM "claviger".resume(me, secret, answered);
    COMMIT;
END $$;

CREATE OR REPLACE PROCEDURE commit_open(secret uuid, ttl bigint, label bytea, listens boolean, INOUT result text DEFAULT NULL)
LANGUAGE plpgsql AS $$
BEGIN
    CALL "claviger".begin_safely();
    result := "claviger".open_session(secret, ttl, label, listens);
    COMMIT;
END $$;

CREATE OR REPLACE PROCEDURE commit_sweep(INOUT result text DEFAULT NULL) LANGUAGE plpgsql AS $$
BEGIN
    CALL "claviger".begin_safely();
    result := "claviger".sweep();
    COMMIT;
END $$;

CREATE OR REPLACE PROCEDURE commit_unlock(name bytea, oldest bigint, newest bigint, at_once boolean, key uuid,
                                          INOUT result text DEFAULT NULL) LANGUAGE plpgsql AS $$
BEGIN
    CALL "claviger".begin_safely();
    result := "claviger".unlock(name, oldest, newest, at_once, key);
    COMMIT;
END $$;

-- ---------------------------------------------------------------------------------------------- queries

-- Queries take no gate. A client that is paused while it reads a long answer therefore blocks no other client.
-- The price: a holder or record is missing for a moment if its renewal is still being committed when its time ends (P6).
-- No query joins two tables: for tables that were empty at their last ANALYZE, PostgreSQL would choose a quadratic plan.

-- A reader takes the view locks before live, so the same order here avoids a deadlock. LOCK would also take the tables.
ALTER VIEW IF EXISTS locks ALTER COLUMN name DROP DEFAULT;

-- This view has no keys. OFFSET 0 makes it look up the session of a claim only once.
CREATE OR REPLACE VIEW live AS
SELECT c.lock, c.place, c.name, c.capacity, c.permits, c.token, coalesce(c.session, 0) AS session,
       CASE WHEN NOT c.parked THEN c.label END AS label, CASE WHEN NOT e.ended THEN c.actor END AS actor,
       c.revoked, c.parked AND NOT e.ended AS parked, e.ended OR (c.session IS NULL AND NOT c.parked) AS kept,
       nanos(n.t - c.since) AS age_nanos,
       nanos(CASE WHEN e.ended THEN c.kept_until ELSE c.until END - n.t) AS left_nanos
FROM claim c CROSS JOIN clock() n (t)
     CROSS JOIN LATERAL (
         SELECT (c.until < n.t OR (c.session IS NOT NULL
                                   AND (SELECT s.until >= n.t FROM session s WHERE s.id = c.session) IS NOT TRUE)) IS TRUE
         OFFSET 0) e (ended)
WHERE NOT e.ended OR (c.kept_until > n.t AND NOT c.revoked);

-- Returns UTF-8 as text, or with escapes if the encoding of the database lacks one of its characters.
CREATE OR REPLACE FUNCTION readable(bytes bytea) RETURNS text LANGUAGE plpgsql STABLE STRICT AS $$
BEGIN
    RETURN convert_from(bytes, 'UTF8');
EXCEPTION WHEN data_exception THEN
    RETURN encode(bytes, 'escape');
END $$;

-- Returns a field of application/x-www-form-urlencoded text.
CREATE OR REPLACE FUNCTION field(form text, name text) RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE
    encoded text := replace(split_part(split_part('&' || form, '&' || name || '=', 2), '&', 1), '+', ' ');
BEGIN
    IF strpos(encoded, '%') = 0 THEN
        RETURN nullif(encoded, '');
    END IF;
    RETURN (SELECT readable(string_agg(coalesce(decode(part[1], 'hex'), convert_to(part[2], 'UTF8')), '' ORDER BY n))
            FROM regexp_matches(encoded, '%([0-9A-Fa-f]{2})|([^%]+)', 'g') WITH ORDINALITY parts (part, n));
END $$;

-- Reads the records of run-once jobs, as io.claviger.once.JobRun does. Other records and unknown fields are left out.
CREATE OR REPLACE FUNCTION list_runs()
RETURNS TABLE (job text, key text, state text, attempts int, host text, started timestamptz, duration interval,
               exit_status int, token bigint) LANGUAGE plpgsql AS $$
DECLARE
    path text;
    form text;
    lock_name bytea;
    checked bytea;
    tokens bigint[];
BEGIN
    FOR path, form IN
        SELECT encode(substr(r.key, length('.claviger/once/') + 1), 'escape'), encode(r.value, 'escape')
        FROM record r WHERE r.key > '.claviger/once/' AND r.key < '.claviger/once0' AND (r.until < clock()) IS NOT TRUE
        ORDER BY r.key
    LOOP
        CONTINUE WHEN path !~ '^.+/(?:[^/%]|%2F|%25)+$';
        key := reverse(split_part(reverse(path), '/', 1));
        lock_name := decode(left(path, -length(key) - 1), 'escape');
        BEGIN
            job := readable(lock_name);
            key := replace(replace(readable(decode(key, 'escape')), '%2F', '/'), '%25', '%');
            state := field(form, 'state');
            attempts := field(form, 'attempts');
            host := field(form, 'host');
            started := to_timestamp(field(form, 'started_ms')::bigint / 1000.0);
            duration := field(form, 'duration_ms')::bigint * interval '1 ms';
            exit_status := field(form, 'status');
            token := field(form, 'token');
        EXCEPTION WHEN data_exception THEN
            CONTINUE;
        END;
        CONTINUE WHEN key = ' '; -- The summary of a job.
        CONTINUE WHEN field(form, 'format') IS DISTINCT FROM '1' OR num_nulls(job, state, attempts, started, token) > 0;
        IF state = 'running' THEN
            IF lock_name IS DISTINCT FROM checked THEN
                checked := lock_name;
                tokens := ARRAY(SELECT h.token FROM holders(lock_name) h WHERE NOT h.kept);
            END IF;
            state := CASE WHEN token = ANY (tokens) THEN 'running' ELSE 'abandoned' END;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

CREATE OR REPLACE FUNCTION list_live()
RETURNS TABLE (place bigint, name bytea, capacity int, permits int, token bigint, label bytea, revoked boolean,
               parked boolean, kept boolean, age_nanos bigint, left_nanos bigint) LANGUAGE sql AS $$
    SELECT place, name, capacity, permits, token, label, revoked, parked, kept, age_nanos, left_nanos FROM live
$$;

-- Two views for people with psql. Only a function can have its own settings for the planner.
IF to_regclass('runs') IS NULL THEN
    CREATE VIEW runs AS SELECT * FROM list_runs();
END IF;

CREATE OR REPLACE VIEW locks AS
SELECT readable(name) AS name,
       CASE WHEN token IS NULL THEN 'waits' WHEN kept THEN 'kept' WHEN parked THEN 'parked'
            WHEN revoked THEN 'revoked' ELSE 'holds' END AS state,
       readable(label) AS client, permits, capacity, token,
       age_nanos / 1000 * interval '1 microsecond' AS age, left_nanos / 1000 * interval '1 microsecond' AS lease_left
FROM list_live() live ORDER BY live.name, place;

CREATE OR REPLACE FUNCTION schema_version(OUT version int, OUT oldest_client int) LANGUAGE sql
AS $$ SELECT greatest(max(version), 3), greatest(max(oldest_client), 1) FROM setting $$;

CREATE OR REPLACE FUNCTION holders(lock_name bytea) RETURNS SETOF live LANGUAGE plpgsql AS $$
BEGIN
    RETURN QUERY SELECT * FROM live WHERE lock = sha256(lock_name) AND token IS NOT NULL ORDER BY token LIMIT 1000;
END $$;

-- Reads the records from the key first to the key last, up to about 1 MiB. The row after that has no value: it only
-- says that there are more.
CREATE OR REPLACE FUNCTION records(first bytea, last bytea, most int)
RETURNS TABLE (key bytea, value bytea, version bigint, left_nanos bigint) LANGUAGE plpgsql AS $$
DECLARE
    t timestamptz := clock();
    bytes bigint := 0;
BEGIN
    IF to_regclass('record_pkey') IS NULL THEN
        PERFORM check_loaded();
    END IF;
    FOR key, value, version, left_nanos IN
        SELECT r.key, r.value, r.version, nanos(r.until - t)
        FROM record r WHERE r.key BETWEEN first AND last AND (r.until IS NULL OR r.until >= t)
        ORDER BY r.key LIMIT most + 1
    LOOP
        IF most = 0 OR bytes >= 1048576 THEN
            value := NULL;
        END IF;
        RETURN NEXT;
        EXIT WHEN value IS NULL;
        bytes := bytes + length(value);
        most := most - 1;
    END LOOP;
END $$;

-- Lists the claims of up to most names from first to last: for each name up to 1,000 grants, and then its oldest waiters.
-- Only the first row of a name contains the name. The rows come in the order of claim_name_idx, so it reads only one page.
CREATE OR REPLACE FUNCTION list_claims(first bytea, last bytea, most int, most_waiters int)
RETURNS TABLE (name bytea, capacity int, used bigint, waiting bigint, permits int, token bigint, session bigint,
               label bytea, actor bytea, revoked boolean, parked boolean, kept boolean, age_nanos bigint,
               left_nanos bigint) LANGUAGE plpgsql AS $$
#variable_conflict use_column
BEGIN
    FOR name, capacity, used, waiting, permits, token, session, label, actor, revoked, parked, kept, age_nanos, left_nanos IN
        SELECT CASE WHEN position = 1 THEN name END, capacity, used, claims - grants, permits, token, session, label, actor,
               revoked, parked, kept, age_nanos, left_nanos
        FROM (SELECT *, row_number() OVER whole AS position, count(*) OVER whole AS claims, count(token) OVER whole AS grants,
                     sum(permits) FILTER (WHERE token IS NOT NULL) OVER whole AS used
              FROM (SELECT substr(name, 1, 2048) AS head, * FROM live) l
              WHERE head BETWEEN substr(first, 1, 2048) AND substr(last, 1, 2048) AND name BETWEEN first AND last
              WINDOW whole AS (PARTITION BY head, name ORDER BY token, place
                               ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)) c
        WHERE position = 1 OR position <= least(grants, 1000) OR position - grants BETWEEN 1 AND most_waiters
        ORDER BY c.head, c.name, c.token, c.place
    LOOP
        IF name IS NOT NULL THEN
            EXIT WHEN most <= 0;
            most := most - 1;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Reads all claims, because an index of their sessions would slow each grant. So ask for all sessions at once.
CREATE OR REPLACE FUNCTION list_sessions(after bigint, most int)
RETURNS TABLE (id bigint, label bytea, attachment int, age_nanos bigint, left_nanos bigint, claims bigint)
LANGUAGE sql AS $$
    SELECT s.id, label, attachment, nanos(t - since), nanos(until - t), c.claims
    FROM clock() t,
         (SELECT id, sum(n) FROM (SELECT id, 0 FROM session UNION ALL SELECT session, 1 FROM live) owners (id, n)
          WHERE id > after GROUP BY id) c (id, claims),
         LATERAL (SELECT * FROM session WHERE id = c.id AND until >= t OFFSET 0) s
    ORDER BY c.id LIMIT most
$$;

CREATE OR REPLACE FUNCTION status(OUT schema_version int, OUT server text, OUT uptime_nanos bigint, OUT synced boolean,
                                  OUT last_number bigint, OUT locks bigint, OUT sessions bigint, OUT holders bigint,
                       OUT waiters bigint) LANGUAGE sql AS $$
    SELECT (SELECT version FROM schema_version()), split_part(current_setting('server_version'), ' ', 1),
           nanos(now() - pg_postmaster_start_time()), current_setting('fsync')::boolean,
           (SELECT last_value FROM counter), count(DISTINCT lock),
           (SELECT count(*) FROM session WHERE until >= clock()), count(token), count(*) - count(token)
    FROM live
$$;

-- ---------------------------------------------------------------------------------------------- rights and first rows

FOREACH routine IN ARRAY '{open_session, exchange, holders, records, sweep, unlock, schema_version, list_claims,
                           list_sessions, list_runs, list_live, status, recover, restored, resume, forget_origin,
                           short_acquire, short_release}'::text[] LOOP
    EXECUTE format('ALTER FUNCTION %I SECURITY %s SET search_path FROM CURRENT SET lock_timeout = 2000 SET jit = off',
                   routine, CASE WHEN routine IN ('unlock', 'restored') THEN 'INVOKER' ELSE 'DEFINER' END);
END LOOP;
-- The tables are often empty when PostgreSQL makes a plan, and large when it uses the plan. So demand index scans.
FOREACH routine IN ARRAY '{exchange, short_acquire, short_release, holders, records, sweep, unlock, list_claims,
                           list_sessions, list_runs, list_live, status}'::text[] LOOP
    EXECUTE format('ALTER FUNCTION %I SET plan_cache_mode = force_generic_plan SET enable_seqscan = off'
                   || ' SET enable_bitmapscan = off', routine);
END LOOP;
-- A sort would read all following pages too. An incremental sort stays allowed.
ALTER FUNCTION list_claims SET enable_sort = off SET enable_incremental_sort = on SET enable_indexscan = on;
-- The roles of an older version get the same rights on the new objects.
IF NOT EXISTS (SELECT FROM pg_proc, aclexplode(proacl) WHERE oid = 'exchange'::regproc AND grantee = 0) OR fresh THEN
    REVOKE ALL ON ALL FUNCTIONS IN SCHEMA "claviger" FROM PUBLIC;
END IF;
FOR other IN
    SELECT grantee, $$EXECUTE ON ALL FUNCTIONS IN SCHEMA "claviger"$$ AS rights
    FROM pg_proc, aclexplode(proacl) WHERE oid = 'exchange'::regproc
    UNION SELECT grantee, 'EXECUTE ON FUNCTION list_live' FROM pg_proc, aclexplode(proacl) WHERE oid = 'clock'::regproc
    UNION SELECT grantee, privilege_type || ' ON origin, runs' FROM pg_class, aclexplode(relacl) WHERE oid = 'record'::regclass
LOOP
    EXECUTE format('GRANT %s TO %s', other.rights, coalesce(nullif(other.grantee, 0)::regrole::text, 'PUBLIC'));
END LOOP;
GRANT EXECUTE ON ALL PROCEDURES IN SCHEMA "claviger" TO PUBLIC;
GRANT EXECUTE ON FUNCTION readable TO PUBLIC;
-- pg_dump fails on a table that it cannot read.
IF to_regrole('pg_database_owner') IS NOT NULL THEN
    GRANT USAGE ON SCHEMA "claviger" TO pg_database_owner;
    GRANT SELECT ON counter, setting, origin, session, claim, record TO pg_database_owner;
END IF;

-- A logical replica finds a row by its old values, so only the publisher may change it.
UPDATE setting SET version = 3 WHERE version = 2 AND NOT subscribed;

-- These come late, because they block the clients until the commit.
IF to_regclass('claim_name_idx') IS NULL THEN
    -- An entry of a B-tree index has at most 2,704 bytes.
    CREATE INDEX claim_name_idx ON claim (substr(name, 1, 2048));
END IF;
IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'claim'::regclass AND tgname = 'truncated') THEN
    CREATE TRIGGER truncated AFTER TRUNCATE ON claim EXECUTE FUNCTION forget_origin();
END IF;

-- Notes where the tables are now, so that even the first failover is noticed.
IF fresh THEN
    INSERT INTO setting (version, oldest_client, started, tables, lineage)
    VALUES (3, 1, pg_postmaster_start_time(), 'session'::regclass, lineage());
END IF;
IF fresh OR installed = 1 THEN
    -- Version 1 overlooks a copy from a template. Without a start, recover() compares the lineage.
    UPDATE setting SET version = 3, started = CASE WHEN lineage = lineage() THEN started END;
    PERFORM note_origin(0, '{}');
    -- Version 1 has not noted its addresses. They are unknown until the next heartbeat.
    UPDATE origin SET addresses = NULL WHERE NOT fresh;
END IF;
BEGIN
    PERFORM recover() FROM setting HAVING count(*) <> 1;
EXCEPTION WHEN object_not_in_prerequisite_state THEN
    NULL; -- A logical replica gets its rows from its publisher.
END;
PERFORM set_config('role', previous_role, true);
PERFORM set_config('lock_timeout', previous_timeout, true);
PERFORM set_config('client_min_messages', previous_messages, true);
PERFORM set_config('search_path', previous_path, true);
END $install$;
