// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.transport.IpNetwork;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.jspecify.annotations.Nullable;

/** How to reach a source and authenticate to it (X2). <i>Immutable.</i> */
record SourceConfig(
        List<Endpoint> bootstrap,
        String clientId,
        @Nullable SourceTls tls,
        @Nullable Login login,
        List<IpNetwork> allowedNetworks) {
    static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
    static final String PLAIN = "PLAIN";

    private static final String CLIENT_ID = "client.id";
    private static final String PROTOCOL = "security.protocol";
    private static final String MECHANISM = "sasl.mechanism";
    private static final String USERNAME = "sasl.username";
    private static final String PASSWORD = "sasl.password";
    private static final String NETWORKS = "allowed.networks";
    private static final Set<String> KEYS =
            Set.of(BOOTSTRAP_SERVERS, CLIENT_ID, PROTOCOL, MECHANISM, USERNAME, PASSWORD, NETWORKS);
    private static final List<String> PROTOCOLS = List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");
    private static final List<String> MECHANISMS = List.of(PLAIN, "SCRAM-SHA-256", "SCRAM-SHA-512");

    /** A stray line can be part of a secret, so a message quotes only a key that looks like one of Kafka's. */
    private static final Pattern QUOTABLE_KEY = Pattern.compile("[a-z]{1,20}(\\.[a-z]{1,20}){1,8}");

    private static final Pattern SECURITY_KEY = Pattern.compile("(ssl|sasl|security|config)\\..*");

    /** The credentials for SASL. */
    record Login(String mechanism, String user, String password) {
        @Override
        public String toString() {
            return mechanism + " as " + user;
        }
    }

    /**
     * @param settings with values that are stripped of white space
     * @param directory against which relative paths are resolved
     * @throws SourceException with a sentence that does not name the file yet
     */
    static SourceConfig parse(String link, Map<String, String> settings, Path directory) {
        settings.keySet().stream().sorted().forEach(SourceConfig::checkKey);
        String protocol = oneOf(PROTOCOL, settings.getOrDefault(PROTOCOL, "PLAINTEXT"), PROTOCOLS);
        boolean usesSasl = protocol.startsWith("SASL");
        boolean usesTls = protocol.endsWith("SSL");
        if (!usesSasl && (settings.containsKey(USERNAME) || settings.containsKey(PASSWORD))) {
            throw invalid("it has SASL credentials, but security.protocol is " + protocol
                    + ": set it to SASL_SSL or SASL_PLAINTEXT");
        }
        if (!usesTls && SourceTls.namesCertificates(settings)) {
            throw invalid(
                    "it has TLS certificates, but security.protocol is " + protocol + ": set it to SSL or SASL_SSL");
        }
        List<Endpoint> bootstrap = bootstrap(required(settings, BOOTSTRAP_SERVERS));
        List<IpNetwork> networks = networks(settings.getOrDefault(NETWORKS, ""));
        Login login = usesSasl
                ? new Login(
                        oneOf(MECHANISM, required(settings, MECHANISM), MECHANISMS),
                        required(settings, USERNAME),
                        required(settings, PASSWORD))
                : null;
        SourceTls tls = usesTls ? SourceTls.load(settings, directory) : null;
        // X3: PLAIN sends the password before the cluster id is known.
        if (login != null
                && login.mechanism().equals(PLAIN)
                && networks.isEmpty()
                && (tls == null || !tls.verifiesHost())) {
            throw invalid(
                    "PLAIN would send the password to any address that the source advertises: use SASL_SSL with host name"
                            + " verification, use SCRAM, or list the brokers' networks in allowed.networks");
        }
        return new SourceConfig(
                bootstrap, settings.getOrDefault(CLIENT_ID, "varve-mirror-" + link), tls, login, networks);
    }

    static SourceException invalid(String sentence) {
        return new SourceException(Reason.INVALID_SOURCE_FILE, sentence);
    }

    /** The tuning settings of a copied client file are ignored. A misspelled or unsupported security setting must not be. */
    private static void checkKey(String key) {
        if (KEYS.contains(key) || SourceTls.KEYS.contains(key)) {
            return;
        }
        if (key.equals("sasl.jaas.config")) {
            throw invalid("sasl.jaas.config is not supported: set sasl.username and sasl.password instead");
        }
        if (SECURITY_KEY.matcher(key).matches()
                || !(ConsumerConfig.configNames().contains(key)
                        || ProducerConfig.configNames().contains(key))) {
            throw invalid(
                    QUOTABLE_KEY.matcher(key).matches()
                            ? key + " is not a setting of a source file: correct or remove it"
                            : "a line is not a known setting: write KEY=VALUE, and end each line of a longer value with a backslash");
        }
    }

    private static String required(Map<String, String> settings, String key) {
        String value = settings.getOrDefault(key, "");
        if (value.isEmpty()) {
            throw invalid(key + " is missing");
        }
        return value;
    }

    private static String oneOf(String key, String value, List<String> allowed) {
        String upper = value.toUpperCase(Locale.ROOT);
        if (!allowed.contains(upper)) {
            throw invalid(
                    key + " is \"" + Failures.quote(value) + "\", but must be one of " + String.join(", ", allowed));
        }
        return upper;
    }

    private static List<Endpoint> bootstrap(String list) {
        var endpoints = new ArrayList<Endpoint>();
        for (String item : items(list)) {
            // An address with user information is not quoted, because it may hold a password.
            String shown = item.contains("@") ? "with an @" : "\"" + Failures.quote(item) + "\"";
            endpoints.add(Endpoint.parseBootstrap(item)
                    .orElseThrow(() -> invalid(
                            "the bootstrap address " + shown + " is not HOST:PORT with a port from 1 to 65535")));
        }
        if (endpoints.isEmpty()) {
            throw invalid(BOOTSTRAP_SERVERS + " is missing");
        }
        return List.copyOf(endpoints);
    }

    private static List<IpNetwork> networks(String list) {
        var networks = new ArrayList<IpNetwork>();
        for (String item : items(list)) {
            try {
                networks.add(IpNetwork.parse(item));
            } catch (IllegalArgumentException e) {
                throw invalid(NETWORKS + " has \"" + Failures.quote(item)
                        + "\", but takes only addresses and networks such as 10.0.0.0/8");
            }
        }
        return List.copyOf(networks);
    }

    private static List<String> items(String list) {
        return Stream.of(list.split("[,\\s]+"))
                .filter(item -> !item.isEmpty())
                .distinct()
                .toList();
    }
}
