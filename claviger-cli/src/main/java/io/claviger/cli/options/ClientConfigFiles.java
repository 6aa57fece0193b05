package io.claviger.cli.options;

import io.claviger.cli.options.OptionSources.SourcedValue;
import io.claviger.internal.text.StrayCharacters;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Finds the connection options in the files {@value #NAME} or {@code client.yml}: first in that of the user, then in that of the host.
 *
 * <p>Options whose keys begin with the same word come from one source. So {@code --password} on the command line replaces
 * the {@code password-file} of the files, and {@code --tls=false} replaces their certificates.
 *
 * <p>The password and the TLS options of a file apply only to its kind of backend: a server, PostgreSQL, or MySQL and MariaDB.
 * The password goes only to a host of the file's URL, or to a host that the file's CA verifies.
 */
public final class ClientConfigFiles {
    public static final String NAME = "client.yaml";

    private static final String URL = "--url";

    /** Matches the URLs of locks that need neither TLS nor a password. */
    private static final String NO_SERVER = "(dynamodb|claviger\\+unix):.*";

    private static final String PASSWORD = "password";
    private static final String TLS = "tls";
    private static final Set<String> CREDENTIALS = Set.of(PASSWORD, TLS);

    private final List<Path> paths;
    private @Nullable List<Map<String, SourcedValue>> files;

    ClientConfigFiles(List<Path> folders) {
        this.paths = YamlFileLocator.existing(folders, NAME);
    }

    /** Returns the first file in these folders that has no option. */
    public static Optional<Path> firstEmpty(List<Path> folders) {
        return YamlFileLocator.existing(folders, NAME).stream()
                .filter(ClientConfigFiles::isEmpty)
                .findFirst();
    }

    private static boolean isEmpty(Path file) {
        try {
            return ConfigFileReader.read(file.toString(), List.of()).isEmpty();
        } catch (BadOptionException hasContent) {
            return false;
        }
    }

    /** @throws BadOptionException if the files have been read, and one of them hides another */
    void refuseConflicts() {
        for (Path file : files == null ? List.<Path>of() : paths) {
            Optional<String> conflict = YamlFileLocator.conflict(file);
            if (conflict.isPresent()) {
                throw new BadOptionException(conflict.get());
            }
        }
    }

    /**
     * Finds the value of an option that is neither on the command line nor in the environment; null if there is none.
     *
     * @param given returns the text that an option has from the command line or from the environment
     */
    @Nullable
    SourcedValue find(OptionSpec option, Function<OptionSpec, Optional<String>> given) {
        if (paths.isEmpty()) {
            return null;
        }
        List<OptionSpec> connection = ofConnection(option.command());
        if (!connection.contains(option)
                || given.apply(option.command().findOption(URL))
                        .filter(url -> StrayCharacters.remove(url).matches(NO_SERVER))
                        .isPresent()) {
            return null;
        }
        String group = group(OptionSources.key(option));
        Map<String, SourcedValue> file = source(group, option.command(), given);
        return file == null ? null : file.get(OptionSources.key(option));
    }

    /** Returns the file from which a group of options comes; null if there is none. */
    private @Nullable Map<String, SourcedValue> source(
            String group, CommandSpec command, Function<OptionSpec, Optional<String>> given) {
        List<OptionSpec> connection = ofConnection(command);
        for (OptionSpec other : connection) {
            if (group(OptionSources.key(other)).equals(group)
                    && given.apply(other).isPresent()) {
                return null;
            }
        }
        List<Map<String, SourcedValue>> all = files(connection);
        String url = given.apply(command.findOption(URL)).orElse(firstUrl(all));
        for (int at = 0; at < all.size(); at++) {
            Map<String, SourcedValue> file = all.get(at);
            String ownUrl = firstUrl(all.subList(at, all.size()));
            if (!has(file, group) || (CREDENTIALS.contains(group) && !isSameKind(ownUrl, url))) {
                continue;
            }
            if (!group.equals(PASSWORD)
                    || ownUrl.isEmpty()
                    || ownUrl.equals(url)
                    || ConnectionUrls.hosts(ownUrl).containsAll(ConnectionUrls.hosts(url))
                    || isVerified(all.subList(at, all.size()), source(TLS, command, given))
                    || hasCa(file, given.apply(command.findOption("--tls-ca")))) {
                return file;
            }
        }
        return null;
    }

    /** Returns whether the TLS options in effect have the CA of these files. */
    private static boolean isVerified(List<Map<String, SourcedValue>> files, @Nullable Map<String, SourcedValue> tls) {
        return tls != null && tls.containsKey("tls-ca") && files.contains(tls);
    }

    /** Returns whether a file names the CA that was given. A user who passes a certificate must repeat the CA. */
    private static boolean hasCa(Map<String, SourcedValue> file, Optional<String> given) {
        SourcedValue own = file.get("tls-ca");
        return own != null
                && given.isPresent()
                && own.folder()
                        .resolve(own.text())
                        .toAbsolutePath()
                        .normalize()
                        .equals(Path.of(given.get()).toAbsolutePath().normalize());
    }

    private static boolean has(Map<String, SourcedValue> file, String group) {
        for (String key : file.keySet()) {
            if (group(key).equals(group)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isSameKind(String url, String other) {
        return ConnectionUrls.isDatabase(url)
                ? ConnectionUrls.isDatabase(other) && ConnectionUrls.isMySql(url) == ConnectionUrls.isMySql(other)
                : !ConnectionUrls.isDatabase(other);
    }

    /** Returns the first URL in the files; empty if they have none. A file without a URL adds to the files after it. */
    private static String firstUrl(List<Map<String, SourcedValue>> files) {
        for (Map<String, SourcedValue> file : files) {
            SourcedValue url = file.get("url");
            if (url != null) {
                return url.text();
            }
        }
        return "";
    }

    /** Returns the options that a command has together with {@code --url}; empty if it has none. */
    private static List<OptionSpec> ofConnection(CommandSpec command) {
        return command.mixins().values().stream()
                .filter(mixin -> mixin.findOption(URL) != null)
                .flatMap(mixin -> mixin.options().stream())
                .toList();
    }

    private static String group(String key) {
        return key.split("-", 2)[0];
    }

    private List<Map<String, SourcedValue>> files(List<OptionSpec> options) {
        if (files == null) {
            files = paths.stream()
                    .map(file -> ConfigFileReader.readOptions(file.toString(), options))
                    .toList();
        }
        return files;
    }
}
