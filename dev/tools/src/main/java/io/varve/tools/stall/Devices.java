// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/** MQTT devices that stay with one node. They have persistent sessions, and publish to each other at QoS 2 over TLS. */
final class Devices implements Workloads.Sender, MqttCallback {
    private static final int COUNT = 4;
    private static final int QOS = 2;
    private static final long START_MILLIS = 60_000;

    private final Timeline timeline;
    private final List<MqttAsyncClient> clients = new ArrayList<>();

    Devices(Timeline timeline) {
        this.timeline = timeline;
    }

    /** Connects the devices that are still missing, and returns whether all have subscribed. */
    boolean connect(String address, Path ca) throws IOException, GeneralSecurityException {
        var options = new MqttConnectOptions();
        options.setSocketFactory(trusting(ca).getSocketFactory());
        options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
        options.setCleanSession(false);
        options.setMaxInflight(64);
        options.setAutomaticReconnect(true);
        options.setMaxReconnectDelay(2_000);
        try {
            while (clients.size() < COUNT) {
                String name = name(clients.size());
                var client = new MqttAsyncClient("ssl://" + address, name, new MemoryPersistence());
                client.setCallback(this);
                client.connect(options).waitForCompletion(START_MILLIS);
                client.subscribe(name, QOS).waitForCompletion(START_MILLIS);
                clients.add(client);
            }
        } catch (MqttException e) {
            connectionLost(e);
        }
        return clients.size() == COUNT;
    }

    private static SSLContext trusting(Path ca) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream pem = Files.newInputStream(ca)) {
            var certificate = CertificateFactory.getInstance("X.509").generateCertificate(pem);
            store.setCertificateEntry("ca", certificate);
        }
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    /** Returns a device's client id, which is also the topic name to which it subscribes. */
    private String name(int device) {
        return timeline.name + "-" + device % COUNT;
    }

    @Override
    public void send(int number) throws MqttException {
        byte[] payload = Workloads.value(timeline, number).getBytes(StandardCharsets.UTF_8);
        clients.get(number % COUNT).publish(name(number + 1), payload, QOS, false, number, null);
    }

    @Override
    public void deliveryComplete(IMqttDeliveryToken token) {
        if (token.getUserContext() instanceof Integer number) {
            timeline.completed(number, token.getException());
        }
    }

    @Override
    public void messageArrived(String topic, MqttMessage message) {
        int number = Workloads.number(new String(message.getPayload(), StandardCharsets.UTF_8));
        timeline.completed(number, null); // A message that has reached a subscriber must be in the log.
        timeline.delivered(number);
    }

    @Override
    public void connectionLost(Throwable cause) {
        System.err.println(LocalTime.now() + " a device of " + timeline.name + " is disconnected: " + cause);
    }
}
