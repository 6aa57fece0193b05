#!/bin/sh
# Ctrl-C ends the command, here xargs. The script below it starts no further step, and a server below it gets TERM.
export CLAVIGER_CONNECT_TIMEOUT=60s

# Starts a job as a terminal does, in a process group of its own, and interrupts it.
ctrl_c() {
  rm -f ready
  perl -e '$SIG{INT} = "DEFAULT"; setpgrp; exec @ARGV' claviger run "$@" &
  until [ -e ready ]; do sleep 0.1; done
  perl -e 'kill INT => -$ARGV[0]' $!
  wait $!
  echo "status $?"
}

cat >upload <<'END'
my $shell = getppid;
$SIG{INT} = sub { for (1 .. 100) { select undef, undef, undef, 0.1 if getppid == $shell } exit 1 };
sleep 1; open my $file, '>', 'ready'; sleep 120;
END
echo 'perl upload; echo published' >site
echo site >names
ctrl_c --session-ttl 2m --grace 30s cli-site -- xargs -a names bash

cat >server <<'END'
$SIG{INT} = sub { };
$SIG{TERM} = sub { print "the server has saved its state\n"; exit };
sleep 1; open my $file, '>', 'ready'; sleep 1 for 1 .. 120;
END
echo server >names
ctrl_c cli-server -- xargs -a names perl
