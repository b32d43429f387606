// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.config.NodeConfig;
import io.varve.node.health.NodeHealth;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateHostsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"mqtt, 0.0.0.0:8883", "mqtt, [::]:8883", "mqtt, 127.0.0.1:8883", "mqtt-ws, 0.0.0.0:8084"})
    void shouldNotRequireTheBindAddressOfAnMqttListenerInTheCertificate(String protocol, String bind) throws Exception {
        assertThat(hostsServedBy("protocol: %s, bind: '%s'".formatted(protocol, bind)))
                .contains("devices.example.org");
    }

    @ParameterizedTest
    @CsvSource({"kafka", "mqtt"})
    void shouldRequireAnAdvertisedHostInTheCertificate(String protocol) {
        String listener = "protocol: " + protocol + ", bind: '0.0.0.0:9092', advertised: 'other:9092'";

        assertThatThrownBy(() -> hostsServedBy(listener)).hasMessageContaining("clients reach this node as other");
    }

    /** Loads the certificates for a TLS listener with these settings, without binding its port. */
    private String hostsServedBy(String listener) throws Exception {
        X509Bundle certificate = new CertificateBuilder()
                .subject("CN=test")
                .setIsCertificateAuthority(true)
                .addSanDnsName("devices.example.org")
                .buildSelfSigned();
        Files.writeString(directory.resolve("tls.crt"), certificate.getCertificatePathPEM());
        Files.writeString(directory.resolve("tls.key"), certificate.getPrivateKeyPEM());
        NodeConfig config = TestNode.config(
                directory,
                "security: open",
                "tls.directory: " + directory,
                "listeners: [{name: public, bind: '127.0.0.1:0'}, {name: second, tls: on, " + listener + "}]");
        var step = new CertificateStep(config, new NodeHealth(), TaskWatch.NONE);
        try {
            step.start();
            return step.describe().getHosts();
        } finally {
            step.stop();
        }
    }
}
