package io.claviger.internal.failure;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * A module that a library needs, and that an application may lack. The libraries are automatic modules, which cannot require
 * others. So the module path resolves only what the application names, and so does {@code jlink}.
 */
public enum RequiredModule {
    SQL("java.sql", "java.sql.SQLException", ""),
    LOGGING("java.logging", "java.util.logging.Logger", ""),
    MANAGEMENT("java.management", "java.lang.management.ManagementFactory", ""),
    NAMING("java.naming", "javax.naming.Name", ""),
    KERBEROS("java.security.jgss", "org.ietf.jgss.GSSManager", ""),
    XML("java.xml", "javax.xml.stream.XMLInputFactory", ""),
    POSTGRESQL_DRIVER("org.postgresql.jdbc", "org.postgresql.PGConnection", "org.postgresql:postgresql"),
    AWS_SDK(
            "software.amazon.awssdk.services.dynamodb",
            "software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient",
            "software.amazon.awssdk:dynamodb"),
    AWS_NETTY(
            "software.amazon.awssdk.http.nio.netty",
            "software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient",
            "software.amazon.awssdk:netty-nio-client"),
    GSON("com.google.gson", "com.google.gson.JsonElement", "com.google.code.gson:gson"),
    GUAVA("com.google.common", "com.google.common.base.Preconditions", "com.google.guava:guava"),
    NETTY_HTTP2("io.netty.codec.http2", "io.netty.handler.codec.http2.Http2Connection", "io.netty:netty-codec-http2"),
    NETTY_EPOLL(
            "io.netty.transport.classes.epoll",
            "io.netty.channel.epoll.Epoll",
            "io.netty:netty-transport-classes-epoll"),
    SLF4J("org.slf4j", "org.slf4j.Logger", "org.slf4j:slf4j-api");

    private final String moduleName;

    /** A class that its users need in any case, so that no tool removes it as unused. */
    private final String className;

    /** Empty for a module of the JDK. */
    private final String artifact;

    RequiredModule(String moduleName, String className, String artifact) {
        this.moduleName = moduleName;
        this.className = className;
        this.artifact = artifact;
    }

    /** Returns whether a class can use this module. */
    public boolean isPresentFor(Class<?> user) {
        if (artifact.isEmpty()) {
            return ModuleLayer.boot().findModule(moduleName).isPresent();
        }
        // A library may also be on the class path, or part of another jar.
        try {
            var unused = Class.forName(className, false, user.getClassLoader());
            return true;
        } catch (ClassNotFoundException missing) {
            return false;
        } catch (LinkageError lacksAnotherModule) {
            return true;
        }
    }

    /**
     * Checks that a class can use some modules.
     *
     * @param subject names the library or the feature in the message
     * @throws IllegalStateException if any are missing. The message has the lines to add
     */
    public static void check(String subject, Class<?> user, RequiredModule... needed) {
        List<RequiredModule> missing = new ArrayList<>();
        for (RequiredModule module : needed) {
            if (!module.isPresentFor(user)) {
                missing.add(module);
            }
        }
        if (!missing.isEmpty()) {
            throw new IllegalStateException(advice(subject, user, missing));
        }
    }

    /** Returns the lines to add, if a failure or one of its causes is the lack of a class of a missing module. */
    public static Optional<String> explain(String subject, Class<?> user, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NoClassDefFoundError) {
                String missing = String.valueOf(cause.getMessage()).replace('/', '.');
                for (RequiredModule module : values()) {
                    if (module.contains(missing) && !module.isPresentFor(user)) {
                        return Optional.of(advice(subject, user, List.of(module)));
                    }
                }
            }
        }
        return Optional.empty();
    }

    private boolean contains(String otherClass) {
        return otherClass.startsWith(className.substring(0, className.lastIndexOf('.') + 1))
                || (this == KERBEROS && otherClass.startsWith("javax.security.auth.kerberos."));
    }

    private static String advice(String subject, Class<?> user, List<RequiredModule> missing) {
        boolean modulePath = user.getModule().isNamed();
        StringJoiner names = new StringJoiner(", ");
        StringJoiner requires = new StringJoiner(" ");
        StringJoiner option = new StringJoiner(",");
        StringJoiner jdkModules = new StringJoiner(",");
        StringJoiner artifacts = new StringJoiner(", ");
        for (RequiredModule module : missing) {
            names.add(module.moduleName);
            requires.add("requires " + module.moduleName + ";");
            option.add(module.moduleName);
            if (module.artifact.isEmpty()) {
                jdkModules.add(module.moduleName);
            } else {
                artifacts.add(module.artifact);
            }
        }
        StringJoiner text = new StringJoiner(". ");
        text.add(subject + " needs " + (missing.size() == 1 ? "a module that is" : "modules that are") + " missing: "
                + names);
        if (modulePath) {
            text.add("Add \"" + requires + "\" to module-info.java, or start java with --add-modules " + option);
        }
        if (jdkModules.length() > 0) {
            text.add("If jlink makes the runtime, pass it --add-modules " + jdkModules);
        }
        if (artifacts.length() > 0) {
            text.add("The " + (modulePath ? "module" : "class") + " path must have " + artifacts);
        }
        return text.toString();
    }
}
