// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.IOException;
import java.util.function.LongConsumer;

/** Wraps a file system, and reports the duration of each file flush, including failed ones. <i>Thread-safe.</i> */
public final class TimedFiles extends WatchedFiles {

    private final LongConsumer onFlush;

    /** @param onFlush receives the duration in nanoseconds, on the thread that flushed */
    public TimedFiles(FileStore files, LongConsumer onFlush) {
        super(files);
        this.onFlush = onFlush;
    }

    @Override
    protected void force(StoreFile file) throws IOException {
        long began = System.nanoTime();
        try {
            file.force();
        } finally {
            onFlush.accept(System.nanoTime() - began);
        }
    }
}
