# Stops a command if the JVM that holds its lock dies or stands still. The supervisor forks a process for it. That process
# has a session of its own, so that it outlives KILL and STOP to the process group, which a command may have left too.
#
# It reads these lines. Times are seconds, and a deadline is a value of /proc/uptime.
#   command PID STARTED MARK GRACE [DEADLINE]    from the command itself, just before it runs the program
#   deadline DEADLINE                            from the JVM: the lock may pass on then, unless a later line follows
#   done                                         from the JVM: processes of the command may continue
package Watchdog;

use strict;
use warnings;

my $PAUSE     = 0.02;    # seconds between two searches for the processes
my $KILL_TIME = 5;       # seconds after the first KILL until processes that still run are given up

sub slurp {
    my ($path) = @_;
    open my $file, '<:raw', $path or return '';
    local $/ = undef;
    my $content = <$file>;
    close $file;
    return $content // '';
}

sub uptime { return (split ' ', slurp('/proc/uptime'))[0] }

# Returns the state, the parent, the start time, the group and the mask of the ignored signals of a process.
sub describe {
    my ($pid) = @_;
    return slurp("/proc/$pid/stat") =~ /.*\) (.*)/s ? (split ' ', $1)[ 0, 1, 19, 2, 30 ] : ();
}

# Returns the running processes of a command by the rules of ProcessTree.java. Adds their ids and start times to $seen.
sub processes {
    my ($mark, $seen) = @_;
    my (@found, %children, %started);
    opendir my $proc, '/proc' or return;
    for my $pid (grep { /\A[0-9]+\z/ } readdir $proc) {
        (my ($state, $parent), $started{$pid}) = describe($pid);
        next if !defined $state || $state eq 'Z';
        my $known = ($seen->{$pid} // '') eq $started{$pid} || index(slurp("/proc/$pid/environ"), $mark) >= 0;
        push @{ $known ? \@found : ($children{$parent} //= []) }, $pid;
    }
    for (my $i = 0 ; $i < @found ; $i++) {
        push @found, @{ delete $children{ $found[$i] } // [] };
    }
    @{$seen}{@found} = @started{@found};
    return @found;
}

# Returns those of the processes that no `claviger run` among them looks after. See ProcessTree.belowInnerTools.
sub outside_inner_tools {
    my @running = @_;
    my %parent  = map { $_ => (describe($_))[1] // 0 } @running;
    my (%is_tool, %is_below);
    for my $pid (@running) {
        my ($marks) = slurp("/proc/$pid/environ") =~ /(?:\A|\0)LOCKED_COMMAND_ID=([^\0]*)/;
        $is_tool{$_} = $is_below{$pid} = 1 for grep { exists $parent{$_} } ($marks // '') =~ /lock-([0-9]+)-[0-9]/g;
    }
    while (my @more = grep { !$is_below{$_} && ($is_tool{ $parent{$_} } || $is_below{ $parent{$_} }) } @running) {
        $is_below{$_} = 1 for @more;
    }
    my %listed;
    return grep { !$is_below{$_} && !$listed{$_}++ } @running;
}

# Sends TERM once, as ProcessTerminator.java does, and KILL to all processes of a command from the uptime $kill_at on.
sub stop {
    my ($mark, $seen, $kill_at) = @_;
    my ($searches, $give_up);

    # A process may start during a search. The second search finds it.
    while (my @running = (processes($mark, $seen), processes($mark, $seen))) {
        if (uptime() < $kill_at) {
            kill TERM => outside_inner_tools(@running) if !$searches++;
        }
        else {
            kill KILL => @running;
            last if uptime() > ($give_up //= uptime() + $KILL_TIME);
        }
        select undef, undef, undef, $PAUSE;    ## no critic (ProhibitSleepViaSelect)
    }
    return;
}

# Returns whether input arrives before the deadline.
sub await_input {
    my ($input, $deadline) = @_;
    while (1) {
        my $left = defined $deadline ? $deadline - uptime() : undef;
        vec(my $ready = '', fileno $input, 1) = 1;

        # The clock of select stands still while the machine is suspended.
        return 1 if 0 < select $ready, undef, undef, !defined $left ? undef : $left > 1 ? 1 : $left > 0 ? $left : 0;
        last if defined $left && $left <= 0;
    }
    return 0;
}

sub watch {
    my ($input) = @_;
    my ($unread, %seen, $mark, $grace, $deadline) = ('');
    while (await_input($input, $deadline)) {
        last if !sysread $input, $unread, 65_536, length $unread;
        while ($unread =~ s/\A(.*)\n//) {
            my ($what, @values) = split ' ', $1;
            return if $what eq 'done';
            $deadline = $values[0] if $what eq 'deadline';
            (undef, $seen{ $values[0] }, $mark, $grace, $deadline) = @values if $what eq 'command';
        }
    }
    return if !defined $mark;

    # Without a deadline, the lock has ended with the connection of the JVM.
    my $after_grace = uptime() + $grace;
    return stop($mark, \%seen, !defined $deadline ? 0 : $deadline < $after_grace ? $deadline : $after_grace);
}

1;
