// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.cli.Console;
import io.varve.cli.Consoles;
import io.varve.client.DeliveryHandler;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionStats;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class QueueExecTest {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void shouldSettleEachRecordByTheExitCodeOfItsCommand() throws InterruptedException {
        List<FakeDelivery> all = FakeDelivery.of("0", "65", "1", "127", "0");

        run("exit $(cat)", all, Long.MAX_VALUE, 1);

        assertThat(FakeDelivery.decisions(all))
                .containsExactly(
                        "accept",
                        "reject: the command exited with code 65",
                        "release: the command exited with code 1",
                        "release: the command exited with code 127",
                        "accept");
        assertThat(err.toString(StandardCharsets.UTF_8)).endsWith("2 accepted, 2 released, 1 rejected\n");
    }

    @Test
    void shouldStartNoMoreCommandsThanTheLimit() throws InterruptedException {
        List<FakeDelivery> all = FakeDelivery.of("a", "b", "c", "d", "e", "f", "g", "h");

        run("true", all, 5, 3);

        assertThat(FakeDelivery.decisions(all).subList(0, 5)).containsOnly("accept");
        assertThat(FakeDelivery.decisions(all).subList(5, 8)).containsOnly("none");
    }

    @Test
    void shouldStopAtOnceIfTheShellCannotRunTheCommand() {
        List<FakeDelivery> all = FakeDelivery.of("a", "b");

        assertThatThrownBy(() -> run("./no-such-program 2>/dev/null", all, Long.MAX_VALUE, 1))
                .hasMessageContaining("the shell cannot run the command of --exec");

        assertThat(FakeDelivery.decisions(all)).containsExactly("release: the command exited with code 127", "none");
    }

    @Test
    void shouldReturnItsRecordAndStopIfTheRegistryCannotDecodeIt() {
        List<FakeDelivery> all = FakeDelivery.of("a", "b");
        RecordProcess.Input failing = (record, out) -> {
            throw new CompletionException(new IOException("no registry"));
        };
        QueueExec worker = worker(new RecordProcess("true", failing, null), all, Long.MAX_VALUE, 1);

        assertThatThrownBy(() -> worker.run((threads, handler) -> new Threads(all, threads, handler)))
                .hasMessageContaining("no registry");

        assertThat(FakeDelivery.decisions(all)).containsExactly("return", "none");
    }

    @Test
    void shouldStopWhenSeveralCommandsInARowFindTheirOutputClosed() {
        List<FakeDelivery> all = FakeDelivery.of("141", "141", "0", "141", "141", "141", "0");

        assertThatThrownBy(() -> run("exit $(cat)", all, Long.MAX_VALUE, 1))
                .hasMessageContaining("wrote to a closed pipe for 3 records in a row");

        assertThat(FakeDelivery.decisions(all))
                .endsWith("release: the command exited with code 141", "none")
                .containsOnlyOnce("accept");
    }

    @Test
    void shouldRunTheCommandWithoutAKeyThatIsTooLargeForTheEnvironment() throws Exception {
        FakeDelivery large = new FakeDelivery(7, new byte[200_000], "", CompletableFuture.allOf());

        assertThat(new RecordProcess("test -z \"$VARVE_RECORD_KEY_BASE64\"").run("mailers", large))
                .isZero();
    }

    @Test
    void shouldCheckACommandWithoutRunningIt(@TempDir Path directory) throws InterruptedException {
        new RecordProcess("touch " + directory.resolve("ran")).check();

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void shouldPassARecordAsDataAndNeverAsPartOfTheCommand(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("seen");
        RecordProcess command = new RecordProcess("{ env | grep ^VARVE_RECORD_ | LC_ALL=C sort; cat; } > " + file);
        byte[] key = "$(exit 1); 'k'".getBytes(StandardCharsets.UTF_8);

        assertThat(command.run("mailers", new FakeDelivery(7, key, "a\nb", CompletableFuture.allOf())))
                .isZero();
        assertThat(file).hasContent("""
                VARVE_RECORD_DELIVERY_COUNT=3
                VARVE_RECORD_KEY=$(exit 1); 'k'
                VARVE_RECORD_KEY_BASE64=JChleGl0IDEpOyAnayc=
                VARVE_RECORD_OFFSET=7
                VARVE_RECORD_PARTITION=2
                VARVE_RECORD_QUEUE=mailers
                VARVE_RECORD_TIMESTAMP=1000
                VARVE_RECORD_TOPIC=mails
                a
                b""");

        command.run("mailers", new FakeDelivery(7, new byte[] {1, 0}, "", CompletableFuture.allOf()));
        assertThat(file).content().contains("KEY_BASE64=AQA=").doesNotContain("KEY=");
    }

    @Test
    void shouldNotRequireACommandToReadALargeValue() throws Exception {
        FakeDelivery large = FakeDelivery.of("x".repeat(1 << 20)).get(0);

        assertThat(new RecordProcess("exit 4").run("mailers", large)).isEqualTo(4);
    }

    @Test
    void shouldGiveACommandItsRecordInAFormat() throws Exception {
        RecordProcess command = new RecordProcess(
                "read offset value && test \"$offset $value\" = '0 ann'", RecordFormat.parse("%o %v\\n")::write, null);

        assertThat(command.run("mailers", FakeDelivery.of("ann").get(0))).isZero();
    }

    @Test
    void shouldEndACommandAtItsTimeoutEvenIfItDoesNotReadItsInput() throws InterruptedException {
        List<FakeDelivery> all = FakeDelivery.of("x".repeat(1 << 20));
        RecordProcess command = new RecordProcess("exec sleep 600", RecordProcess.Input.VALUE, Duration.ofMillis(50));

        worker(command, all, 1, 1).run((threads, handler) -> new Threads(all, threads, handler));

        assertThat(FakeDelivery.decisions(all))
                .containsExactly("release: the command ran for longer than the --job-timeout of 50ms");
    }

    @Test
    void shouldReturnTheRecordOfACommandThatOutlastsTheGracePeriod(@TempDir Path directory)
            throws InterruptedException {
        List<FakeDelivery> all = FakeDelivery.of("a");
        Path started = directory.resolve("started");
        // The command's input ends only after the worker has registered it.
        QueueExec worker = worker(new RecordProcess("cat > /dev/null; : > " + started + "; exec sleep 600"), all, 1, 1);

        worker.run((threads, handler) -> {
            Threads running = new Threads(all, threads, handler);
            await().until(() -> Files.exists(started));
            worker.stop();
            return running;
        });

        assertThat(FakeDelivery.decisions(all)).containsExactly("return");
    }

    private void run(String command, List<FakeDelivery> all, long limit, int concurrency) throws InterruptedException {
        worker(new RecordProcess(command), all, limit, concurrency)
                .run((threads, handler) -> new Threads(all, threads, handler));
    }

    private QueueExec worker(RecordProcess command, List<FakeDelivery> all, long limit, int concurrency) {
        Console console = Consoles.withErrorsTo(err);
        QueueWork work = new QueueWork(
                console, "mailers", limit, () -> !FakeDelivery.decisions(all).contains("none"));
        return new QueueExec(console, command, work, concurrency, Duration.ofMillis(10));
    }

    /** Each thread takes the next record as soon as its handler returns. */
    private static final class Threads implements Subscription {
        private final Deque<FakeDelivery> waiting;
        private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
        private final CompletableFuture<Void> ended;

        Threads(List<FakeDelivery> all, int threads, DeliveryHandler<byte[], byte[]> handler) {
            waiting = new ConcurrentLinkedDeque<>(all);
            ExecutorService pool = Executors.newFixedThreadPool(threads);
            List<CompletableFuture<?>> parts = new ArrayList<>(List.of(closed));
            for (int i = 0; i < threads; i++) {
                parts.add(CompletableFuture.runAsync(() -> work(handler), pool));
            }
            pool.shutdown();
            ended = CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new));
        }

        private void work(DeliveryHandler<byte[], byte[]> handler) {
            try {
                for (FakeDelivery next = waiting.poll(); next != null; next = waiting.poll()) {
                    handler.onDelivery(next);
                }
            } catch (Exception e) {
                throw new CompletionException(e);
            }
        }

        @Override
        public boolean isPaused() {
            return false;
        }

        @Override
        public Optional<String> blockedBy() {
            return Optional.empty();
        }

        @Override
        public void pause() {
            waiting.clear();
        }

        @Override
        public void resume() {
            throw new AssertionError("the command never resumes");
        }

        @Override
        public boolean drain(Duration timeout) {
            closed.complete(true);
            return ended.thenApply(done -> true)
                    .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }

        @Override
        public SubscriptionStats stats() {
            throw new AssertionError("the command counts for itself");
        }

        @Override
        public CompletableFuture<Void> ended() {
            return ended;
        }

        @Override
        public void close() {
            closed.complete(true);
            ended.join();
        }
    }
}
