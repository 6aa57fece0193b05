package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which parts of a job's output are hidden. */
class JobSecretsTest {
    private static final JobSecrets SECRETS = new JobSecrets(Map.of(
            "PGPASSWORD", "open sesame/1",
            "api_token", "sesame/1-and-more",
            "GOOGLE_CREDENTIALS", "{\n  first-line\n  second-line\n}",
            "USE_TOKEN", "true",
            "KEYMAP", "us",
            "PWD", "/srv/app",
            "DB_PASSWORD_FILE", "/run/db",
            "GIT_AUTHOR_NAME", "backup",
            "CLAVIGER_TOKEN", "4711",
            "CLAVIGER_ONCE_KEY", "2026-03-31"));

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            value = {
                "login with open sesame/1 failed => login with *** failed",
                "GET /open+sesame%2F1 => GET /***",
                "open sesame/1-and-more! => ***!",
                "bad: second-line => bad: ***",
                "-H 'Authorization: Bearer x.y' url => -H 'Authorization: Bearer ***' url",
                "authorization: Basic eDp5 => authorization: Basic ***",
                "{\"Authorization\": \"Token x\"} => {\"Authorization\": ***}",
                "sent Bearer token-abc123 => sent Bearer ***",
                "sent bearer x.y => sent bearer ***",
                "host=db password=x&y user=a => host=db password=*** user=a",
                "+ AWS_SECRET_ACCESS_KEY='x y' aws => + AWS_SECRET_ACCESS_KEY=*** aws",
                "{\"apiKey\": \"x y\", \"id\": 1} => {\"apiKey\": ***, \"id\": 1}",
                "curl -u app:x url => curl -u app:*** url"
            })
    void O38_secretsAreHidden(String output, String expected) {
        assertThat(SECRETS.hideIn(output, false)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "it is true for us",
                "backup in /srv/app cannot read /run/db",
                "token 4711 of 2026-03-31",
                "passwd: invalid key: id, passed=3",
                "the bearer token has expired",
                "--password-file=/run/db"
            })
    void O38_otherTextStays(String output) {
        assertThat(SECRETS.hideIn(output, false)).isEqualTo(output);
    }

    @Test
    void O38_theRestOfAValueAfterACutIsHidden() {
        assertThat(SECRETS.hideIn("en sesame/1 failed", true)).isEqualTo("*** failed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"it's \"odd\"", "it'\\''s \"odd\"", "it's \\\"odd\\\""})
    void O38_aValueIsHiddenAsAShellOrJsonQuotesIt(String spelling) {
        JobSecrets secrets = new JobSecrets(Map.of("API_AUTHORIZATION", "it's \"odd\""));
        assertThat(secrets.hideIn("+ login " + spelling, false)).isEqualTo("+ login ***");
    }
}
