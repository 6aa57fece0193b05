-- The table of receipts, in its form for H2 and PostgreSQL.
CREATE TABLE IF NOT EXISTS claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,
    result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP);
CREATE INDEX IF NOT EXISTS claviger_receipt_created ON claviger_receipt (created);
