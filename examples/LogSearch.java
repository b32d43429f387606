// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Log aggregation: the lines of log files on many machines are sent to one topic, where they can be searched.
 *
 * <pre>
 * examples/run LogSearch                 ships two sample files and searches for "error"
 * examples/run LogSearch tail FILE...    ships the files' lines and follows the files until Ctrl-C
 * examples/run LogSearch find TEXT       prints the lines of the last hour that contain TEXT
 * </pre>
 */
public class LogSearch {
    static final String TOPIC = "example-logs";
    static final int PIECE_BYTES = 256 * 1024;

    public static void main(String[] args) throws Exception {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Producer<String, byte[]> producer =
                        client.producer(Serde.string(), Serde.bytes()).build()) {
            // If the topic exists, createTopics reports that in its result and does not throw.
            client.admin()
                    .createTopics(List.of(NewTopic.of(TOPIC, 3).config("retention.ms", 86_400_000)))
                    .join();
            List<TopicPartition> partitions = producer.partitionsFor(TOPIC).stream()
                    .map(one -> TopicPartition.of(TOPIC, one.partition()))
                    .toList();
            if (args.length == 0) {
                Instant began = Instant.now();
                Path directory = Files.createTempDirectory("logs");
                ship(producer, Files.writeString(directory.resolve("web.log"), "GET / 200\nGET /cart: Error 500\n"), 0);
                ship(producer, Files.writeString(directory.resolve("db.log"), "checkpoint\nERROR deadlock\n"), 0);
                find(client, partitions, "error", began);
            } else if (args.length > 1 && args[0].equals("tail")) {
                long[] shipped = new long[args.length];
                while (true) {
                    for (int i = 1; i < args.length; i++) {
                        shipped[i] = ship(producer, Path.of(args[i]), shipped[i]);
                    }
                    Thread.sleep(200);
                }
            } else if (args.length == 2 && args[0].equals("find")) {
                find(
                        client,
                        partitions,
                        args[1].toLowerCase(Locale.ROOT),
                        Instant.now().minus(Duration.ofHours(1)));
            } else {
                System.err.println("usage: examples/run LogSearch [tail FILE... | find TEXT]");
                System.exit(2);
            }
        } catch (IOException e) {
            System.err.println("cannot read " + e.getMessage());
            System.exit(1);
        }
    }

    /**
     * Sends the complete lines from a file position onwards, and returns the next position. The file name is the key,
     * so the lines of a file keep their order.
     */
    static long ship(Producer<String, byte[]> producer, Path file, long position) throws IOException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            long from = in.length() < position ? 0 : position; // a file that shrank was rotated
            byte[] piece = new byte[PIECE_BYTES];
            in.seek(from);
            int length = in.read(piece);
            if (from == 0 && length > 1 && (piece[0] & piece[1] & 0xfe) == 0xfe) {
                throw new IOException(file + ": it is UTF-16; convert it with iconv");
            }
            List<ProducerRecord<String, byte[]>> lines = new ArrayList<>();
            int start = 0;
            for (int end = 1; end <= length; end++) {
                if (piece[end - 1] == '\n' || end - start == PIECE_BYTES) {
                    lines.add(ProducerRecord.of(
                            TOPIC, file.getFileName().toString(), Arrays.copyOfRange(piece, start, end)));
                    start = end;
                }
            }
            producer.sendAll(lines).forEach(CompletableFuture::join);
            return from + start;
        }
    }

    /** Searches the records from a timestamp to the current end of the topic. This needs no consumer group. */
    static void find(VarveClient client, List<TopicPartition> partitions, String text, Instant since) {
        try (Consumer<String, byte[]> consumer = client.consumer(Serde.string(), Serde.bytes())
                .startFrom(Start.at(since))
                .build()) {
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
                for (ConsumerRecord<String, byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                    String line = new String(record.value(), UTF_8).stripTrailing();
                    if (line.toLowerCase(Locale.ROOT).contains(text)) {
                        System.out.println(record.key() + ": " + line);
                    }
                }
            }
        }
    }
}
