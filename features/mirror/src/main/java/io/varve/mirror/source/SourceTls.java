// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/** The TLS settings of a source file, which are those of Kafka's clients that name no class or provider (X2). <i>Immutable.</i> */
record SourceTls(DefaultSslEngineFactory engines, boolean verifiesHost) {
    private static final String IDENTIFICATION = "ssl.endpoint.identification.algorithm";
    private static final String TRUSTSTORE = "ssl.truststore";
    private static final String KEYSTORE = "ssl.keystore";
    private static final List<String> CERTIFICATE_KEYS = List.of(
            "ssl.truststore.location", "ssl.truststore.certificates", "ssl.keystore.location", "ssl.keystore.key");

    static final Set<String> KEYS = Set.of(
            "ssl.truststore.type",
            "ssl.truststore.location",
            "ssl.truststore.password",
            "ssl.truststore.certificates",
            "ssl.keystore.type",
            "ssl.keystore.location",
            "ssl.keystore.password",
            "ssl.keystore.key",
            "ssl.keystore.certificate.chain",
            "ssl.key.password",
            "ssl.protocol",
            "ssl.enabled.protocols",
            "ssl.cipher.suites",
            IDENTIFICATION);

    static boolean namesCertificates(Map<String, String> settings) {
        return CERTIFICATE_KEYS.stream().anyMatch(settings::containsKey);
    }

    /** Returns the key store and trust store files that the settings name. */
    static List<Path> files(Map<String, String> settings, Path directory) {
        var files = new ArrayList<Path>();
        for (String store : List.of(TRUSTSTORE, KEYSTORE)) {
            String location = settings.get(store + ".location");
            if (location != null) {
                files.add(resolve(directory, store, location));
            }
        }
        return files;
    }

    /** @throws SourceException if a setting or a store is unusable */
    static SourceTls load(Map<String, String> settings, Path directory) {
        String identification = settings.getOrDefault(IDENTIFICATION, "https");
        if (!identification.isEmpty() && !identification.equalsIgnoreCase("https")) {
            throw SourceConfig.invalid(IDENTIFICATION + " must be https, or empty to skip host name verification");
        }
        Map<String, String> own = new HashMap<>(settings);
        own.keySet().retainAll(KEYS);
        locate(own, TRUSTSTORE, "ssl.truststore.certificates", directory);
        locate(own, KEYSTORE, "ssl.keystore.key", directory);
        try {
            var engines = new DefaultSslEngineFactory();
            engines.configure(new ConfigDef().withClientSslSupport().parse(own));
            var tls = new SourceTls(engines, !identification.isEmpty());
            var unused = tls.engine(
                    new Endpoint(Endpoint.BOOTSTRAP, "source", 1)); // This rejects unknown protocols and ciphers.
            return tls;
        } catch (KafkaException | IllegalArgumentException e) {
            throw SourceConfig.invalid("its TLS settings cannot be loaded (" + Failures.cause(e)
                    + "): check the stores' types and passwords");
        }
    }

    /** Resolves a store's path, and recognizes PEM if the type is not given. Kafka's default type reads both JKS and PKCS12. */
    private static void locate(Map<String, String> settings, String store, String inlineKey, Path directory) {
        String location = settings.get(store + ".location");
        if (location != null) {
            Path file = resolve(directory, store, location);
            if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                throw SourceConfig.invalid(
                        store + ".location is " + file + ", which is not a file that the node can read");
            }
            settings.put(store + ".location", file.toString());
        }
        boolean isPem = settings.containsKey(inlineKey) || (location != null && location.matches("(?i).*\\.(pem|crt)"));
        settings.put(
                store + ".type",
                settings.getOrDefault(store + ".type", isPem ? "PEM" : "JKS").toUpperCase(Locale.ROOT));
    }

    private static Path resolve(Path directory, String store, String location) {
        try {
            return directory.resolve(location);
        } catch (InvalidPathException e) {
            throw SourceConfig.invalid(store + ".location is not a path");
        }
    }

    SSLEngine engine(Endpoint endpoint) {
        return engines.createClientSslEngine(endpoint.host(), endpoint.port(), verifiesHost ? "https" : "");
    }
}
