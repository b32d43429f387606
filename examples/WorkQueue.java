// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.ConsumerRecord;
import io.varve.client.Listen;
import io.varve.client.NewTopic;
import io.varve.client.Order;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Retry;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/**
 * A work queue: four threads send emails. A failed job is retried with exponential backoff, and a job that keeps
 * failing is written to a dead-letter topic together with the error. More processes in the same consumer group would
 * share the jobs.
 */
public class WorkQueue {
    static final String JOBS = "example-mails";
    static final String DEAD = "example-mails.dead";
    static final List<String> ADDRESSES = List.of("ann@example.org", "busy@example.org", "nobody", "eve@example.org");
    static final Map<String, Integer> ATTEMPTS = new ConcurrentHashMap<>();
    static final CountDownLatch SETTLED = new CountDownLatch(ADDRESSES.size());

    public static void main(String[] args) throws InterruptedException {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Producer<String, String> producer =
                        client.producer(Serde.string(), Serde.string()).build()) {
            // If a topic exists, createTopics reports that in its result and does not throw.
            client.admin()
                    .createTopics(List.of(NewTopic.of(JOBS, 3), NewTopic.of(DEAD, 1)))
                    .join();
            ADDRESSES.forEach(address -> producer.sendSync(ProducerRecord.of(JOBS, address, "Welcome!")));

            Retry retry = Retry.exponential(2, Duration.ofMillis(100)).thenDeadLetter(DEAD);
            try (Subscription mailers = client.consumer(Serde.string(), Serde.string())
                            .group("mailers")
                            .startFrom(Start.EARLIEST)
                            .listen(
                                    JOBS,
                                    WorkQueue::mail,
                                    Listen.concurrency(4).orderedBy(Order.KEY).onError(retry));
                    Subscription postmaster = client.consumer(Serde.string(), Serde.string())
                            .group("postmaster")
                            .startFrom(Start.EARLIEST)
                            .listen(DEAD, WorkQueue::report)) {
                SETTLED.await();
                // Finish the jobs in flight and commit, so that the next run does not repeat them.
                mailers.drain(Duration.ofSeconds(30));
                postmaster.drain(Duration.ofSeconds(30));
            }
        }
    }

    /** Processes a job. Delivery is at least once, so a job may be repeated after a crash. */
    static void mail(ConsumerRecord<String, String> job) {
        int attempt = ATTEMPTS.merge(job.key(), 1, Integer::sum);
        if (!job.key().contains("@")) {
            throw new IllegalArgumentException("invalid email address");
        }
        if (job.key().startsWith("busy") && attempt < 3) {
            throw new IllegalStateException("the mailbox is busy");
        }
        System.out.println("sent to " + job.key() + " at attempt " + attempt);
        SETTLED.countDown();
    }

    static void report(ConsumerRecord<String, String> letter) {
        Map<String, String> about = new HashMap<>();
        letter.headers().forEach(header -> about.put(header.key(), new String(header.value(), UTF_8)));
        System.out.printf(
                "dead letter to %s after %s attempts: %s%n",
                letter.key(), about.get("varve.dlq.attempts"), about.get("varve.dlq.message"));
        SETTLED.countDown();
    }
}
