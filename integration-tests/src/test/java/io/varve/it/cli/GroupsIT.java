// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import io.varve.client.errors.InvalidRegularExpressionException;
import io.varve.client.errors.UnknownMemberIdException;
import io.varve.client.errors.UnreleasedInstanceIdException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Groups of consumers from the command line, and beside members of a Java program. */
@Tag("release")
class GroupsIT {
    @RegisterExtension
    static final LocalCluster CLUSTER = new LocalCluster();

    private static final Duration POLL = Duration.ofSeconds(20);

    private final Varve varve = CLUSTER.varve();
    private final Varve inProcess = varve.inProcess();
    private VarveClient client;

    @BeforeEach
    void connect() {
        client = VarveClient.builder().bootstrap(CLUSTER.bootstrap()).build();
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @Test
    void shouldGoOnWhereTheGroupWasAndMoveItWhenTold() throws IOException {
        inProcess.ok("topic", "create", "orders", "-p", "2");
        inProcess.ok("produce", "orders", "-p", "0", "a");
        inProcess.ok("produce", "orders", "-p", "1", "b");

        assertThat(varve.text("consume", "orders", "-g", "billing").lines()).containsExactlyInAnyOrder("a", "b");
        inProcess.ok("produce", "orders", "-p", "1", "c");
        assertThat(varve.text("group", "lag", "billing")).contains("TOTAL LAG 1");
        assertThat(varve.text("consume", "orders", "-g", "billing").lines()).containsExactly("c");
        assertThat(varve.text("consume", "orders", "-g", "shipping", "-n", "3").lines())
                .as("another group sees everything")
                .hasSize(3);

        assertThat(varve.text("group", "reset-offsets", "billing", "-t", "orders:1", "--to", "-1"))
                .as("only shown")
                .contains("WOULD BE");
        Path file = Files.writeString(
                CLUSTER.directory().resolve("positions.csv"),
                "\ufefftopic;partition;offset\r\norders;1;1\r\n",
                StandardCharsets.UTF_16LE);
        varve.ok("group", "reset-offsets", "billing", "--to", "file:" + file, "--encoding", "UTF-16", "--execute");
        assertThat(varve.text("consume", "orders", "-g", "billing").lines()).containsExactly("c");

        String hint =
                varve.run("group", "reset-offsets", "new", "--to", "end").err().strip();
        varve.ok((hint.substring(hint.indexOf("group reset-offsets")).replace("TOPIC", "orders") + " --execute")
                .split(" ", -1));
        assertThat(varve.text("group", "lag", "new")).contains("orders", "TOTAL LAG 0");

        varve.ok("group", "delete", "billing", "-y");
        assertThat(varve.text("group", "list")).contains("shipping").doesNotContain("billing");
    }

    @Test
    void shouldContinueFromTheEndThatTheGroupFirstFound() throws IOException {
        inProcess.ok("topic", "create", "quiet", "-p", "2");
        inProcess.ok("produce", "quiet", "-p", "1", "before");
        String[] consume = {"consume", "quiet", "-g", "late", "--from", "end"};
        assertThat(varve.text(consume)).isEmpty();

        inProcess.ok("topic", "alter", "quiet", "--partitions", "3", "-y");
        for (String partition : List.of("0", "1", "2")) {
            inProcess.ok("produce", "quiet", "-p", partition, "in " + partition);
        }

        assertThat(varve.text(consume).lines()).containsExactlyInAnyOrder("in 0", "in 1", "in 2");
    }

    @Test
    void shouldNameWhatIsWrongInOneSentence() throws IOException {
        inProcess.ok("topic", "create", "jobs", "-p", "1");
        inProcess.ok("produce", "jobs", "x");
        MistakesIT.expect(varve.run("group", "lag", "nobody"), 3, "GROUP_ID_NOT_FOUND", "nobody");
        MistakesIT.expect(varve.run("consume", "jobs", "-g", ""), 2, "INVALID_GROUP_ID", "empty");

        try (Consumer<byte[], byte[]> member = consumer("pod-1");
                Consumer<byte[], byte[]> twin = consumer("pod-1");
                Consumer<byte[], byte[]> pattern = consumer("pod-2")) {
            member.subscribe(List.of("jobs"));
            List<ConsumerRecord<byte[], byte[]>> read = new ArrayList<>();
            member.poll(POLL).forEach(read::add);
            assertThat(read).hasSize(1);

            MistakesIT.expect(
                    varve.run("group", "reset-offsets", "workers", "--to", "beginning", "-t", "jobs", "--execute"),
                    4,
                    "NON_EMPTY_GROUP",
                    "workers",
                    "1 member");
            twin.subscribe(List.of("jobs"));
            assertThatThrownBy(() -> twin.poll(POLL))
                    .isInstanceOf(UnreleasedInstanceIdException.class)
                    .hasMessageContaining("instance id");
            pattern.subscribe(Pattern.compile("jobs(?!-old)"));
            assertThatThrownBy(() -> pattern.poll(POLL))
                    .isInstanceOf(InvalidRegularExpressionException.class)
                    .hasMessageContaining("(?!");

            varve.ok("group", "remove-member", "workers", "pod-1", "-y");
            assertThatThrownBy(member::commit).isInstanceOf(UnknownMemberIdException.class);
        }
    }

    private Consumer<byte[], byte[]> consumer(String instance) {
        return client.consumer()
                .group("workers")
                .instanceId(instance)
                .startFrom(Start.EARLIEST)
                .build();
    }
}
