// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.advice.Operator.Advice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for a remote store that fails, or that disagrees with a log. */
@Tag("release")
class TieringAdviceIT extends OneNode {
    private Path store;

    @BeforeEach
    void start() throws IOException {
        store = Files.createDirectory(directory.resolve("store"));
        nodes.configure(1, "remote.url", "\"" + store.toUri() + "\"");
        nodes.configure(1, "remote.upload.interval.ms", 200);
        nodes.configure(1, "retention.check.interval.ms", 500);
        machines.start(1);
        Operator.eventually(() -> operator.run("topic create orders --partitions 1 -c remote.storage.enable=true"));
        awaitUpload();
    }

    @Test
    @FollowsAdvice("REMOTE_STORE_ERROR")
    void shouldUploadAgainOnceTheStoreOrItsSettingIsBack() throws IOException {
        Path unmounted = Files.move(store, directory.resolve("unmounted"));
        operator.run("produce orders", "one\n");

        Advice advice = operator.awaitProblem("REMOTE_STORE_ERROR", "repair the store");
        assertThat(advice.message()).contains(store.toString());
        Files.move(unmounted, store);
        awaitUpload();

        machines.restart(1, "VARVE_NODE_REMOTE_URL=");
        operator.awaitProblem("REMOTE_STORE_ERROR", "remote settings", "restart it");
        machines.restart(1);
        awaitUpload();
    }

    @Test
    @FollowsAdvice("REMOTE_CONFLICT")
    void shouldUploadAgainAfterEachRemedyForAConflict() throws IOException {
        Path manifest = manifest();
        byte[] intact = Files.readAllBytes(manifest);
        Files.writeString(manifest, "not a manifest");
        awaitConflict("put the newest manifest and its objects back");
        Files.write(manifest, intact);
        awaitUpload();

        operator.run("topic alter orders --set local.retention.ms=1000");
        Operator.eventually(() -> assertThat(state()).containsPattern("\"localStartOffset\": \"[1-9]"));
        Files.delete(manifest);
        Advice advice = awaitConflict("if the message names an offset above the log start");
        String offset = advice.message().replaceAll(".*below offset (\\d+).*", "$1");
        operator.run(advice.command("topic trim").replace("OFFSET", offset) + " -y");
        awaitUpload();

        Files.writeString(manifest, "not a manifest");
        advice = awaitConflict("and enable it again");
        operator.run(advice.command("topic alter") + " -y");
        operator.run("topic alter orders --set remote.storage.enable=true");
        awaitUpload();
    }

    private Advice awaitConflict(String words) {
        operator.run("produce orders", "one\n");
        return operator.awaitProblem("REMOTE_CONFLICT", words);
    }

    private String state() {
        return operator.run("partition state orders:0 -o json");
    }

    private Path manifest() throws IOException {
        try (Stream<Path> files = Files.walk(store)) {
            return files.filter(file -> file.endsWith("manifest")).findFirst().orElseThrow();
        }
    }

    /** Waits until the cluster is healthy, and a new record is in the store. */
    private void awaitUpload() {
        operator.run("produce orders", "one\n");
        operator.awaitHealthy();
        Operator.eventually(() -> assertThat(state()).contains("\"uploadLagBytes\": \"0\""));
    }
}
