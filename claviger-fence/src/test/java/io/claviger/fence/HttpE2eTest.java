package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.LockClient;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import javax.sql.DataSource;
import org.eclipse.jetty.ee10.servlet.FilterHolder;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.ee10.servlet.ServletHolder;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A service with a database, whose callers hold the lock. */
class HttpE2eTest {
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<List<Fence>> received = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
    }

    /** Starts a service with the filter, and returns its address. */
    private URI serve(HttpServlet servlet) throws Exception {
        Server server = new Server();
        ServerConnector connector = new ServerConnector(server);
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler();
        context.addFilter(new FilterHolder(new FenceFilter()), "/*", EnumSet.of(DispatcherType.REQUEST));
        context.addServlet(new ServletHolder(servlet), "/*");
        server.setHandler(context);
        server.start();
        opened.add(server::stop);
        return URI.create("http://127.0.0.1:" + connector.getLocalPort() + "/");
    }

    /** The balance of an account in a database. */
    private static final class AccountServlet extends HttpServlet {
        private static final long serialVersionUID = 1L;
        private final transient PausedHolder.Account account;

        AccountServlet(DataSource source) {
            this.account = FencedDataSourceContract.on(source);
        }

        @Override
        protected void service(HttpServletRequest request, HttpServletResponse response)
                throws ServletException, IOException {
            try {
                if (request.getMethod().equals("PUT")) {
                    account.write(Integer.parseInt(request.getReader().readLine()));
                } else {
                    response.getWriter().print(account.read());
                }
            } catch (IOException failed) {
                throw failed;
            } catch (Exception failed) {
                // As a framework would do it.
                throw new ServletException("request failed", failed);
            }
        }
    }

    private static PausedHolder.Account at(URI service, HttpClient http, List<HttpResponse<String>> responses) {
        return new PausedHolder.Account() {
            @Override
            public int read() throws Exception {
                return Integer.parseInt(send(HttpRequest.newBuilder(service)).body());
            }

            @Override
            public void write(int balance) throws Exception {
                send(HttpRequest.newBuilder(service).PUT(BodyPublishers.ofString(balance + "\n")));
            }

            private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
                HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
                responses.add(response);
                return response;
            }
        };
    }

    @Test
    void aPausedCallerIsRefused_andWithoutTheGuardAnUpdateIsLost() throws Exception {
        AccountDatabase database = AccountDatabase.fresh("postgresql");
        try (Connection connection = database.source("").getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE claviger_fence (name text PRIMARY KEY, token bigint NOT NULL)");
        }
        URI service = serve(new AccountServlet(FencedDataSource.over(database.source(""))));
        HttpClient plain = HttpClient.newHttpClient();
        List<HttpResponse<String>> responses = new ArrayList<>();

        PausedHolder.wakesUp(at(service, FencedHttpClient.over(plain), responses));
        assertThat(responses).extracting(HttpResponse::statusCode).containsExactly(200, 200, 200, 412);
        assertThat(responses.get(3).body())
                .startsWith("refused: lock 'account/1', token ")
                .hasLineCount(1);
        assertThat(balance(database)).isEqualTo(PausedHolder.AFTER_THE_SECOND);

        at(service, plain, responses).write(PausedHolder.START);
        PausedHolder.wakesUp(at(service, plain, responses));
        assertThat(balance(database)).isEqualTo(PausedHolder.SECOND_IS_LOST);
    }

    private static int balance(AccountDatabase database) throws SQLException {
        try (Connection connection = database.source("").getConnection()) {
            return AccountDatabase.balance(connection);
        }
    }

    @Test
    void theFencesOfTheCallerArriveInTheThreadOfTheRequest() throws Exception {
        URI service = serve(new HttpServlet() {
            private static final long serialVersionUID = 1L;

            @Override
            protected void doGet(HttpServletRequest request, HttpServletResponse response) {
                received.add(Fence.current());
            }
        });
        HttpClient http = FencedHttpClient.over(HttpClient.newHttpClient());
        HttpRequest request = HttpRequest.newBuilder(service).build();
        List<Lease> leases = new ArrayList<>();
        try (LockClient client = LockClient.connect("local:")) {
            client.runLocked(
                    "größe = 7, 8",
                    outer -> client.runLocked("b", inner -> {
                        leases.addAll(List.of(outer, inner));
                        http.send(request, BodyHandlers.discarding());
                        http.sendAsync(request, BodyHandlers.discarding()).join();
                        http.sendAsync(request, BodyHandlers.discarding(), (first, push, accept) -> {})
                                .join();
                    }));
        }
        http.send(request, BodyHandlers.discarding());
        HttpRequest joined = HttpRequest.newBuilder(service)
                .header(Fence.HEADER, "a%2C1=1, b=2")
                .build();
        http.send(joined, BodyHandlers.discarding());
        List<Fence> sent = leases.stream()
                .map(lease -> new Fence(lease.name(), lease.token()))
                .toList();
        assertThat(received)
                .containsExactly(
                        sent,
                        sent,
                        sent,
                        List.of(),
                        List.of(new Fence("a,1", new FencingToken(1)), new Fence("b", new FencingToken(2))));
    }

    @Test
    void aMalformedHeaderIsABadRequest() throws Exception {
        URI service = serve(new HttpServlet() {
            private static final long serialVersionUID = 1L;
        });
        for (String header : List.of("a", "a=", "a=x", "a=-1", "%zz=1", "=", "a=1,")) {
            HttpRequest request =
                    HttpRequest.newBuilder(service).header(Fence.HEADER, header).build();
            HttpResponse<String> response = HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
            assertThat(response.statusCode()).as(header).isEqualTo(400);
            assertThat(response.body())
                    .isEqualTo("the header Claviger-Fence is malformed: expected name=token, such as orders%2F7=42\n");
        }
    }
}
