package io.claviger.cli.serve;

import io.claviger.ServerAddress;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionConverters;
import io.claviger.server.ClusterConfig;
import io.claviger.server.ClusterConfig.NodeTls;
import io.claviger.server.security.NodeCaValidator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** The options of {@code claviger serve} that make a server a node of a cluster. */
@HelpHeading("Cluster")
final class ClusterOptions {
    @Option(
            name = "--node",
            label = "NAME",
            converter = OptionConverters.TrimmingConverter.class,
            description = "be this node of a cluster")
    private Optional<String> node = Optional.empty();

    @Option(name = "--cluster", label = "NODES", description = "all nodes: a=lock1,b=lock2,c=lock3")
    private Optional<String> members = Optional.empty();

    @Option(
            name = "--node-listen",
            label = "HOST[:PORT]",
            converter = OptionConverters.TrimmingConverter.class,
            description = "listen for nodes here, as behind NAT")
    private Optional<String> listen = Optional.empty();

    @Option(name = "--node-ca", label = "FILE", description = "the CA of the nodes' certificates (PEM)")
    private Optional<Path> ca = Optional.empty();

    @Option(
            name = "--election-timeout",
            label = "1500ms",
            defaultValue = "1500ms",
            description = "replace a leader that is silent for so long")
    private Duration electionTimeout = ClusterConfig.DEFAULT_ELECTION_TIMEOUT;

    /**
     * Returns the settings of the node; empty if the server belongs to no cluster.
     *
     * @throws BadOptionException if an option is invalid, or needs another option
     */
    Optional<ClusterConfig> cluster(SecurityOptions security) {
        if (node.isEmpty() && members.isEmpty()) {
            if (listen.isPresent()) {
                throw new BadOptionException("--node-listen", "needs --node and --cluster as well");
            }
            return Optional.empty();
        }
        if (node.isEmpty()) {
            throw new BadOptionException("--cluster", "needs --node as well");
        }
        if (members.isEmpty()) {
            throw new BadOptionException("--node", "needs --cluster as well");
        }
        Optional<String> gap = ca.isPresent() ? Optional.empty() : NodeCaValidator.withoutCa(security.security());
        if (gap.isPresent() && !security.insecure) {
            throw new BadOptionException(gap.get() + ". Or allow it with --insecure");
        }
        Optional<NodeTls> tls = ca.map(file -> security.nodeTls(file));
        ClusterConfig config;
        try {
            config = new ClusterConfig(node.get(), ClusterConfig.parseMembers(members.get()), tls);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--cluster", "is invalid: " + e.getMessage());
        }
        if (listen.isPresent()) {
            config = config.withListen(
                    listenAddress(listen.get(), config.address().port()));
        }
        try {
            return Optional.of(config.withElectionTimeout(electionTimeout));
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--election-timeout", "is invalid: " + e.getMessage());
        }
    }

    /** As with {@code --listen}, an IPv6 address without a port needs no brackets. */
    private static ServerAddress listenAddress(String text, int port) {
        if (text.matches(":?[0-9]*") || text.contains("/")) {
            throw new BadOptionException(
                    "--node-listen", "must be a host with an optional port, such as 0.0.0.0 or 0.0.0.0:" + port);
        }
        boolean lacksBrackets = !text.contains("[") && text.indexOf(':') != text.lastIndexOf(':');
        try {
            return ServerAddress.parse(lacksBrackets ? "[" + text + "]" : text, port);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--node-listen", "is invalid: " + e.getMessage());
        }
    }
}
