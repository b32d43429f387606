// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A small file that is replaced periodically if its content has changed, and whose failure does not affect the directory. <i>Not thread-safe.</i> */
final class ReplacedFile {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedFile.class);

    private final FileStore files;
    private final Path path;
    private final long magic;
    private @Nullable ByteBuffer stored;
    private boolean isFailing;

    ReplacedFile(FileStore files, Path path, long magic) {
        this.files = files;
        this.path = path;
        this.magic = magic;
    }

    /** Notes a content that need not be written. */
    void found(ByteBuffer content) {
        stored = content.duplicate();
    }

    void store(ByteBuffer content) {
        if (content.equals(stored)) {
            return;
        }
        try {
            SmallFile.replaceOrDiscard(files, path, magic, content);
            stored = content;
            isFailing = false;
        } catch (IOException e) {
            if (!isFailing) {
                LOG.warn("could not write {}, and will retry: {}", path, e.toString());
            }
            isFailing = true;
        }
    }
}
