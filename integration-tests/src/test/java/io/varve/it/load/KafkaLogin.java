// SPDX-License-Identifier: Apache-2.0
package io.varve.it.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Settings of Kafka's clients for a listener with TLS. Stateless. */
public final class KafkaLogin {

    private KafkaLogin() {}

    public static Map<String, Object> scram(String servers, Path ca, String user, String password) {
        return with(
                servers,
                ca,
                Map.of(
                        "security.protocol",
                        "SASL_SSL",
                        "sasl.mechanism",
                        "SCRAM-SHA-512",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
                                .formatted(user, password)));
    }

    public static Map<String, Object> certificate(String servers, Path ca, Path certificate, Path key)
            throws IOException {
        return with(
                servers,
                ca,
                Map.of(
                        "security.protocol",
                        "SSL",
                        "ssl.keystore.type",
                        "PEM",
                        "ssl.keystore.key",
                        Files.readString(key),
                        "ssl.keystore.certificate.chain",
                        Files.readString(certificate)));
    }

    private static Map<String, Object> with(String servers, Path ca, Map<String, Object> login) {
        Map<String, Object> all = new HashMap<>(login);
        all.putAll(Map.of(
                "bootstrap.servers", servers, "ssl.truststore.type", "PEM", "ssl.truststore.location", ca.toString()));
        return all;
    }
}
