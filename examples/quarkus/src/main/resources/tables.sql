CREATE TABLE account (id bigint PRIMARY KEY, cents bigint NOT NULL);
CREATE TABLE report (run text NOT NULL, cents numeric);
INSERT INTO account VALUES (1, 1000), (2, 1000);
