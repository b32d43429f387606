// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.FOLDER;
import static io.varve.storage.Directories.LOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file or a directory of one log that is missing or refuses access affects only that log. */
class InaccessibleLogTest extends LogFixture {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withSegmentSizeBytes(450);
    private static final Path ACTIVE = FOLDER.resolve("00000000000000000010.log");

    /** For each path, the refused operations: "list", or modes of opening. Like permissions, they follow a rename. */
    private final Map<Path, List<String>> refused = new HashMap<>();

    private Function<String, IOException> refusal = AccessDeniedException::new;

    @BeforeEach
    void write() throws Exception {
        create(SETTINGS);
        appendPairs(1, 7);
        log.checkpointHighWatermark(14);
        directory.close();
        open();
    }

    @Override
    void open() throws Exception {
        FileStore process = files.newProcess();
        Object refusing = Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FileStore.class}, (proxy, method, args) -> {
                    String operation = method.getName().equals("open") ? args[1].toString() : method.getName();
                    if (refused.getOrDefault(args[0], List.of()).contains(operation)) {
                        throw refusal.apply(args[0].toString());
                    }
                    if (operation.equals("rename") && refused.containsKey(args[0])) {
                        refused.put((Path) args[1], refused.remove(args[0]));
                    }
                    try {
                        return method.invoke(process, args);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        directory = Directories.open((FileStore) refusing, Directories.ROOT, SETTINGS);
        log = directory.find(LOG).orElseThrow();
    }

    private void removeFolder() {
        filesNamed("").forEach(files::remove);
        files.remove(FOLDER);
    }

    private void scrub() throws LogException {
        for (var step = log.scrub(0, 1000); !step.finished(); ) {
            step = log.scrub(step.nextOffset(), 1000);
        }
    }

    private void assertOnlyTheLogIsRebuilt() throws Exception {
        assertThat(directory.failure()).isEmpty();
        assertThat(log.damage()).isPresent();
        assertThat(log.reopen().handle((end, failure) -> ((LogException) failure).kind()))
                .isCompletedWithValue(Kind.DAMAGED);
        log = directory.startAfresh(LOG);
        appendPairs(1, 1);
        directory.deleteReplaced(LOG);
        directory.close();
        open();
        assertThat(Batches.readAll(log, 1000)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"append", "roll", "truncate", "scrub"})
    void shouldDamageOnlyTheLogWhoseDirectoryIsDeletedWhileItRuns(String next) throws Exception {
        appendPairs(1, next.equals("append") ? 0 : 1);
        if (next.equals("scrub")) {
            log.roll().join();
        }
        Batches.readAll(log, 1000);
        removeFolder();

        switch (next) {
            case "append" -> appendPairs(1, 1);
            case "roll" -> log.roll().exceptionally(failure -> null).join();
            case "truncate" -> log.truncateTo(4).exceptionally(failure -> 0L).join();
            default -> assertFails(Kind.DAMAGED, this::scrub);
        }

        assertOnlyTheLogIsRebuilt();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDamageOnlyTheLogWhoseDirectoryCannotBeListed(boolean isIoError) throws Exception {
        directory.close();
        refused.put(FOLDER, List.of("list"));
        if (isIoError) {
            refusal = file -> new FileSystemException(file, null, "Input/output error");
        }

        open();
        log = directory.resume(LOG);

        assertOnlyTheLogIsRebuilt();
    }

    @Test
    void shouldDeleteLogsWhoseDirectoriesCannotBeListed() throws Exception {
        for (int round = 0; round < 2; round++) {
            refused.put(FOLDER, List.of("list"));
            directory.delete(LOG);
            log = directory.create(LOG, SETTINGS);
            appendPairs(1, 1);
        }

        assertThat(Batches.readAll(log, 1000)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldContinueAfterALastSegmentThatIsNotWritable(boolean crashes) throws Exception {
        if (crashes) {
            files.crash();
        } else {
            directory.close();
        }
        refused.put(ACTIVE, List.of("WRITE", "REPLACE"));

        open();
        if (crashes) {
            log = directory.resume(LOG);
        }

        appendPairs(1, 1);
        assertThat(Batches.readAll(log, 1000)).hasSize(16);
    }

    @ParameterizedTest
    @ValueSource(strings = {"WRITE", "READ"})
    void shouldKeepEachActiveSegmentThatCannotBeOpened(String mode) throws Exception {
        Path next = FOLDER.resolve("00000000000000000014.log");
        log.roll().join();
        for (int round = 0; round < 2; round++) {
            appendPairs(1 + round, 1);
            log.truncateTo(14).join(); // closes the file
            refused.put(next, List.of("WRITE", "REPLACE", mode));

            appendPairs(1 + round, 1);

            assertThat(directory.failure()).isEmpty();
        }
        assertThat(filesNamed(".unreadable")).hasSize(2);
        assertThat(Batches.readAll(log, 1000)).hasSize(16);
        directory.deleteReplaced(LOG);
        assertThat(filesNamed(".unreadable")).isEmpty();
    }

    @Test
    void shouldDonateFromEachLastSegmentThatAResumeHasSetAside() throws Exception {
        log.roll().join();
        for (int epoch = 2; epoch <= 3; epoch++) {
            appendPairs(epoch, 1);
            files.crash();
            refused.put(FOLDER.resolve("00000000000000000014.log"), List.of("READ", "WRITE", "REPLACE"));
            open();
            log = directory.resume(LOG);
        }
        refused.clear();

        assertThat(directory.donateReplaced(LOG, 14, 16, 2, 1000)).isPresent();
        assertThat(directory.donateReplaced(LOG, 14, 16, 3, 1000)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Too many open files", "No space left on device", "Read-only file system"})
    void shouldNotTakeAFaultOfTheNodeForDamage(String reason) {
        refusal = file -> new FileSystemException(file, null, reason);
        refused.put(ACTIVE, List.of("WRITE"));
        if (reason.contains("open")) {
            refused.put(FOLDER, List.of("list"));
        }

        appendPairs(1, 1);

        assertThat(log.failure()).isPresent();
        assertThat(log.damage()).isEmpty();
        assertThat(filesNamed(".unreadable")).isEmpty();
    }

    @Test
    void shouldGoOfflineAfterAFailedFlushOfALogWithoutADirectory() { // P36
        appendPairs(1, 1);
        removeFolder();
        files.failAfter(SimFs.Operation.FORCE, 1);

        appendPairs(1, 1);

        assertThat(directory.failure()).isPresent();
    }
}
