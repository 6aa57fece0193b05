package io.claviger.cli.cron;

import io.claviger.cli.process.ShellCommandRunner;
import io.claviger.internal.text.ShellWords;
import java.io.File;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Asks the system what the users of other lines may do. Only root can do that. Not thread-safe. */
final class OtherUsers {
    private static final String RUNUSER = "PATH=/usr/sbin:/sbin:/usr/bin:/bin runuser -u ";
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final Map<String, Boolean> answers = new HashMap<>();

    /** Returns whether a user is known to be unable to read a file. <b>Blocks</b> for a program. */
    boolean cannotRead(String user, File file) throws InterruptedException {
        return fails(user, "test -r " + ShellWords.word(file.getPath()));
    }

    /** Returns whether a user is known to be unable to list their crontab. <b>Blocks</b> for a program. */
    boolean cannotList(String user) throws InterruptedException {
        return fails(user, "crontab -l");
    }

    private boolean fails(String user, String command) throws InterruptedException {
        return "root".equals(System.getProperty("user.name")) && succeeds(user, "true") && !succeeds(user, command);
    }

    private boolean succeeds(String user, String command) throws InterruptedException {
        String line = RUNUSER + ShellWords.word(user) + " -- " + command;
        Boolean known = answers.get(line);
        if (known == null) {
            known = ShellCommandRunner.run(line, "", LIMIT).isEmpty();
            answers.put(line, known);
        }
        return known;
    }
}
