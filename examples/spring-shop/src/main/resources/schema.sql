-- Without keys, so that only the locks prevent a second charge or page.
CREATE TABLE charge (order_id BIGINT, instance VARCHAR(20));
CREATE TABLE page (number INT, instance VARCHAR(20));
CREATE TABLE mail (reference VARCHAR(36), address VARCHAR(200));
CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,
    result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP);
