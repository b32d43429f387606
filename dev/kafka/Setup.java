// SPDX-License-Identifier: Apache-2.0
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Prepares Kafka or Varve for the cases of dev/kafka-clients: {@code Setup SERVERS create TOPIC...}, {@code Setup SERVERS recreate
 * TOPIC...} or {@code Setup SERVERS user NAME PASSWORD}. {@code Setup SERVERS offsets GROUP} prints a group's committed offsets.
 */
public final class Setup {
    private static final int PARTITIONS = 4;

    public static void main(String[] args) throws Exception {
        List<String> rest = List.of(args).subList(2, args.length);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
            switch (args[1]) {
                case "create" -> create(admin, rest);
                case "recreate" -> {
                    admin.deleteTopics(rest).all().get();
                    create(admin, rest);
                }
                case "user" -> createUser(admin, rest.get(0), rest.get(1));
                case "offsets" -> admin.listConsumerGroupOffsets(rest.get(0))
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .forEach((partition, committed) -> System.out.println(committed.offset()));
                default -> throw new IllegalArgumentException(args[1] + " is none of create, recreate, user, offsets");
            }
        }
    }

    /** Returns when every partition has a leader that answers, because some clients do not retry by default. */
    private static void create(Admin admin, List<String> topics) throws Exception {
        admin.createTopics(topics.stream()
                        .map(topic -> new NewTopic(topic, Optional.of(PARTITIONS), Optional.empty()))
                        .toList())
                .all()
                .get();
        Map<TopicPartition, OffsetSpec> ends = topics.stream()
                .flatMap(topic -> IntStream.range(0, PARTITIONS).mapToObj(number -> new TopicPartition(topic, number)))
                .collect(Collectors.toMap(Function.identity(), partition -> OffsetSpec.latest()));
        while (true) {
            try {
                admin.listOffsets(ends).all().get();
                return;
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
                Thread.sleep(200);
            }
        }
    }

    /** Kafka accepts only one mechanism per user in a request. */
    private static void createUser(Admin admin, String name, String password) throws Exception {
        for (ScramMechanism mechanism : List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
            ScramCredentialInfo info = new ScramCredentialInfo(mechanism, 4096);
            admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(name, info, password)))
                    .all()
                    .get();
        }
    }
}
