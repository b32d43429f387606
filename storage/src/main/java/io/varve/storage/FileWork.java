// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** Work that blocks on the files of a log, and so must not run on a loop. */
public interface FileWork<T> {
    T run() throws LogException;

    /** Runs the work on one of these threads. Its {@link LogException} becomes the cause of the future's failure. */
    static <T> CompletableFuture<T> on(Executor threads, FileWork<T> work) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.run();
                    } catch (LogException e) {
                        throw new CompletionException(e);
                    }
                },
                threads);
    }
}
