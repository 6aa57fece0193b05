package io.claviger.cli.run;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.Terminal;
import java.io.InputStream;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Refuses input for a command that may run several times. A second run would get none, and could succeed with that. */
final class StandardInputCheck {
    private static final int PATIENCE_SECONDS = 2;

    private StandardInputCheck() {}

    /**
     * <b>Blocks</b> for 2 s at most.
     *
     * @param isOfCron whether cron has started the command. It writes any input at once, but BusyBox leaves its own open
     * @throws BadOptionException unless the input is a terminal, or ends at once
     */
    static void requireNone(InputStream input, boolean isOfCron) throws InterruptedException {
        if (!Terminal.isInput() && !isEmpty(input, isOfCron)) {
            throw new BadOptionException(
                    "--retry-after and --catch-up cannot repeat standard input."
                            + " Let the command open its input itself, and start claviger run or its scheduler with </dev/null");
        }
    }

    private static boolean isEmpty(InputStream input, boolean ifSilent) throws InterruptedException {
        FutureTask<Integer> first = new FutureTask<>(input::read);
        Thread reader = new Thread(first, "input");
        reader.setDaemon(true);
        reader.start();
        try {
            return first.get(PATIENCE_SECONDS, TimeUnit.SECONDS) < 0;
        } catch (ExecutionException unreadable) {
            // nohup leaves such an input, which no run can read either.
            return true;
        } catch (TimeoutException open) {
            return ifSilent;
        }
    }
}
