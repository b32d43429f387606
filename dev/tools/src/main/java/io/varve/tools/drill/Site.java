// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.drill;

import io.varve.client.Credentials;
import io.varve.client.Secret;
import io.varve.client.Tls;
import io.varve.client.VarveClient;
import io.varve.tools.Program;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Map;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/** A cluster with TLS, as its applications see it. Each user's password is its name followed by "-password". */
record Site(String grpc, String kafka, String mqtt, Path ca) {
    VarveClient logIn(String user) {
        VarveClient client = VarveClient.builder()
                .bootstrap(grpc)
                .tls(Tls.trust(ca))
                .credentials(Credentials.scram(user, Secret.of(user + "-password")))
                .build();
        client.admin().listTopics().join();
        return client;
    }

    Map<String, String> kafkaSettings(String user) {
        String login =
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%<s-password\";";
        return Map.of(
                "bootstrap.servers", kafka,
                "isolation.level", "read_committed",
                "security.protocol", "SASL_SSL",
                "sasl.mechanism", "SCRAM-SHA-512",
                "sasl.jaas.config", login.formatted(user),
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", ca.toString());
    }

    /** Connects a device with a persistent session, and fails unless the cluster has that session exactly if it should. */
    MqttClient device(String id, boolean hasSession, Consumer<String> receiver) throws Exception {
        MqttClient client = new MqttClient("ssl://" + mqtt, id, new MemoryPersistence());
        client.setCallback(new MqttCallback() {
            @Override
            public void messageArrived(String topic, MqttMessage message) {
                receiver.accept(new String(message.getPayload(), StandardCharsets.UTF_8));
            }

            @Override
            public void connectionLost(Throwable cause) {
                Program.fail(cause);
            }

            @Override
            public void deliveryComplete(IMqttDeliveryToken token) {}
        });
        MqttConnectOptions options = new MqttConnectOptions();
        options.setCleanSession(false);
        options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
        options.setUserName("device");
        options.setPassword("device-password".toCharArray());
        options.setSocketFactory(tls().getSocketFactory());
        if (connect(client, options) != hasSession) {
            throw new IllegalStateException(
                    "the device " + id + (hasSession ? " has lost its session" : " has a session already"));
        }
        return client;
    }

    /** The first device of a cluster is refused while the topics for MQTT are being created. */
    private static boolean connect(MqttClient client, MqttConnectOptions options) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                return client.connectWithResult(options).getSessionPresent();
            } catch (MqttException refusal) {
                if (refusal.getReasonCode() != MqttException.REASON_CODE_BROKER_UNAVAILABLE || attempt == 30) {
                    throw refusal;
                }
                Thread.sleep(1000);
            }
        }
    }

    private SSLContext tls() throws Exception {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(ca)) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
        managers.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, managers.getTrustManagers(), null);
        return context;
    }
}
