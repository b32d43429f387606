// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure.Reason;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** These tests only read files. */
class SourceFileTest {
    private static final String LOGIN = "sasl.username=link;sasl.password=s3cret";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE", "ISO-8859-1"})
    void shouldRefuseAnotherEncodingWithoutQuotingThePassword(String charset) throws IOException {
        Files.writeString(directory.resolve("old.properties"), "sasl.password=s3cret\u00fc", Charset.forName(charset));

        assertThat(SourceFixture.message(new SourceFile(directory, "old").read(), Reason.INVALID_SOURCE_FILE))
                .contains("old.properties", "is not UTF-8 text (line 1 ", "save it as UTF-8")
                .doesNotContain("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\uFEFF"})
    void shouldReadWhatEditorsWrite(String mark) throws IOException {
        String text =
                "bootstrap.servers = SASL_SSL://a.invalid:9092, [2001:db8::1]:9093 \r\nsecurity.protocol=sasl_ssl\r\nsasl.mechanism=plain\r\n"
                        + "sasl.username=link\r\nsasl.password=gr\u00fcn=#1 \r\n# From a client's file:\r\nacks=all\r\nsession.timeout.ms=45000\r\n";
        Files.writeString(directory.resolve("old.properties"), mark + text);

        SourceConfig config = new SourceFile(directory, "old").read().value();

        assertThat(config.bootstrap())
                .containsExactly(new Endpoint(-1, "a.invalid", 9092), new Endpoint(-1, "2001:db8::1", 9093));
        assertThat(config.login()).isEqualTo(new SourceConfig.Login("PLAIN", "link", "gr\u00fcn=#1"));
        assertThat(config.clientId()).isEqualTo("varve-mirror-old");
        assertThat(config.toString()).doesNotContain("n=#1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "sasl.jaas.config=Module required password=\"s3cret\" | set sasl.username and sasl.password instead",
                "sasl.login.class=a.B | sasl.login.class is not a setting",
                "ssl.engine.factory.class=a.B | ssl.engine.factory.class is not a setting",
                "security.providers=a.B | security.providers is not a setting",
                "allowed.network=10.0.0.0/8 | allowed.network is not a setting",
                "s3cret | a line is not a known setting",
                "sasl.password=s3cret\\user | write each backslash of a value twice",
                "security.protocol=TLS | must be one of PLAINTEXT, SSL",
                LOGIN + " | security.protocol is PLAINTEXT",
                "ssl.truststore.location=ca.pem | security.protocol is PLAINTEXT",
                "security.protocol=SASL_SSL;" + LOGIN + " | sasl.mechanism is missing",
                "security.protocol=SASL_SSL;sasl.mechanism=GSSAPI;" + LOGIN + " | must be one of PLAIN, SCRAM-SHA-256",
                "security.protocol=SASL_PLAINTEXT;sasl.mechanism=PLAIN;" + LOGIN + " | PLAIN would send the password",
                "security.protocol=SASL_SSL;sasl.mechanism=PLAIN;ssl.endpoint.identification.algorithm=;" + LOGIN
                        + " | PLAIN would send the password",
                "security.protocol=SSL;ssl.truststore.location=ca.pem | not a file that the node can read",
                "security.protocol=SSL;ssl.keystore.location=old.properties;ssl.keystore.password=s3cret | TLS settings cannot be loaded",
                "security.protocol=SSL;ssl.keystore.key=s3cret;ssl.keystore.certificate.chain=s3cret | TLS settings cannot be loaded",
                "security.protocol=SSL;ssl.enabled.protocols=TLSv9 | TLS settings cannot be loaded",
                "allowed.networks=10.0.0.0/40 | takes only addresses and networks",
                "bootstrap.servers=, | bootstrap.servers is missing",
                "bootstrap.servers=a.invalid | is not HOST:PORT",
                "bootstrap.servers=a.invalid:65536 | is not HOST:PORT",
                "bootstrap.servers=link:s3cret@a.invalid:9092 | is not HOST:PORT"
            })
    void shouldNameTheFileAndTheMistakeButNoSecret(String lines, String expected) throws IOException {
        assertThat(SourceFixture.message(read(lines), Reason.INVALID_SOURCE_FILE))
                .contains("old.properties", expected)
                .doesNotContain("s3cret", "\n");
    }

    @Test
    void shouldAcceptPlainWithoutTlsInsideAllowedNetworks() throws IOException {
        assertThat(
                        read("security.protocol=SASL_PLAINTEXT;sasl.mechanism=PLAIN;allowed.networks=10.0.0.0/8, fd00:1::/32;"
                                        + LOGIN)
                                .value()
                                .allowedNetworks())
                .hasSize(2);
    }

    @Test
    void shouldNameAMissingFileAndReadNoneOutsideItsDirectory() throws IOException {
        assertThat(new SourceFile(directory, "new").read().failure().message())
                .contains(directory + "/new.properties does not exist");
        read("");
        assertThat(new SourceFile(Files.createDirectory(directory.resolve("sources")), "../old")
                        .read()
                        .failure()
                        .message())
                .contains("name of a link");
    }

    @Test
    void shouldLoadTlsOnlyAfterAChange() throws IOException {
        read("security.protocol=SSL");
        var file = new SourceFile(directory, "old");
        SourceConfig first = file.read().value();
        assertThat(file.read().value()).isSameAs(first);
        read("security.protocol=SSL;client.id=other");
        assertThat(file.read().value().clientId()).isEqualTo("other");
    }

    private Answer<SourceConfig> read(String lines) throws IOException {
        Files.writeString(
                directory.resolve("old.properties"), "bootstrap.servers=a.invalid:9092\n" + lines.replace(';', '\n'));
        return new SourceFile(directory, "old").read();
    }
}
