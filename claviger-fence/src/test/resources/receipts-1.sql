-- The table of receipts in format 1. Never change this file. A line with a prefix is only for those databases.
postgresql: CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL, result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)
mariadb, mysql: CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job blob NOT NULL, run_key blob NOT NULL, result mediumblob, created timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP) ENGINE = InnoDB
CREATE INDEX claviger_receipt_created ON claviger_receipt (created)
INSERT INTO claviger_receipt VALUES ('6b421fce2020efdfd57cb17c0b4eb916a40a2a0d8f5aafdc032d61922f0716b9', 'invoice/7', '7', 'payment 1', '2026-03-29 03:00:00')
INSERT INTO claviger_receipt VALUES ('5d2db0d809366bb86ccd7f57ab053cee73076ad9a01c2417d030d340e8d57e2f', '账单/8', 'März', '12 €', '2026-03-29 03:00:00')
INSERT INTO claviger_receipt VALUES ('f75efbc322ac94a1eaaed801dd0b7e8818f7714c027444d42ed8511a0b875a73', 'interest', '2026-03', NULL, '2026-03-29 03:00:00')
