package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the JDBC URLs of Spring applications with MariaDB's driver. */
class PastedUrlTest {
    private static MySqlUrl translate(String text) {
        MySqlUrl url = MySqlUrl.parse(text, Map.of());
        return ConnectorJUrlTranslator.translate((MySqlUrl.Jdbc) url.target(), url.options(), Map.of());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            useUnicode=true&serverTimezone=GMT%2B8&sessionVariables=a=1%     | PREFERRED
            useSSL=false&allowPublicKeyRetrieval=true                        | DISABLED
            useSSL=TRUE                                                      | REQUIRED
            useSSL=true&requireSSL=false                                     | PREFERRED
            autoReconnect=true&amp;requireSSL=yes                            | REQUIRED
            useSSL=true&verifyServerCertificate=true                         | VERIFY_CA
            useSSL=false&sslMode=verify_identity&enabledTLSProtocols=TLSv1.2 | VERIFY_IDENTITY
            sslmode=REQUIRED                                                 | REQUIRED
            requireSSL=true&trustCertificateKeyStoreUrl=file:a               | VERIFY_CA
            """)
    void tlsIsNoWeakerThanWithConnectorJ(String query, MySqlUrl.SslMode mode) {
        MySqlUrl.Translated target =
                (MySqlUrl.Translated) translate("jdbc:mysql://db/shop?" + query).target();
        assertThat(target.server().sslMode()).isEqualTo(mode);
    }

    @ParameterizedTest
    @ValueSource(strings = {"app:s3%26cret@db/shop", "db/shop?user=app&password=s3%26cret"})
    void theLoginIsDecodedAndHidden(String rest) {
        MySqlUrl url = translate("jdbc:mysql://" + rest);
        assertThat(url.login()).isEqualTo(Map.of("user", "app", "password", "s3&cret"));
        assertThat(url).hasToString("jdbc:mysql://db/shop");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            //a,b/shop?password=s3cret                           | only one host
            replication://a/shop                                 | only one host
            //${DB_HOST:db}/shop                                 | placeholder
            //db/shop;useSSL=true;password=s3cret                | before the first option
            //db/shop?useUnicode=true;useSSL=true                | Write & between
            //db/shop?useSSL=s3cret                              | true or false
            //db/shop?sslMode=s3cret                             | VERIFY_IDENTITY
            //db/shop?sslContextProvider=s3cret                  | sslContextProvider cannot be translated
            //db/shop?socketFactory=s3cret                       | socketFactory cannot be translated
            //db/shop?useSSL=no&trustCertificateKeyStoreUrl=s3cret | has no effect
            //db/shop?sslMode=PREFERRED&requireSSL=true          | has no effect
            //db/a?sslMode=REQUIRED&verifyServerCertificate=true | has no effect
            """)
    void aUrlThatCannotBeTranslatedIsRefused(String rest, String message) {
        assertThatThrownBy(() -> translate("jdbc:mysql:" + rest))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("s3cret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            user=app&serverTimezone=UTC                    | ''
            useSSL=false&verifyServerCertificate=false     | ''
            useSSL=true&requireSSL=true                    | ''
            sslMode=verify-ca&serverSslCert=ca.pem         | ''
            sslMode=disable&serverSslCert=ca.pem           | ''
            requireSSL=true                                | requireSSL
            useSSL=TRUE                                    | useSSL
            useSSL=false&requireSSL=true                   | requireSSL
            sslMode=true&useSSL&trustServerCertificate     | sslMode
            serverSslCert=ca.pem                           | serverSslCert
            user=app&amp;sslMode=verify-full               | amp;sslMode
            useUnicode=true?sslMode=verify-full            | useUnicode
            sslMode=REQUIRED&verifyServerCertificate=true  | verifyServerCertificate
            sslMode=verify-full&tlsVersions=TLSv1.3        | ''
            sslca=ca.pem                                   | sslca
            """)
    void theOptionsThatMariaDbsDriverIgnoresAreFound(String query, String ignored) {
        MySqlUrl url = MySqlUrl.parse("jdbc:mariadb://db/shop?" + query, Map.of());
        assertThat(String.join(",", IgnoredTlsOptions.find((MySqlUrl.Jdbc) url.target())))
                .isEqualTo(ignored);
    }
}
