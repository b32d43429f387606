// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Distinguishes a full disk from other I/O errors. The JDK reports only the operating system's message, in the language of the process's
 * locale. This class learns that message once by writing to {@code /dev/full}, where every write fails with ENOSPC.
 */
public final class FullDisk {
    private static final Path ALWAYS_FULL = Path.of("/dev/full");
    private static final String NO_SPACE = "no space left";
    /** No device produces a quota error, so this relies on the launcher, which starts nodes with English messages. */
    private static final String NO_QUOTA = "quota exceeded";

    private static final String NO_SPACE_LOCALIZED = probeMessage();

    private FullDisk() {}

    /** Returns whether an operation failed because no space, inode or quota is left. */
    public static boolean isCauseOf(IOException failure) {
        String message = String.valueOf(failure.getMessage());
        String lowerCase = message.toLowerCase(Locale.ROOT);
        return message.contains(NO_SPACE_LOCALIZED) || lowerCase.contains(NO_SPACE) || lowerCase.contains(NO_QUOTA);
    }

    private static String probeMessage() {
        try (FileChannel full = FileChannel.open(ALWAYS_FULL, StandardOpenOption.WRITE)) {
            full.write(ByteBuffer.allocate(1));
        } catch (IOException e) {
            String message = e.getMessage();
            if (message != null
                    && !message.isBlank()
                    && !message.contains(ALWAYS_FULL.toString())) { // otherwise open() failed
                return message;
            }
        }
        return NO_SPACE;
    }
}
