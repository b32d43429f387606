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
 * A work queue: mails are sent four at a time, one that fails is tried again after growing pauses, and one that never
 * succeeds goes to a topic of dead letters, with the reason. More processes of the same group would share the work.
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
            // That they are there already is in the result, and no exception.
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
                // Finishes what is under way, and commits: the next run does not send these again.
                mailers.drain(Duration.ofSeconds(30));
                postmaster.drain(Duration.ofSeconds(30));
            }
        }
    }

    /** A job is done when this returns. It may come again after a crash: at least once. */
    static void mail(ConsumerRecord<String, String> job) {
        int attempt = ATTEMPTS.merge(job.key(), 1, Integer::sum);
        if (!job.key().contains("@")) {
            throw new IllegalArgumentException("that is no address");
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
