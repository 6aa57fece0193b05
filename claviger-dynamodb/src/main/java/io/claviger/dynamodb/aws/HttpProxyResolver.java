package io.claviger.dynamodb.aws;

import io.claviger.RejectedException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the proxy for an address. System properties come before variables. An {@code https://} address without a
 * proxy of its own uses that for {@code http://}, as in the AWS SDK for Java.
 */
record HttpProxyResolver(AwsEnvironment environment) {
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;
    private static final int MAX_PORT = 65_535;

    /** The login ends at the last {@code @}, since passwords often have characters that are not escaped. */
    private static final Pattern ADDRESS =
            Pattern.compile("(?:(?<scheme>\\w+)://|//)?(?:(?<login>.*)@)?(?<place>[^@]*)");

    /**
     * A proxy that opens tunnels.
     *
     * @param scheme the protocol between the client and the proxy
     */
    record HttpProxy(
            String setting, String scheme, String host, int port, Optional<String> user, Optional<String> password) {
        @Override
        public String toString() {
            return "the proxy " + host + ":" + port + " of " + setting;
        }
    }

    /**
     * Returns the proxy; empty = a direct connection.
     *
     * @throws RejectedException if the setting that counts is malformed
     */
    Optional<HttpProxy> proxyFor(URI address) {
        if (isExempt(address)) {
            return Optional.empty();
        }
        if (!"https".equals(address.getScheme())) {
            return ofProperties("http").or(() -> variable("http_proxy").map(HttpProxyResolver::parse));
        }
        return ofProperties("https")
                .or(() -> ofProperties("http"))
                .or(() -> variable("https_proxy")
                        // Neither the SDK nor boto3 would use any other value here.
                        .or(() ->
                                variable("http_proxy").filter(set -> set.value().startsWith("http://")))
                        .map(HttpProxyResolver::parse));
    }

    /** The name in lower case counts first, even with an empty value. */
    private Optional<AwsSetting> variable(String name) {
        return environment
                .rawVariable(name)
                .or(() -> environment.rawVariable(name.toUpperCase(Locale.ROOT)))
                .filter(set -> !set.value().isEmpty());
    }

    private Optional<HttpProxy> ofProperties(String scheme) {
        return environment
                .property(scheme + ".proxyHost")
                .map(host -> new HttpProxy(
                        host.name(),
                        "http",
                        host.value(),
                        environment
                                .property(scheme + ".proxyPort")
                                .map(HttpProxyResolver::port)
                                .orElse(defaultPort(scheme)),
                        environment.property(scheme + ".proxyUser").map(AwsSetting::value),
                        environment.property(scheme + ".proxyPassword").map(AwsSetting::value)));
    }

    private static int port(AwsSetting port) {
        if (!port.value().matches("\\d{1,5}") || Integer.parseInt(port.value()) > MAX_PORT) {
            throw new RejectedException(port + " is not a port");
        }
        return Integer.parseInt(port.value());
    }

    private static int defaultPort(String scheme) {
        return scheme.equals("https") ? HTTPS_PORT : HTTP_PORT;
    }

    /** Unlike URI, URL accepts underscores in host names. */
    @SuppressWarnings("deprecation")
    private static HttpProxy parse(AwsSetting variable) {
        Matcher parts = ADDRESS.matcher(variable.value());
        try {
            URL url = new URL(
                    parts.matches()
                            ? Objects.requireNonNullElse(parts.group("scheme"), "http") + "://" + parts.group("place")
                            : "");
            if (url.getProtocol().matches("https?") && !url.getHost().isEmpty() && url.getPort() <= MAX_PORT) {
                Optional<String[]> login =
                        Optional.ofNullable(parts.group("login")).map(both -> both.split(":", 2));
                return new HttpProxy(
                        variable.name(),
                        url.getProtocol(),
                        url.getHost(),
                        url.getPort() < 0 ? url.getDefaultPort() : url.getPort(),
                        login.map(both -> unescaped(both[0])),
                        login.filter(both -> both.length > 1).map(both -> unescaped(both[1])));
            }
        } catch (MalformedURLException malformed) {
            // Its message may contain the password.
        }
        throw new RejectedException(
                variable.name()
                        + " is not like http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. To connect directly, add the endpoint's host to NO_PROXY");
    }

    private static String unescaped(String text) {
        return URLDecoder.decode(
                text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    private boolean isExempt(URI address) {
        String host = address.getHost().toLowerCase(Locale.ROOT);
        return entries(environment.property("http.nonProxyHosts")).anyMatch(entry -> matches(host, entry))
                || entries(variable("no_proxy"))
                        .map(entry -> entry.replaceFirst("^\\.+", "").replaceFirst(":" + address.getPort() + "$", ""))
                        .anyMatch(entry ->
                                matches(host, entry) || host.endsWith("." + entry) || host.equals("[" + entry + "]"));
    }

    private static Stream<String> entries(Optional<AwsSetting> list) {
        return list.stream()
                .flatMap(set -> Arrays.stream(set.value().split("[,|]", -1)))
                .map(entry -> entry.strip().toLowerCase(Locale.ROOT))
                .filter(entry -> !entry.isEmpty());
    }

    private static boolean matches(String host, String glob) {
        return host.matches(
                Arrays.stream(glob.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*")));
    }
}
