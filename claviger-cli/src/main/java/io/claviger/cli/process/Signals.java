package io.claviger.cli.process;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Handles and sends the signals that end a tool. Under a {@link Supervisor}, they arrive as its messages. */
public final class Signals {
    /** A signal with its POSIX number. */
    public enum Kind {
        HUP(1),
        INT(2),
        TERM(15);

        private final int number;

        Kind(int number) {
            this.number = number;
        }

        int number() {
            return number;
        }

        /** Returns the exit status of a program that this signal ended. */
        public int status() {
            return 128 + number;
        }
    }

    private Signals() {}

    /**
     * Passes signals to {@code handler}, on another thread, instead of ending the JVM. A signal that was ignored
     * when the JVM started (as by {@code nohup}) stays ignored.
     *
     * @throws IllegalStateException if this JVM cannot handle signals
     */
    public static void handle(Consumer<Kind> handler) {
        Optional<Supervisor> supervisor = Supervisor.current();
        if (supervisor.isPresent()) {
            supervisor.get().onSignal(handler);
            return;
        }
        for (Kind kind : Kind.values()) {
            handle(kind.name(), () -> handler.accept(kind));
        }
    }

    /**
     * Runs {@code handler} each time the size of the terminal changes.
     *
     * @throws IllegalStateException if this JVM cannot handle signals
     */
    public static void onResize(Runnable handler) {
        handle("WINCH", handler);
    }

    static void handle(String signal, Runnable handler) {
        // The classes are used by reflection. javac warns of each direct use, the warning cannot be suppressed, and our
        // build fails on warnings. The module jdk.unsupported supports these classes (JEP 260).
        try {
            Class<?> signalType = Class.forName("sun.misc.Signal");
            Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
            InvocationHandler invoke = (proxy, method, args) -> switch (method.getName()) {
                case "handle" -> {
                    handler.run();
                    yield null;
                }
                case "equals" -> proxy == args[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> "handler of " + signal;
            };
            Object proxy = Proxy.newProxyInstance(handlerType.getClassLoader(), new Class<?>[] {handlerType}, invoke);
            signalType
                    .getMethod("handle", signalType, handlerType)
                    .invoke(null, signalType.getConstructor(String.class).newInstance(signal), proxy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java runtime does not let programs handle signals", e);
        }
    }

    /** Returns the number that a signal has on this system. */
    static int number(String signal) {
        try {
            Class<?> signalType = Class.forName("sun.misc.Signal");
            return (int) signalType
                    .getMethod("getNumber")
                    .invoke(signalType.getConstructor(String.class).newInstance(signal));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java runtime does not know the signal " + signal, e);
        }
    }

    /**
     * Sends a signal to processes. It is not an error if a process has already ended.
     *
     * <p>The JDK can send only TERM and KILL. For other signals, this method calls the shell's {@code kill}, which
     * exists on every system.
     */
    static void send(String signal, ProcessHandle... targets) {
        if (signal.equals(Kind.TERM.name())) {
            List.of(targets).forEach(ProcessHandle::destroy);
            return;
        }
        String pids = Arrays.stream(targets)
                .map(target -> Long.toString(target.pid()))
                .collect(Collectors.joining(" "));
        try {
            new ProcessBuilder("/bin/sh", "-c", "kill -" + signal + " " + pids)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            // The user wants the command to end, so TERM is better than no signal.
            List.of(targets).forEach(ProcessHandle::destroy);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
