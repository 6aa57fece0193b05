# Tells whether a command has left processes behind, without a search through the environments of all processes. The
# supervisor becomes a subreaper (see prctl(2)), so the system makes the orphans of the command its children.
package Subreaper;

use strict;
use warnings;

use POSIX ();
use Watchdog;

my $PR_SET_CHILD_SUBREAPER = 36;

# The number of the system call prctl, by the class and the machine in the ELF header of Perl. perl-base has no names.
my %PRCTL = (
    '2 62'  => 157,    # x86-64
    '2 183' => 167,    # AArch64
    '2 243' => 167,    # RISC-V
    '2 21'  => 171,    # POWER
    '2 22'  => 172,    # IBM Z
    '1 3'   => 172,    # x86
    '1 40'  => 172,    # ARM
);

my $is_subreaper;

# Call this before the command starts. On other machines, and under some emulators, it has no effect.
sub start {
    open my $perl, '<:raw', '/proc/self/exe' or return;
    my $is_whole = (sysread($perl, my $header, 20) // 0) == 20;
    close $perl;
    my $prctl = $is_whole && $PRCTL{ join ' ', unpack 'x4 C x13 S', $header } or return;
    $is_subreaper = syscall($prctl, $PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0;
    return;
}

# Returns a reference to the ids of the orphans of a command that has ended, or nothing if they are unknown. The arguments
# are the start time of the command, and the ids of the supervisor's other children.
sub orphans {
    my ($command_started, @helpers) = @_;
    return if !$is_subreaper;
    my %is_helper = map { $_ => 1 } grep { defined } @helpers;
    opendir my $proc, '/proc' or return;

    # waitpid fails unless the process is a child. One that has just ended counts, because it may have left a child itself.
    my @children = grep { /\A[0-9]+\z/ && !$is_helper{$_} && waitpid($_, POSIX::WNOHANG()) >= 0 } readdir $proc;
    my @orphans  = grep { ((Watchdog::describe($_))[2] // $command_started) >= $command_started } @children;

    # An older child is the caller's, as after `server & exec claviger run`. The orphans may then be its own.
    return if @orphans && @orphans < @children;
    return \@orphans;
}

1;
