package io.claviger.dynamodb.aws;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.RejectedException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.regions.Region;

/** The choices that need no server. The suite dynamodb of {@code lab/interop} compares all settings with boto3. */
class AwsDestinationResolverTest {
    private static final String KEYS = "aws_access_key_id=%s\naws_secret_access_key=x\n";

    @TempDir
    Path home;

    private final List<String> warnings = new ArrayList<>();

    /** @param settings each NAME=VALUE or -DNAME=VALUE, separated by spaces */
    private AwsEnvironment environment(String settings) {
        Map<String, String> all = new HashMap<>(Map.of("HOME", home.toString(), "BOTO_CONFIG", "~/.boto"));
        for (String setting : settings.split(" ", -1)) {
            String[] pair = setting.split("=", 2);
            all.put(pair[0], pair[pair.length - 1]);
        }
        return new AwsEnvironment(all::get, name -> all.get("-D" + name));
    }

    private AwsDestinationResolver destination(String settings, String config) throws IOException {
        return destination("locks", settings, config);
    }

    private AwsDestinationResolver destination(String table, String settings, String config) throws IOException {
        Files.writeString(Files.createDirectories(home.resolve(".aws")).resolve("config"), config);
        return new AwsDestinationResolver(
                environment(settings),
                new AwsOptions(Optional.of(table), Optional.empty(), Optional.empty(), false, warnings::add));
    }

    @ParameterizedTest
    @CsvSource({
        "-Daws.region=a AWS_REGION=b AWS_DEFAULT_REGION=c, a",
        "AWS_REGION=b AWS_DEFAULT_REGION=c, b",
        "AWS_REGION=b, b",
        "AWS_REGION= AWS_DEFAULT_REGION=c, c",
        "AWS_REGION= AWS_DEFAULT_REGION=, d"
    })
    void theOrderOfRegionsStays(String settings, String region) throws IOException {
        assertThat(destination(settings, "[default]\nregion=d").region().map(AwsSetting::value))
                .contains(region);
        assertThat(warnings).isEmpty();
    }

    @Test
    void anotherRegionThanThatOfBoto3_isRefusedForATableOfLynk_unlessItIsAnArn() {
        Function<String, AwsDestinationResolver> ofLynk = table -> new AwsDestinationResolver(
                environment("AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=c"),
                new AwsOptions(Optional.of(table), Optional.empty(), Optional.empty(), true, warnings::add));
        assertThatThrownBy(() -> ofLynk.apply("locks"))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("They use different tables");
        assertThat(ofLynk.apply("arn:aws:dynamodb:eu-west-1:1:table/locks").region())
                .isPresent();
    }

