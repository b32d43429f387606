// SPDX-License-Identifier: Apache-2.0
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Publish-subscribe: billing and shipping are separate consumer groups, so each receives every sale. Each group has its
 * own committed offsets. A group that restarts resumes from them, and a new group starts at the oldest sale.
 */
public class PublishSubscribe {
    static final String TOPIC = "example-sales";
    static final List<String> SALES = List.of("honey", "tea", "bread", "apples", "cheese");

    public static void main(String[] args) throws InterruptedException {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Producer<String, String> producer =
                        client.producer(Serde.string(), Serde.string()).build()) {
            if (client.admin().listTopics().join().stream()
                    .noneMatch(topic -> topic.name().equals(TOPIC))) {
                client.admin().createTopic(NewTopic.of(TOPIC, 3)).join();
            }
            CountDownLatch billed = new CountDownLatch(SALES.size());
            CountDownLatch shipped = new CountDownLatch(SALES.size());
            try (Subscription billing = listen(client, "billing", "writes an invoice for", billed);
                    Subscription shipping = listen(client, "shipping", "sends off", shipped)) {
                for (String sale : SALES) {
                    producer.sendSync(ProducerRecord.of(TOPIC, sale));
                }
                // A service would wait with billing.await(), as Service.java does.
                billed.await();
                shipped.await();
            }
        }
    }

    /** Starts a subscription, which polls, calls the listener for each record and commits the processed records. */
    static Subscription listen(VarveClient client, String group, String does, CountDownLatch done) {
        return client.consumer(Serde.string(), Serde.string())
                .group(group)
                .startFrom(Start.EARLIEST)
                .listen(TOPIC, sale -> {
                    System.out.println(group + " " + does + " " + sale.value());
                    done.countDown();
                });
    }
}
