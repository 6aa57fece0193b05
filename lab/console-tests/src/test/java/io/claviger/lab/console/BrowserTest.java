package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType.LaunchOptions;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import io.claviger.LockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.server.TestServer;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/**
 * A real server and a page in the Chromium of this machine. Without Chromium, the tests are skipped. They leave
 * screenshots in {@code target/screenshots}.
 */
@Tag("full")
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
abstract class BrowserTest {
    private static final double TIMEOUT_MILLIS = 60_000;

    /** A name for loopback that the browser treats like that of another machine. */
    static final String NAMED_HOST = "locks.test";

    private static final Path SCREENSHOTS = Path.of("target", "screenshots");

    private static @Nullable Playwright playwright;
    private static Browser browser;

    final List<AutoCloseable> open = new ArrayList<>();
    private final List<String> complaints = new ArrayList<>();
    TestServer server;
    Page page;

    @BeforeAll
    static void launch() {
        Optional<Path> chromium = chromium();
        assumeTrue(chromium.isPresent(), "skipped: there is no chromium in PATH");
        PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
        playwright = Playwright.create(
                new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        browser = playwright
                .chromium()
                .launch(new LaunchOptions()
                        .setExecutablePath(chromium.get())
                        .setArgs(List.of(
                                "--no-proxy-server", "--host-resolver-rules=MAP " + NAMED_HOST + " 127.0.0.1")));
    }

    static Optional<Path> chromium() {
        return find("chromium", "chromium-browser", "google-chrome");
    }

    /** Returns the first of these programs in PATH. */
    private static Optional<Path> find(String... programs) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .flatMap(folder -> Stream.of(programs).map(name -> Path.of(folder, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    @AfterAll
    static void quit() {
        if (playwright != null) {
            playwright.close();
        }
    }

    @BeforeEach
    void start() {
        server = TestServer.builder().http().start();
        page = open(new Browser.NewContextOptions().setViewportSize(1280, 860));
    }

    @AfterEach
    void stop() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
        server.close();
        assertThat(complaints).as("errors in the browser").isEmpty();
    }

    Page open(Browser.NewContextOptions options) {
        BrowserContext context = browser.newContext(options);
        open.add(context);
        context.setDefaultTimeout(TIMEOUT_MILLIS);
        return newTab(context);
    }

    Page newTab(BrowserContext context) {
        Page opened = context.newPage();
        opened.onPageError(complaints::add);
        opened.onDialog(dialog -> complaints.add("a dialog: " + dialog.message()));
        return opened;
    }

    String url(String view) {
        return server.httpUri() + "/#/" + view;
    }

    void visit(String view) {
        page.navigate(url(view));
    }

    /** Connects a client that looks like a program on another host. */
    LockClient client(String program, String host) {
        return connect(config(program, host));
    }

    /** Does the same as the other method, with a password. */
    LockClient client(String password, String program, String host) {
        return connect(config(program, host).password(password));
    }

    private RemoteConfig.Builder config(String program, String host) {
        return RemoteConfig.parse(server.url() + "?connect-timeout=60s").toBuilder()
                .label("ada@" + host + " pid 4711 " + program);
    }

    private LockClient connect(RemoteConfig.Builder config) {
        LockClient client = config.build().connect();
        open.add(client);
        return client;
    }

    void shoot(String name) {
        page.screenshot(new Page.ScreenshotOptions().setPath(SCREENSHOTS.resolve(name + ".png")));
    }

    static void assertShows(Locator place, String text) {
        assertThat(place).containsText(text);
    }

    double number(String script) {
        return ((Number) requireNonNull(page.evaluate(script))).doubleValue();
    }

    Locator main() {
        return page.locator("main");
    }

    void press(String button) {
        page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName(button))
                .click();
    }
}
