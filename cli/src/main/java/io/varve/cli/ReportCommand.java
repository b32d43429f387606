// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.protobuf.MessageOrBuilder;
import io.varve.proto.v1.Error;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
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

    /**
     * Prints a line for each item that succeeded, and returns the exit code.
     *
     * @param error returns an item's error, which is protobuf's default instance if it has none
     */
    protected final <T> int printLines(
            MessageOrBuilder answer, List<T> items, Function<T, Error> error, Function<T, String> line) {
        return finish(answer, items, error, item -> line.apply(item) + "\n", "");
    }

    /** Works like {@link #printLines} for reports of several lines, with an empty line between them. */
    protected final <T> int printReports(
            MessageOrBuilder answer, List<T> items, Function<T, Error> error, Function<T, String> report) {
        return finish(answer, items, error, report, "\n");
    }

    private <T> int finish(
            MessageOrBuilder answer,
            List<T> items,
            Function<T, Error> error,
            Function<T, String> text,
            String separator) {
        ItemFailures failures = new ItemFailures();
        List<String> texts = new ArrayList<>();
        for (T item : items) {
            Error found = error.apply(item);
            if (failures.note(!found.equals(Error.getDefaultInstance()), found)) {
                texts.add(text.apply(item));
            }
        }
        return finish(failures, answer, String.join(separator, texts));
    }
}
