CREATE TABLE IF NOT EXISTS booking (id varchar(36) PRIMARY KEY, customer varchar(255), item text);
CREATE TABLE IF NOT EXISTS outbox (id varchar(36) PRIMARY KEY, customer varchar(255));
CREATE TABLE IF NOT EXISTS bonus (customer varchar(255), points int);
