#!/bin/sh
# A runner cancels a step with a signal to its process group. A tool below the command gets it once, and cleans up under the lock.
export CLAVIGER_CONNECT_TIMEOUT=60s

cat >tool <<'END'
$| = 1;
$SIG{$_} = sub { print "the tool has got $_[0]\n"; $stops = 1 } for qw(INT TERM);
sleep 1; open my $file, '>', 'ready';
for (1 .. 1200) { select undef, undef, undef, 0.1 if !$stops }
select undef, undef, undef, 0.1 for 1 .. 20;
print "the tool has cleaned up\n";
END
echo tool >names

for signal in INT TERM; do
  rm -f ready
  perl -e '$SIG{INT} = "DEFAULT"; setpgrp; exec @ARGV' claviger run --session-ttl 2m --grace 30s cli-cancel -- xargs -a names perl &
  until [ -e ready ]; do sleep 0.1; done
  perl -e 'kill $ARGV[0] => -$ARGV[1]' $signal $!
  wait $!
  echo "status $?"
done
