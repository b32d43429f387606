// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.awaitility.Awaitility.await;

import io.varve.metadata.runtime.TaskWatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ThreadsStepTest {
    private long nowNanos;

    @ParameterizedTest
    @ValueSource(strings = {"call", "cold-read", "backlog-read"})
    void shouldReportAHungReadOrCallUntilItEnds(String pool, @TempDir Path directory) throws Exception { // P64
        var threads = new ThreadsStep(TestNode.config(directory), TaskWatch.NONE);
        var release = new CompletableFuture<Void>();
        threads.start();
        try {
            Map.<String, Executor>of(
                            "call", threads.calls(),
                            "cold-read", threads.coldReads(),
                            "backlog-read", threads.backlogReads().threads())
                    .get(pool)
                    .execute(release::join);
            await().until(() -> waitsAMinuteLater(threads).contains("thread " + pool + "-0"));

            release.complete(null);
            await().until(() -> !waitsAMinuteLater(threads).contains("thread " + pool + "-0"));
        } finally {
            release.complete(null);
            threads.stop();
        }
    }

    private List<String> waitsAMinuteLater(ThreadsStep threads) {
        nowNanos += Duration.ofMinutes(1).toNanos();
        return threads.watch().sample(nowNanos).waits().stream()
                .map(wait -> wait.part())
                .toList();
    }

    @Test
    void shouldReportABlockedCodecThread(@TempDir Path directory) throws Exception { // P64
        var threads = new ThreadsStep(TestNode.config(directory), TaskWatch.NONE);
        var release = new CompletableFuture<Void>();
        threads.start();
        try {
            threads.codecs().execute(release::join);
            await().until(() -> threads.watch().sample(System.nanoTime()).waits().stream()
                    .anyMatch(wait -> wait.part().equals("thread codec-0")));
        } finally {
            release.complete(null);
            threads.stop();
        }
    }
}
