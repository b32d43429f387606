// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Option;

/** The option of the commands that read a text file. Confined to the thread of the command. */
public final class EncodingOption {
    /** The way out for a file that is not valid in the chosen encoding. */
    public static final String HINT =
            "name the encoding with --encoding, such as UTF-16, or windows-1252 for Excel in Western Europe and the Americas";

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "The encoding of the file, such as windows-1252 or UTF-16 (default: UTF-8).")
    private Charset charset = StandardCharsets.UTF_8;

    public Charset charset() {
        return charset;
    }
}
