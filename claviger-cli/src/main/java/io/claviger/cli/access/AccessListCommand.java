package io.claviger.cli.access;

import static java.util.stream.Collectors.joining;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Identity.Credentials;
import io.claviger.server.access.Identity.Limits;
import io.claviger.server.access.Permission;
import io.claviger.tls.BadSecurityFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** {@code claviger access ls}: lists the identities of a file, with a row for each pattern. */
@CommandDefinition(
        name = "ls",
        header = {"List the identities, with their patterns and roles.", ""},
        usage = "claviger access ls [options]")
final class AccessListCommand extends AccessFileCommand {
    private static final List<Column> COLUMNS = List.of(
            new Column("IDENTITY", Align.LEFT),
            new Column("PATTERN", Align.LEFT),
            new Column("ROLES", Align.LEFT),
            new Column("CREDENTIALS", Align.LEFT),
            new Column("LIMITS", Align.LEFT));

    @OptionGroup
    private final JsonOption format = new JsonOption();

    AccessListCommand(CliContext context) {
        super(context);
    }

    @Override
    int run(Path file) throws BadSecurityFileException {
        List<Identity> identities = AccessRules.read(file, true).identities();
        identities.forEach(this::warnOfPatterns);
        if (format.json) {
            JsonPrinter.printList(
                    out(), "identities", list -> identities.forEach(identity -> list.accept(json(identity))));
            return 0;
        }
        TablePrinter table = new TablePrinter(COLUMNS, columns());
        for (Identity identity : identities) {
            List<Permission> permissions = identity.permissions();
            for (int row = 0; row == 0 || row < permissions.size(); row++) {
                table.add(
                        out(),
                        List.of(
                                identity.name(),
                                permissions.isEmpty()
                                        ? "-"
                                        : permissions.get(row).pattern(),
                                permissions.isEmpty() ? "-" : String.join(",", roles(permissions.get(row))),
                                row == 0 ? credentials(identity) : "",
                                row == 0 ? limits(identity.limits()) : ""));
            }
        }
        if (!table.finish(out())) {
            printNotice(file + " has no identity");
        }
        return 0;
    }

    private static String credentials(Identity identity) {
        Credentials credentials = identity.credentials();
        int passwords = credentials.passwords().size();
        List<String> parts = new ArrayList<>();
        if (identity.name().equals(Identity.SHARED)) {
            parts.add("--password-file");
        }
        if (passwords > 0) {
            parts.add(passwords == 1 ? "password" : passwords + " passwords");
        }
        credentials.certificates().forEach(name -> parts.add("certificate " + name));
        credentials.users().forEach(name -> parts.add("user " + name));
        return parts.isEmpty() ? "-" : String.join(", ", parts);
    }

    private static String limits(Limits limits) {
        return limits.equals(Limits.NONE)
                ? "-"
                : limits.byName().entrySet().stream()
                        .map(limit -> limit.getKey() + "=" + Limits.text(limit.getKey(), limit.getValue()))
                        .collect(joining(" "));
    }

    private static List<String> roles(Permission permission) {
        return permission.roles().stream().map(AccessRole::word).toList();
    }

    private static JsonObject json(Identity identity) {
        JsonObject limits = new JsonObject();
        identity.limits().byName().forEach((name, value) -> limits.addProperty(name.replace('-', '_'), value));
        JsonObject allow = new JsonObject();
        identity.permissions().forEach(permission -> allow.add(permission.pattern(), array(roles(permission))));
        JsonObject json = new JsonObject();
        json.addProperty("name", identity.name());
        json.addProperty("passwords", identity.credentials().passwords().size());
        json.add("certificates", array(identity.credentials().certificates()));
        json.add("users", array(identity.credentials().users()));
        json.add("limits", limits);
        json.add("allow", allow);
        return json;
    }

    private static JsonArray array(List<String> texts) {
        JsonArray array = new JsonArray();
        texts.forEach(array::add);
        return array;
    }
}