    @Test
    void aDefaultProfileWithAnotherAccount_isRefused_unlessItDecidesNothing() throws IOException {
        String config = "[default]\n" + KEYS.formatted("a") + "[profile prod]\n" + KEYS.formatted("b");
        assertThatThrownBy(() -> destination("AWS_DEFAULT_PROFILE=prod", config))
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("AWS_DEFAULT_PROFILE", "'prod'", "'default'", "AWS_PROFILE");
        assertThat(destination("AWS_DEFAULT_PROFILE=prod AWS_ACCESS_KEY_ID=c", config)
                        .credentialSource()
                        .kind())
                .isEqualTo(AwsCredentialSource.CredentialKind.VARIABLE_KEYS);
        assertThat(warnings).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "source_profile=back|[profile back]|role_arn=r|source_profile=default, source_profile leads in a circle",
        "source_profile=base|credential_source=EcsContainer, needs either source_profile or credential_source"
    })
    void aRoleThatCannotBeAssumed_isRefusedBeforeAnyRequest(String lines, String message) throws IOException {
        AwsDestinationResolver destination = destination("", "[default]\nrole_arn=r\n" + lines.replace('|', '\n'));
        assertThatThrownBy(() -> new AwsCredentialsResolver(destination, Region.EU_WEST_1, () -> {
                    throw new AssertionError("no HTTP client is needed");
                }))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"AWS_ACCESS_KEY_ID=a", "AWS_REGION=b", "AWS_ENDPOINT_URL=c"})
    void anUnexpandedPath_isRefusedOnlyIfItsFileCouldChooseTheTable(String needed) throws IOException {
        String all = "AWS_SHARED_CREDENTIALS_FILE=$HOME/x AWS_ACCESS_KEY_ID=a AWS_REGION=b AWS_ENDPOINT_URL=c";
        String config = "[default]\nregion=b\nendpoint_url=c\n" + KEYS.formatted("a");
        destination(all, config);
        assertThat(warnings).singleElement().asString().contains("Write the full path");
        assertThatThrownBy(() -> destination(all.replace(needed, ""), config))
                .isInstanceOf(RejectedException.class)
                .hasMessage(warnings.get(0));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "AWS_PROFILE=typo",
                "AWS_DEFAULT_PROFILE=keys",
                "AWS_DEFAULT_PROFILE=far",
                "BOTO_CONFIG=~/.aws/config"
            })
    void aDoubtAboutAccountOrRegion_isAWarningIfTheTableIsAnArn(String setting) throws IOException {
        String config = "[profile far]\nregion=b\n[profile keys]\n" + KEYS.formatted("a");
        destination("arn:aws:dynamodb:eu-west-1:1:table/locks", setting, config);
        assertThat(warnings).hasSize(1);
        assertThatThrownBy(() -> destination(setting, config))
                .isInstanceOf(RejectedException.class)
                .hasMessage(warnings.get(0));
    }

    @Test
    void aSettingThatOnlySeemsToSettleTheTable_isRefused() {
        assertThatThrownBy(() -> destination(
                        "AWS_CONFIG_FILE=$HOME/x AWS_ACCESS_KEY_ID=a AWS_REGION=b AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true",
                        ""))
                .hasMessageContaining("Write the full path");
        assertThatThrownBy(
                        () -> destination(
                                "AWS_DEFAULT_PROFILE=b",
                                "[default]\nrole_arn=arn:aws:iam::1:role/a\n[profile b]\nsso_account_id=1\nrole_arn=arn:aws:iam::2:role/b"))
                .hasMessageContaining("other credentials");
    }

    @ParameterizedTest
    @ValueSource(strings = {"role_arn=arn:aws:iam::%d:role/b", "sso_account_id=%d"})
    void aDefaultProfileWithAnotherRole_isRefusedOnlyInAnotherAccount(String role) throws IOException {
        String config = "[default]\nrole_arn=arn:aws:iam::1:role/a\n[profile b]\n" + role;
        destination("AWS_DEFAULT_PROFILE=b", config.formatted(1));
        assertThat(warnings).hasSize(1);
        assertThatThrownBy(() -> destination("AWS_DEFAULT_PROFILE=b", config.formatted(2)))
                .hasMessageContaining("other credentials");
        assertThatThrownBy(() -> destination("AWS_DEFAULT_PROFILE=b", config.formatted(1) + "\nregion=c"))
                .hasMessageContaining("another region");
    }

    @Test
    void theKeysOfBoto2_areNotReplacedByTheRoleOfTheMachine() throws IOException {
        Files.writeString(home.resolve(".boto"), "[Credentials]\n#" + KEYS.formatted("a"));
        assertThat(destination("", "").credentialSource().kind()).isEqualTo(AwsCredentialSource.CredentialKind.MACHINE);
        Files.writeString(home.resolve(".boto"), "[Credentials]\n" + KEYS.formatted("a"));
        assertThatThrownBy(() -> destination("", ""))
                .hasMessageContainingAll("BOTO_CONFIG", "the role of this machine");
    }

    @Test
    void onlyARealRegionInAnArnCounts() {
        assertThat(AwsDestinationResolver.regionOfArn("arn:aws-us-gov:dynamodb:us-gov-west-1:1:table/locks"))
                .contains("us-gov-west-1");
        assertThat(AwsDestinationResolver.regionOfArn("arn:aws:dynamodb:ddblocal:0:table/locks"))
                .isEmpty();
        assertThat(AwsDestinationResolver.regionOfArn("locks")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "HTTPS_PROXY=http://a:1 HTTP_PROXY=http://b:2; a:1",
                "HTTP_PROXY=http://b:2; b:2",
                "HTTP_PROXY=b:2; direct",
                "HTTPS_PROXY=a_b; a_b:80",
                "HTTPS_PROXY=http://a:1 -Dhttp.proxyHost=c -Dhttp.proxyPort=3; c:3",
                "-Dhttps.proxyHost=d -Dhttp.proxyHost=c; d:443",
                "HTTPS_PROXY=a:1 NO_PROXY=x,.Example.org; direct",
                "HTTPS_PROXY=a:1 NO_PROXY=example.org:443; direct",
                "HTTPS_PROXY=a:1 NO_PROXY=*.example.org; direct",
                "HTTPS_PROXY=a:1 NO_PROXY=ample.org,example.org:8443,table.exampleXorg; a:1",
                "-Dhttps.proxyHost=d -Dhttp.nonProxyHosts=x|table.*; direct"
            })
    void theProxyOfAnHttpsAddress(String settings, String expected) {
        assertThat(new HttpProxyResolver(environment(settings))
                        .proxyFor(URI.create("https://table.example.org:443"))
                        .map(proxy -> proxy.host() + ":" + proxy.port())
                        .orElse("direct"))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"p@ss", "12/ab", "a#b", "a?b", "a://b"})
    void thePasswordOfAProxy_needNotBeEscaped(String password) {
        for (String scheme : List.of("http://", "")) {
            assertThat(new HttpProxyResolver(environment("HTTPS_PROXY=" + scheme + "me:" + password + "@a:1/"))
                            .proxyFor(URI.create("https://table.example.org")))
                    .contains(new HttpProxyResolver.HttpProxy(
                            "HTTPS_PROXY", "http", "a", 1, Optional.of("me"), Optional.of(password)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"~/", "~/missing"})
    void anUnusableFileOfCas_isRefusedOnlyIfItIsMeantForAws(String path) {
        assertThat(CaBundleLoader.load(environment("REQUESTS_CA_BUNDLE=" + path), warnings::add))
                .isEmpty();
        assertThat(warnings).singleElement().asString().contains("REQUESTS_CA_BUNDLE", "the JDK's CAs");
        assertThatThrownBy(() -> CaBundleLoader.load(environment("AWS_CA_BUNDLE=" + path), warnings::add))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("AWS_CA_BUNDLE");
    }

    @Test
    void noMessageHasThePasswordOfAProxy() {
        URI table = URI.create("https://table.example.org");
        assertThat(new HttpProxyResolver(environment("HTTPS_PROXY=http://me:secret@a:1")).proxyFor(table))
                .hasValueSatisfying(proxy -> assertThat(proxy).hasToString("the proxy a:1 of HTTPS_PROXY"));
        assertThatThrownBy(
                        () -> new HttpProxyResolver(environment("HTTPS_PROXY=socks5://me:secret@a:1")).proxyFor(table))
                .hasMessageContaining("HTTPS_PROXY")
                .hasMessageNotContaining("secret");
    }
}
