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

-- Returns whether this server has recovered from a crash, in which it may have lost commits.
CREATE OR REPLACE FUNCTION has_crashed_unsynced() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    RETURN NOT current_setting('fsync')::boolean AND pg_last_wal_replay_lsn() IS NOT NULL;
EXCEPTION WHEN OTHERS THEN
    RETURN false;
END $$;

CREATE OR REPLACE FUNCTION note_origin(last_ended bigint, known text[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM origin;
    INSERT INTO origin VALUES (NULL, pg_relation_filepath('origin'), current_database(), 'claim'::regclass, last_ended,
                               (address() || array_remove(known, address()))[1:32]);
    UPDATE origin SET writer = xmin::text;
END $$;

CREATE OR REPLACE FUNCTION note_address() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM origin WHERE address() = ANY (addresses)) THEN
        RETURN;
    ELSIF pg_try_advisory_xact_lock('claim'::regclass::oid::int, -1) THEN
        UPDATE origin SET addresses = (address() || addresses)[1:32], writer = NULL WHERE writer = xmin::text;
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
    IF restored OR (promoted AND s.pause > '0')
       OR (NOT promoted AND s.started <> pg_postmaster_start_time() AND has_crashed_unsynced()) THEN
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
