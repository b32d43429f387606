// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.awaitility.Awaitility.await;

import io.varve.metadata.runtime.TaskWatch;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ThreadsStepTest {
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
