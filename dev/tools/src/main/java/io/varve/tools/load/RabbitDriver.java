// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullUnmarked;

/**
 * RabbitMQ's client, on one quorum queue for each partition, with publisher confirms and manual acknowledgements. Node
 * {@code partition % 3} leads a queue, as it leads the partition in the other systems. A lost connection is replaced at
 * once, because the client's automatic recovery would add five seconds to a failover.
 */
@NullUnmarked
final class RabbitDriver implements QueueDriver {
    /** For each node. This is room for more than ten seconds of the paced rows. */
    private static final int MAX_UNCONFIRMED = 10_000;

    private static final long TIMEOUT_SECONDS = 120;

    private final Address[] nodes;
    private String name;

    private record Message(int partition, byte[] value) {}

    RabbitDriver(String servers) {
        nodes = Address.parseAddresses(servers);
    }

    @Override
    public void createQueue(String topic, boolean isOrdered) throws Exception {
        name = topic;
        Map<String, Object> arguments = Map.of(
                "x-queue-type", "quorum",
                "x-quorum-initial-group-size", nodes.length,
                "x-queue-leader-locator", "client-local");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            try (Connection connection = connect(partition)) {
                connection.createChannel().queueDeclare(queue(partition), true, false, false, arguments);
            }
        }
    }

    private String queue(int partition) {
        return name + "-" + partition;
    }

    /** Connects to node {@code preferred % 3}, or to the next one that answers. */
    private Connection connect(int preferred) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setAutomaticRecoveryEnabled(false);
        for (int i = 0; ; i++) {
            Address node = nodes[(preferred + i) % nodes.length];
            try {
                return factory.newConnection(List.of(node));
            } catch (IOException e) {
                if (i == nodes.length - 1) {
                    throw e;
                }
            }
        }
    }

    /** RabbitMQ's client does not batch, so the options do not apply, and its writer throws instead of calling back. */
    @Override
    public Writer writer(String topic, Options options, Outcome bulk) throws Exception {
        return new RabbitWriter();
    }

    @Override
    public Worker worker(String topic, int index, int workers, int maxRecords) throws Exception {
        return new RabbitWorker(index, workers, maxRecords);
    }

    @Override
    public void close() throws IOException, TimeoutException {
        try (Connection connection = connect(0)) {
            Channel channel = connection.createChannel();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                channel.queueDelete(queue(partition));
            }
        }
    }

    private final class RabbitWriter implements Writer {
        private final List<Publisher> publishers = new ArrayList<>();

        RabbitWriter() throws Exception {
            for (int node = 0; node < nodes.length; node++) {
                publishers.add(new Publisher(node));
            }
        }

        @Override
        public void send(Integer partition, byte[] key, byte[] value, long dueMillis) throws Exception {
            publishers.get(partition % nodes.length).send(new Message(partition, value));
        }

        @Override
        public void flush() throws Exception {
            for (Publisher publisher : publishers) {
                publisher.acquire(MAX_UNCONFIRMED);
                publisher.room.release(MAX_UNCONFIRMED);
            }
        }

        @Override
        public void close() {
            publishers.forEach(publisher -> publisher.channel.getConnection().abort());
        }
    }

    /** Publishes through one node. It repeats what is refused, and what is unconfirmed when the connection is lost. */
    private final class Publisher {
        private final int node;
        private final Semaphore room = new Semaphore(MAX_UNCONFIRMED);
        private final Queue<Message> unsent = new ConcurrentLinkedQueue<>();
        private NavigableMap<Long, Message> unconfirmed;
        private Channel channel;

        Publisher(int node) throws Exception {
            this.node = node;
            open();
        }

        private void open() throws Exception {
            NavigableMap<Long, Message> sent = new ConcurrentSkipListMap<>();
            unconfirmed = sent;
            channel = connect(node).createChannel();
            channel.confirmSelect();
            channel.addConfirmListener(
                    (tag, isMultiple) ->
                            room.release(remove(sent, isMultiple ? 0 : tag, tag).size()),
                    (tag, isMultiple) -> unsent.addAll(remove(sent, isMultiple ? 0 : tag, tag)));
        }

        private static List<Message> remove(NavigableMap<Long, Message> sent, long firstTag, long lastTag) {
            NavigableMap<Long, Message> range = sent.subMap(firstTag, true, lastTag, true);
            List<Message> removed = new ArrayList<>();
            for (var entry = range.pollFirstEntry(); entry != null; entry = range.pollFirstEntry()) {
                removed.add(entry.getValue());
            }
            return removed;
        }

        void send(Message message) throws Exception {
            acquire(1);
            unsent.add(message);
            publish();
        }

        void acquire(int permits) throws Exception {
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            while (!room.tryAcquire(permits, 10, TimeUnit.MILLISECONDS)) {
                if (System.nanoTime() > deadline) {
                    throw new TimeoutException(
                            unconfirmed.size() + " records are still unconfirmed after " + TIMEOUT_SECONDS + " s");
                }
                publish();
            }
        }

        private void publish() throws Exception {
            if (!channel.isOpen()) {
                channel.getConnection().abort(0);
                unsent.addAll(remove(unconfirmed, 0, Long.MAX_VALUE));
                open();
            }
            for (int left = unsent.size(); left > 0; left--) {
                Message message = unsent.remove();
                unconfirmed.put(channel.getNextPublishSeqNo(), message);
                try {
                    channel.basicPublish(
                            "",
                            queue(message.partition()),
                            MessageProperties.MINIMAL_PERSISTENT_BASIC,
                            message.value());
                } catch (IOException | ShutdownSignalException e) {
                    channel.getConnection().abort(0); // The next call reconnects.
                    return;
                }
            }
        }
    }

    private final class RabbitWorker implements Worker {
        private final int index;
        private final int maxRecords;
        /** Many workers take one queue each, on its leader. A few would cover the queues unevenly, so each takes all. */
        private final int queues;

        private final List<Delivery> received = new ArrayList<>();
        private BlockingQueue<Delivery> arrived;
        private Channel channel;

        RabbitWorker(int index, int workers, int maxRecords) throws Exception {
            this.index = index;
            this.maxRecords = maxRecords;
            this.queues = workers >= 2 * PARTITIONS ? 1 : PARTITIONS;
            open();
        }

        private void open() throws Exception {
            BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>(); // The prefetch count bounds it.
            arrived = deliveries;
            channel = connect(index).createChannel();
            // The count applies to each queue. Like a native worker, this one may hold a second set of records.
            channel.basicQos(maxRecords == 1 ? 1 : 2 * maxRecords / queues);
            for (int i = 0; i < queues; i++) {
                channel.basicConsume(
                        queue((index + i) % PARTITIONS), false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
            }
        }

        @Override
        public List<byte[]> receive() throws Exception {
            received.clear();
            if (!channel.isOpen()) {
                close();
                try {
                    open();
                } catch (IOException | ShutdownSignalException e) {
                    return List.of(); // A queue without a leader may refuse a consumer. The next call tries again.
                }
            }
            Delivery first = arrived.poll(WAIT.toMillis(), TimeUnit.MILLISECONDS);
            if (first != null) {
                received.add(first);
                arrived.drainTo(received, maxRecords - 1);
            }
            return received.stream().map(Delivery::getBody).toList();
        }

        @Override
        public void accept() {
            try {
                channel.basicAck(received.get(received.size() - 1).getEnvelope().getDeliveryTag(), true);
            } catch (IOException | ShutdownSignalException e) {
                close(); // RabbitMQ delivers the records again.
            }
        }

        /**
         * AMQP 0-9-1 does not confirm acknowledgements. With a prefetch count of 1 the worker waits just as long, because
         * the queue delivers the next record only after it has committed the acknowledgement.
         */
        @Override
        public void acceptAndConfirm(IntConsumer confirmed) {
            accept();
        }

        @Override
        public void close() {
            channel.getConnection().abort(1000);
        }
    }
}
