// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;

/**
 * Exactly-once processing: a shop writes orders in transactions, and a billing service turns each committed order into
 * one invoice, although its first instance fails after it has written one.
 */
public class ExactlyOnce {
    static final String ORDERS = "example-paid-orders";
    static final TopicPartition INVOICES = TopicPartition.of("example-invoices", 0);

    public static void main(String[] args) {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Consumer<String, String> customer =
                        client.consumer(Serde.string(), Serde.string()).build()) {
            // If a topic exists, createTopics reports that in its result and does not throw.
            client.admin()
                    .createTopics(List.of(NewTopic.of(ORDERS, 1), NewTopic.of(INVOICES.topic(), 1)))
                    .join();
            customer.assign(List.of(INVOICES));
            customer.seek(INVOICES, customer.endOffsets(List.of(INVOICES)).get(INVOICES)); // skip earlier runs
            placeOrders(client);

            try {
                startBilling(client, "tea").await();
            } catch (IllegalStateException failure) {
                System.out.println("billing failed: " + failure.getMessage());
            }

            try (Subscription restarted = startBilling(client, "nothing")) {
                for (int received = 0; received < 3 && !restarted.ended().isDone(); ) {
                    for (ConsumerRecord<String, String> invoice : customer.poll(Duration.ofSeconds(1))) {
                        System.out.println("received: " + invoice.value());
                        received++;
                    }
                }
            }
        }
    }

    static void placeOrders(VarveClient client) {
        try (Producer<String, String> shop = client.producer(Serde.string(), Serde.string())
                .transactionalId("example-shop")
                .build()) {
            try (Transaction<String, String> cancelled = shop.begin()) {
                cancelled.send(ProducerRecord.of(ORDERS, "caviar")).join();
                cancelled.abort();
                System.out.println("aborted: caviar");
            }
            try (Transaction<String, String> paid = shop.begin()) {
                List.of("honey", "tea", "bread").forEach(item -> paid.send(ProducerRecord.of(ORDERS, item)));
                paid.commit();
                System.out.println("committed: honey, tea, bread");
            }
        }
    }

    /** Starts an instance that fails at the given order, after it has sent the invoice. */
    static Subscription startBilling(VarveClient client, String failAt) {
        return client.consumer(Serde.string(), Serde.string())
                .group("example-invoicing")
                .startFrom(Start.EARLIEST)
                .transform(ORDERS, client.producer(Serde.string(), Serde.string()), (order, out) -> {
                    out.send(ProducerRecord.of(INVOICES.topic(), "invoice for " + order.value()));
                    if (order.value().equals(failAt)) {
                        throw new IllegalStateException("a simulated crash after the invoice for " + failAt);
                    }
                });
    }
}
