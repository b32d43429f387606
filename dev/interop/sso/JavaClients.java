// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Credentials;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.client.Secret;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java clients in dev/interop/sso-run. Arguments: the gRPC and Kafka addresses, and the token URL. It prints a line for each record. */
final class JavaClients {
    public static void main(String[] args) {
        VarveClient client = VarveClient.builder()
                .bootstrap(args[0])
                .requestTimeout(Duration.ofSeconds(60))
                .credentials(Credentials.clientCredentials(URI.create(args[2]), "app", Secret.of("secret")))
                .build();
        client.admin().createTopic(NewTopic.of("sso", 1, 1)).join();
        var producer = client.producer(Serde.string(), Serde.string()).build();
        repeat("native", () -> producer.sendSync(ProducerRecord.of("sso", "k", "v")));
        var consumer = client.consumer(Serde.string(), Serde.string()).group("sso").startFrom(Start.EARLIEST).build();
        consumer.subscribe(List.of("sso"));
        long[] reconnects = {0};
        repeat("native-consumer", () -> {
            while (consumer.poll(Duration.ofSeconds(1)).isEmpty()) {}
            long before = reconnects[0];
            reconnects[0] = consumer.metrics().reconnects();
            if (reconnects[0] > before) {
                throw new IllegalStateException("the stream was not extended with the next token");
            }
            return null;
        });

        System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", args[2]);
        String oauth = "org.apache.kafka.common.security.oauthbearer.";
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", args[1],
                "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", "OAUTHBEARER",
                "sasl.login.callback.handler.class", oauth + "OAuthBearerLoginCallbackHandler",
                "sasl.oauthbearer.token.endpoint.url", args[2],
                "sasl.jaas.config", oauth + "OAuthBearerLoginModule required clientId=\"app\" clientSecret=\"secret\" scope=\"varve\";");
        var kafka = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        repeat("kafka-clients", () -> kafka.send(new org.apache.kafka.clients.producer.ProducerRecord<>("sso", "v")).get());
    }

    private static void repeat(String name, Callable<?> send) {
        new Thread(() -> {
            while (true) {
                try {
                    Thread.sleep(500);
                    send.call();
                    System.out.println(name + " ok");
                } catch (Exception e) {
                    System.out.println(name + " failed " + e);
                }
            }
        }).start();
    }
}
