# Tells which signals went to the supervisor's whole process group. The sender of a signal does not show that. So a child in
# the group blocks all signals, and those that it has got stay pending. The watchdog is outside of the group, and
# blocks them too. If it has a signal as well, the sender has picked processes, as `pkill -P` does, and may have left some out.
package GroupWitness;

use strict;
use warnings;

use POSIX ();
use Watchdog;

my ($witness, $outsider, $reads, $writes, @to_close);

# Call this with all signals blocked. The witness closes the handles that follow the id of the watchdog,
# and ends with its parent at the latest.
sub start {
    ($outsider, @to_close) = @_;
    pipe $reads, $writes or return;
    return replace();
}

# Without a witness, no signal counts as one to the group.
sub replace {
    my $next = fork;
    if (defined $next && !$next) {
        local $0 = 'lock witness';    # `pkill -f claviger` and `pkill perl` are not meant for the group.
        close $_ for $writes, @to_close;
        sysread $reads, my $nothing, 1;
        POSIX::_exit(0);
    }
    stop();
    $witness = $next;
    return;
}

sub stop {
    return if !$witness;
    kill KILL => $witness;
    waitpid $witness, 0;
    undef $witness;
    return;
}

sub process { return $witness }

# Notes that the supervisor has collected a child, whose id the system may now reuse.
sub collected {
    my ($child) = @_;
    undef $witness if $witness && $child == $witness;
    return;
}

# Returns the numbers of the signals that the group has got since the last call.
sub take_signals {
    return if !$witness;
    my @signals = pending($witness) or return;
    replace();
    my %picked = map { $_ => 1 } pending($outsider);
    return grep { !$picked{$_} } @signals;
}

sub pending {
    my ($pid)  = @_;
    my ($mask) = Watchdog::slurp("/proc/$pid/status") =~ /^ShdPnd:\s*([[:xdigit:]]+)$/m or return;
    my @bits   = reverse split //, unpack 'B*', pack 'H*', $mask;
    return grep { $bits[ $_ - 1 ] } 1 .. @bits;
}

1;
