package io.claviger.cli.options;

import io.claviger.internal.text.TypoSuggester;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Finds the option or command that a user meant. The meaning of a word counts before its spelling: {@code set} is
 * {@code put}, although it looks like {@code get}. The words are those of flock, timeout, consul, etcdctl and redis-cli,
 * and everyday ones.
 */
final class DidYouMeanSuggester {
    /** Each line has what Claviger calls a thing, and other words for it. The first line that a command has counts. */
    private static final String OPTIONS = """
            --wait: w timeout try max-wait wait-time wait-timeout lock-timeout acquire-timeout block
            --no-wait (or --capacity, for a number of holders): n
            --no-wait: nb nonblock nonblocking no-block try-lock fail-fast immediate
            --skip: E conflict-exit-code q quiet silent skip-locked skip-if-locked if-free
            --at-least: lock-at-least-for at-least-for min min-time min-hold hold hold-for keep cooldown
            --shared: s read reader read-lock
            --exclusive: x e write writer write-lock
            --capacity: max size slots jobs j semaphore concurrency
            --grace: k kill-after grace-period kill-timeout stop-timeout
            --session-ttl: ttl
            --lease: ttl ex px expire expires expiry lock-at-most-for at-most
            --ttl: ex px expire expires expiry lease
            --if-version 0: nx if-absent create
            --if-version: cas modify-index rev revision
            --if-holding: acquire session
            --all: f force a
            --yes: f force y
            --json: o output format w write-out detailed
            --listen: host bind address addr
            --text-port: p port
            --url: H host hostname p port u uri server servers address addr http-addr endpoint endpoints
            --data-dir: d dir data datadir
            --config: c f conf config-file
            --volatile: dev memory in-memory
            --connect-timeout: timeout dial-timeout
            --password: a pass auth user token requirepass
            --password-file: token-file
            --tls-ca: ca cacert ca-file ca-cert
            --tls-cert: cert client-cert cert-file
            --tls-key: key client-key key-file
            --tls: ssl
            --label: name client-id
            --allow: role roles grant permission
            --access-file: f file acl
            --new-password: rotate password
            --days: validity expiry expires
            """;

    private static final String COMMANDS = """
            run: exec do with flock
            hold: take
            unlock: free revoke break force-unlock kill
            ls: list locks ps
            show: info describe inspect
            why: who
            history: log logs events
            serve: server start agent daemon
            status: ping health stats endpoint list ls members
            sessions: clients session lease
            top: watch monitor
            backup: snapshot dump save
            doctor: check
            access: acl auth user users role roles permissions
            cluster status: member members nodes
            kv put: put set setex
            kv get: get
            kv delete: del delete rm
            kv list: keys scan
            kv cas: cas setnx
            put: set setex write add create update
            get: read show cat
            cas: setnx txn
            delete: del rm remove unlink drop
            list: ls keys scan
            add: join create new grant allow
            remove: leave rm del delete force-leave revoke
            check: can-i test
            init: create generate new
            renew: rotate
            create: init new
            """;

    private DidYouMeanSuggester() {}

    /**
     * Returns the advice for an unknown option, to follow the error; empty if there is none.
     *
     * @param typed the option with its hyphens, and without a value
     */
    static String ofOption(CommandSpec command, String typed) {
        String word = typed.replaceFirst("^-+", "");
        // The case of a single letter matters: flock has -e and -E.
        String bare = word.length() == 1 ? word : plain(word);
        List<String> known = offered(command)
                .flatMap(option -> Stream.of(option.names()))
                .filter(name -> name.startsWith("--"))
                .toList();
        Optional<String> meant = known.stream()
                .filter(name -> plain(name).equals(bare))
                .findFirst()
                .or(() -> meanings(OPTIONS, bare)
                        .filter(name -> known.contains(name.split(" ", -1)[0]))
                        .findFirst());
        return rule(command, bare)
                .map(rule -> ". " + rule)
                .or(() -> meant.or(() -> similar(command, bare)).map(DidYouMeanSuggester::didYouMean))
                .orElse("");
    }

    /** Returns the advice for an argument that a command does not take, to follow the error; empty if there is none. */
    static String ofArgument(CommandSpec command) {
        return switch (command.qualifiedName()) {
            case "claviger acquire" -> ". Each name needs its own claviger acquire, with its own --handle";
            case "claviger renew" -> ". To name the lock of claviger acquire, write --handle FILE";
            case "claviger release" ->
                didYouMean("unlock") + " To release the lock of claviger acquire, write --handle FILE";
            default -> "";
        };
    }

    private static Stream<OptionSpec> offered(CommandSpec command) {
        return command.options().stream().filter(option -> !option.hidden());
    }

    /** Explains why a command has no such option. */
    private static Optional<String> rule(CommandSpec command, String word) {
        return Optional.ofNullable(
                switch (command.name() + " " + word) {
                    case "run c", "run command", "run shell" ->
                        "Write the command after '--': claviger run NAME -- sh -c 'COMMAND'";
                    case "run name", "run lock", "run lockname", "hold name", "hold lock", "hold lockname" ->
                        "The name of the lock needs no option: "
                                + command.usageMessage().customSynopsis()[0];
                    case "run u", "run unlock" ->
                        "The lock is released when the command ends. To revoke it: claviger unlock";
                    case "ls prefix", "list prefix", "get prefix", "get recurse" ->
                        "To list by prefix: claviger ls PREFIX, or claviger kv list PREFIX";
                    case "hold skip", "acquire skip" ->
                        "After status 0, a script would go on without the lock. Use --no-wait";
                    default -> null;
                });
    }

    /** Returns an option that is spelt similarly, or that begins or ends like the word: --tls-ca for --tls-c. */
    private static Optional<String> similar(CommandSpec command, String word) {
        if (word.length() < 3) {
            return Optional.empty();
        }
        List<String> names = offered(command).map(OptionSpec::longestName).toList();
        String nearest = TypoSuggester.nearest(
                        names.stream().map(DidYouMeanSuggester::plain).toList(), word)
                .orElse("");
        return names.stream()
                .filter(name -> plain(name).equals(nearest))
                .findFirst()
                .or(() -> names.stream()
                        .filter(name -> plain(name).startsWith(word) || name.endsWith("-" + word))
                        .findFirst());
    }

    /** Returns the advice for an unknown command of a group, to follow the error; empty if there is none. */
    static String ofCommand(CommandSpec group, String typed) {
        String word = plain(typed);
        if (group.parent() == null && word.equals("lock")) {
            return ". To run a command under a lock: claviger run NAME -- COMMAND. To hold a lock: claviger hold NAME";
        }
        if (group.parent() == null && word.equals("version")) {
            return didYouMean(ArgumentRules.VERSION);
        }
        return Optional.of(word)
                .filter(group.subcommands()::containsKey)
                .or(() -> meanings(COMMANDS, word)
                        .filter(name -> group.subcommands().containsKey(name.split(" ", -1)[0]))
                        .findFirst())
                .or(() -> TypoSuggester.nearest(group.subcommands().keySet(), word))
                .map(DidYouMeanSuggester::didYouMean)
                .orElse("");
    }

    private static Stream<String> meanings(String table, String word) {
        return table.lines()
                .map(line -> line.split(": ", -1))
                .filter(line -> List.of(line[1].replace("-", "").split(" ", -1)).contains(word))
                .map(line -> line[0]);
    }

    /** Removes what users get wrong most often: hyphens, underscores and capitals. */
    private static String plain(String name) {
        return name.replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
    }

    private static String didYouMean(String meant) {
        return ". Did you mean " + meant + "?";
    }
}
