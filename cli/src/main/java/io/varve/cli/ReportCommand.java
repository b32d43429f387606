// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.protobuf.MessageOrBuilder;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;

/** A command that prints a cluster's answer as text, or with {@code -o json} as JSON. Confined to one thread. */
public abstract class ReportCommand extends ClientCommand {
    @Mixin
    protected OutputOptions output = new OutputOptions();

    protected final void print(MessageOrBuilder answer, Supplier<String> text) {
        console().print(output.json() ? ProtoJson.of(answer) + "\n" : text.get());
    }

    /** Prints the results of a command that acted on several items, and returns the exit code. */
    protected final int finish(ItemFailures failures, MessageOrBuilder answer, CharSequence text) {
        return failures.finish(answer, text, output.json(), console());
    }
}
