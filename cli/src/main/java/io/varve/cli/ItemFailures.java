// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.protobuf.MessageOrBuilder;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.Error;
import java.util.ArrayList;
import java.util.List;

/** Collects the failures of a command that acts on several items. Confined to one thread. */
public final class ItemFailures {
    private final List<CommandFailure> failures = new ArrayList<>();
    private int items;

    /** Records the outcome of one item in a response, and returns whether it succeeded. */
    public boolean note(boolean failed, Error error) {
        items++;
        if (failed) {
            failures.add(Failures.of(error));
        }
        return !failed;
    }

    /** As {@link #note(boolean, Error)}, but a failure also says whether the change may have been applied. */
    public boolean noteWithOutcome(boolean failed, Error error) {
        items++;
        if (failed) {
            failures.add(Failures.of(AdminMessages.exception(error)));
        }
        return !failed;
    }

    /** Returns the outcome of a list that was printed without the parts that these errors stand for. */
    public static ItemFailures ofPartialList(List<Error> errors) {
        ItemFailures failures = new ItemFailures();
        failures.items++; // The part that was printed.
        errors.forEach(error -> failures.note(true, error));
        return failures;
    }

    /**
     * Prints the results and ends the command. The text is printed if any item succeeded. The JSON is printed unless the
     * only item failed.
     */
    public int finish(MessageOrBuilder answer, CharSequence text, boolean json, Console console) {
        if (json && (failures.isEmpty() || items > 1)) {
            console.println(ProtoJson.of(answer));
        } else if (!json && failures.size() < items) {
            console.print(text.toString());
        }
        return finish(json, console);
    }

    public boolean isEmpty() {
        return failures.isEmpty();
    }

    /**
     * Returns the exit code, or throws the failure if there was only one item. Other failures are printed, unless the JSON output already contains
     * them.
     */
    public int finish(boolean json, Console console) {
        if (failures.isEmpty()) {
            return ExitStatus.OK.code();
        }
        if (items == 1) {
            throw failures.get(0);
        }
        if (!json) {
            failures.forEach(failure -> Failures.print(failure, false, console));
        }
        return failures.size() < items
                ? ExitStatus.PARTIAL.code()
                : failures.get(0).status().code();
    }
}
