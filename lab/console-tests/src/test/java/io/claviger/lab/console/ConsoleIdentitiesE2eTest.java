package io.claviger.lab.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.Page;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.server.access.AccessRules;
import io.claviger.server.security.Security;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signs in as identities with different roles. Each password is the name of its identity. */
class ConsoleIdentitiesE2eTest extends BrowserTest {
    private static final String BILLING = "{'billing/*': [lock, write], 'config/mode': [read]}";

    @TempDir
    Path folder;

    private final List<CompletableFuture<Lease>> waits = new ArrayList<>();

    @BeforeEach
    void startWithIdentities() throws Exception {
        server.close();
        write("billing", BILLING);
        server = TestServer.builder()
                .http()
                .security(Security.builder()
                        .accessFile(folder.resolve("access.yaml"))
                        .build())
                .start();
        LockClient export = client("billing", "export.py", "batch-1");
        export.lock("billing/invoices").acquire();
        export.keyValues().put("billing/last-run", Value.text("today"));
        export.once("billing/report", "2026-03-01").run(attempt -> {});
        waits.add(client("billing", "rails", "web-1").lock("billing/invoices").acquireAsync());
        client("ops", "secret-payroll", "hr-1").lock("secret-salaries").acquire();
        waits.add(client("ops", "secret-audit", "hr-2").lock("secret-salaries").acquireAsync());
    }

    private void write(String billingPassword, String billingRoles) throws IOException {
        Files.writeString(
                folder.resolve("access.yaml"),
                entry("ops", "ops", "{'*': [admin]}") + entry("billing", billingPassword, billingRoles));
    }

    private static String entry(String name, String password, String roles) {
        return name + ":\n  passwords: ['" + AccessRules.hash(password) + "']\n  allow: " + roles + "\n";
    }

    private void signIn(String password) {
        assertShows(main(), "Sign in to");
        page.getByLabel("Password").fill(password);
        page.keyboard().press("Enter");
    }

    private void see(String view, String text, String picture) {
        visit(view);
        assertShows(main(), text);
        shoot(picture);
    }

    @Test
    void anIdentitySeesItsOwnNames_andIsOfferedOnlyWhatItMayDo() {
        List<String> refused = new CopyOnWriteArrayList<>();
        page.onResponse(response -> {
            if (response.status() == 403) {
                refused.add(response.url());
            }
        });
        visit("");
        assertShows(main(), "Use the password of your identity");
        signIn("billing");
        assertShows(page.locator("header .me"), "billing");
        assertThat(page.locator("nav a")).hasText(new String[] {"Overview", "Locks", "Jobs", "Records", "Events"});
        see("", "held by billing export.py on batch-1", "limited-overview");
        assertThat(main()).not().containsText("secret-");
        see("locks", "1–1 of 1", "limited-locks");
        see("jobs", "billing/report", "limited-jobs");
        see("records", "2 records that billing may see", "limited-records");
        see("lock/billing%2Finvoices", "export.py on batch-1 (billing) has held this lock", "limited-lock");
        assertThat(main().locator("button")).hasCount(0);
        see("sessions", "an identity needs the role read for '*'", "limited-sessions");
        assertThat(refused).isEmpty();

        see("lock/secret-salaries", "billing may not see 'secret-salaries'", "limited-refused");
        for (int polls = 0; polls < 2; polls++) {
            page.waitForResponse("**/api/v1/identity", () -> {});
        }
        assertThat(refused).as("the server logs each refusal").hasSize(1);

        page = open(new Browser.NewContextOptions().setViewportSize(390, 844));
        visit("");
        signIn("billing");
        see("", "billing/invoices", "limited-narrow");
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(390);
    }

    @Test
    void A3_anOpenPageFollowsTheAccessFile() throws IOException {
        visit("lock/billing%2Finvoices");
        signIn("billing");
        assertShows(main(), "has held this lock");
        write("billing", "{'other/*': [lock]}");
        assertShows(main(), "Not available to billing");
        assertThat(page.locator("nav a")).hasText(new String[] {"Overview", "Locks", "Jobs"});
        write("billing", "{'billing/*': [admin]}");
        assertShows(main(), "Force release");
        write("replaced", BILLING);
        assertShows(main(), "The access file no longer accepts this password");
        assertThat(page.locator("header .me")).hasCount(0);
    }

    @Test
    void anAdministratorSeesEverything_andSignsOutOfAllTabs() {
        visit("");
        signIn("ops");
        see("", "held by ops secret-payroll", "administrator-overview");
        visit("sessions");
        // The overview names this client too.
        assertShows(main().locator("h1"), "Sessions");
        see("sessions", "billing export.py", "administrator-sessions");
        see("lock/billing%2Finvoices", "Force release", "administrator-lock");
        Page second = newTab(page.context());
        second.navigate(url("locks"));
        assertShows(second.locator("main"), "secret-salaries");
        page.bringToFront();
        press("Sign out");
        assertShows(second.locator("main"), "Sign in to");
        signIn("billing");
        assertShows(second.locator("main"), "1–1 of 1");
        assertThat(waits).noneMatch(CompletableFuture::isDone);
    }
}
