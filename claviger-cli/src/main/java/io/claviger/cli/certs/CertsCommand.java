package io.claviger.cli.certs;

import io.claviger.cli.command.GroupCommand;
import io.claviger.cli.options.CommandDefinition;

/** {@code claviger certs}: groups the commands for certificates. */
@CommandDefinition(
        name = "certs",
        header = {
            "Make certificates for servers and their clients.",
            "",
            "  claviger certs init lock1           for a server on the host lock1",
            "  claviger certs renew lock1 lock2    a new certificate, for both hosts",
            ""
        },
        usage = "claviger certs COMMAND",
        subcommands = {CertsInitCommand.class, CertsRenewCommand.class})
public final class CertsCommand extends GroupCommand {}
