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
            IF attempts = 2147483647 THEN -- claviger once stop has used them up.
                attempts := coalesce(field(form, 'stopped'), '1');
            END IF;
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
