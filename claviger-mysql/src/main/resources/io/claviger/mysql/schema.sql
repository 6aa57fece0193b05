-- Claviger's tables for MySQL and MariaDB, format 1. Running this again changes nothing.
-- Times are microseconds since 1970, by the database's clock.

-- A row for each lock in use and for each record. The clients delete unused rows.
CREATE TABLE IF NOT EXISTS claviger (
  id VARBINARY(2049) NOT NULL PRIMARY KEY,
  stamp BIGINT NOT NULL,
  version BIGINT NOT NULL,
  due BIGINT,
  state MEDIUMBLOB,
  KEY (due)
) ENGINE=InnoDB ROW_FORMAT=DYNAMIC;

-- One row, which controls the pause after a failover or a restore.
CREATE TABLE IF NOT EXISTS claviger_control (
  id INT NOT NULL PRIMARY KEY,
  format_version INT NOT NULL,
  server_id BIGINT,
  synchronous BOOLEAN NOT NULL,
  pause_seconds INT NOT NULL,
  paused_until BIGINT NOT NULL
) ENGINE=InnoDB;

INSERT INTO claviger_control (id, format_version, server_id, synchronous, pause_seconds, paused_until)
VALUES (1, 1, @@server_id, FALSE, 30, -TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)))
ON DUPLICATE KEY UPDATE id = 1;

COMMIT;
