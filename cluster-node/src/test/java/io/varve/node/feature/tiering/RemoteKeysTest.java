// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import static io.varve.node.config.ConfigReaderTest.MINIMAL;
import static io.varve.node.config.ConfigReaderTest.problems;
import static io.varve.node.config.ConfigReaderTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.bootstrap.Features;
import io.varve.node.config.ConfigException;
import io.varve.node.config.ConfigReader;
import io.varve.node.config.ConfigReaderTest;
import io.varve.node.config.LoadedConfig;
import io.varve.tiering.store.StoreSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemoteKeysTest {
    @Test
    void shouldHaveNoStoreByDefault() throws ConfigException {
        assertThat(read(MINIMAL).feature(RemoteConfig.class))
                .isEqualTo(new RemoteConfig(null, Duration.ofMinutes(5), Duration.ofDays(1)));
    }

    @ParameterizedTest
    @CsvSource({
        "file:///no/such, /no/such",
        "FILE:/no/such/, /no/such",
        "file://localhost/no/such, /no/such",
        "file:///no/a%20b, /no/a b",
        "file:///no/a b, /no/a b",
        "/no/a%20b, /no/a%20b"
    })
    void shouldAcceptADirectoryHoweverItIsWritten(String url, String path) throws ConfigException {
        assertThat(Path.of(store("url: '" + url + "'").url()).toString()).isEqualTo(path);
    }

    @Test
    void shouldUseThePathStyleOnlyForAnotherServer() throws ConfigException {
        String aws = "url: 'S3://logs/a/b/', s3.region: r, s3.credentials: aws";

        assertThat(store(aws))
                .isEqualTo(new StoreSettings(URI.create("s3://logs/a/b"), null, "r", false, null, "", null, null));
        assertThat(store(aws + ", s3.endpoint: 'http://127.0.0.1:9000'").pathStyle())
                .isTrue();
    }

    @Test
    void shouldShowNoCredentials() throws ConfigException {
        LoadedConfig loaded = new ConfigReader(
                        Map.of("VARVE_NODE_REMOTE_S3_SECRET_ACCESS_KEY", "sesame\r\n"),
                        new ConfigReaderTest.FakeTopicDefaults(),
                        Features.SETTINGS)
                .read("node.yaml", MINIMAL + "remote: {url: 's3://logs', s3.region: r, s3.access.key.id: AKIA1}\n");

        assertThat(loaded.config().feature(RemoteConfig.class).store())
                .isEqualTo(new StoreSettings(URI.create("s3://logs"), null, "r", false, "AKIA1", "sesame", null, null));
        assertThat(loaded.toString() + loaded.effective())
                .doesNotContain("sesame", "AKIA1")
                .contains("(hidden)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            url: 's3://logs', s3.credentials: aws                                             | remote.s3.region must be set
            url: 's3://logs', s3.region: r, s3.secret.access.key: sesame                      | unless remote.s3.credentials is aws
            url: 's3://logs', s3.region: r, s3.credentials: aws, s3.secret.access.key: sesame | remove them
            url: 's3://key:sesame@logs'                                                       | without credentials
            url: 'file://relative/path'                                                       | file:///ABSOLUTE/PATH
            url: logs                                                                         | but is 'logs'
            s3.endpoint: 'minio:9000'                                                         | a URL such as https://
            s3.endpoint: 'https://key:sesame@minio'                                           | without credentials
            s3.encryption: rot13                                                              | AES256, aws:kms
            s3.encryption: aes256, s3.kms.key.id: logs                                        | has no effect
            s3.secret.acess.key: sesame                                                       | did you mean remote.s3.secret.access.key
            """)
    void shouldNameWhatIsWrongWithoutRepeatingASecret(String settings, String problem) {
        assertThat(problems(MINIMAL + "remote: {" + settings + "}\n"))
                .singleElement()
                .asString()
                .contains(problem)
                .doesNotContain("sesame");
    }

    private static StoreSettings store(String settings) throws ConfigException {
        return Objects.requireNonNull(read(MINIMAL + "remote: {" + settings + "}\n")
                .feature(RemoteConfig.class)
                .store());
    }
}
