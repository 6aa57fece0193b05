#!/bin/sh
# Claviger creates no tables by itself. The pause after a restore lasts for 30 seconds, and a finished job stays finished.
sql() { mariadb --no-defaults -h 127.0.0.1 -P "$MYSQL_TCP_PORT" -u root shop; }

claviger run nightly -- true
echo "without tables: status $?"
claviger schema --mysql | sql
claviger run --once v1 nightly -- echo "the first start runs"

began=$(date +%s)
claviger schema --mysql --pause | sql
claviger run report -- echo "a waiter outlasts the pause"
[ $(($(date +%s) - began)) -lt 30 ] || echo "it has waited for 30 s"
claviger run --once v1 nightly -- echo "the second start runs"
echo "the second start: status $?"
