// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Tells a full disk from every other trouble. All that the JDK passes on of an error is the system's sentence for it, in whatever language the process
 * was started; so the system is asked for the sentence once, by a device that refuses every write for want of space.
 */
public final class FullDisk {
    private static final Path ALWAYS_FULL = Path.of("/dev/full");
    private static final String NO_SPACE = "no space left";
    /** For a quota there is no such device: the launcher starts nodes in English. */
    private static final String NO_QUOTA = "quota exceeded";

    private static final String NO_SPACE_LOCALIZED = probeMessage();

    private FullDisk() {}

    /** Whether an operation failed because there is no space, inode or quota left. */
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
                    && !message.contains(ALWAYS_FULL.toString())) { // else it could not be opened
                return message;
            }
        }
        return NO_SPACE;
    }
}
