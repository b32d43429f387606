// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

/**
 * The native code of a codec cannot be loaded in this process. Nothing is wrong with the batch, and every other codec works. The message ends with the way
 * out.
 */
public final class CodecMissingException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final BatchCodec codec;

    CodecMissingException(BatchCodec codec, Throwable cause) {
        super(
                ("%s cannot be used in this process: its native library could not be loaded from the temporary directory %s (%s); "
                                + "start Java with -Djava.io.tmpdir=DIRECTORY, using a directory that is mounted without noexec")
                        .formatted(codec.lowerCaseName(), System.getProperty("java.io.tmpdir"), said(cause)),
                cause);
        this.codec = codec;
    }

    public BatchCodec codec() {
        return codec;
    }

    /** What the system said is at the root, among names of files that are gone by now. */
    private static String said(Throwable cause) {
        Throwable root = cause;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        String words = "";
        for (String part : String.valueOf(root.getMessage()).split(": |\n| \\[in thread ")) {
            words = part.startsWith("/") || part.startsWith("\"") ? words : part;
        }
        return words;
    }
}
