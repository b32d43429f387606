// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.time.Duration;
import java.util.Map;
import java.util.Stack;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The {@code --watch[=TIME]} option. Confined to the thread of the command. */
public final class WatchOptions {
    private static final String DEFAULT_INTERVAL = "2s";
    private static final String CLEAR_SCREEN = "\u001b[H\u001b[2J";

    @Option(
            names = "--watch",
            paramLabel = "TIME",
            arity = "0..1",
            fallbackValue = DEFAULT_INTERVAL,
            preprocessor = OnlyAttached.class,
            converter = Units.Time.class,
            description =
                    "Refresh the output periodically until Ctrl-C. Attach an interval as in --watch=10s (default: "
                            + DEFAULT_INTERVAL + ").")
    private @Nullable Duration interval;

    /** Output that is printed once, or periodically with {@code --watch}. */
    public interface View {
        /** Prints the current state, and returns an exit code. */
        int show();

        /** Returns whether to keep watching. */
        default boolean again() {
            return true;
        }
    }

    /** Shows the view, and returns its last exit code. A watch continues while the cluster is unavailable, but any other failure ends it. */
    public int run(Console console, View view) {
        Duration pause = interval;
        while (true) {
            if (pause != null && console.terminals().contains("1")) {
                console.print(CLEAR_SCREEN);
            }
            try {
                int code = view.show();
                if (pause == null || !view.again()) {
                    return code;
                }
            } catch (RuntimeException failure) {
                if (pause == null || Failures.of(failure).status() != ExitStatus.UNAVAILABLE) {
                    throw failure;
                }
                console.note(Failures.of(failure).message() + "; trying again");
            }
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    /** Accepts an interval only in the form {@code --watch=1s}, so that {@code --watch T} leaves T as an argument. Stateless. */
    static final class OnlyAttached implements IParameterPreprocessor {
        @Override
        public boolean preprocess(
                Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            if (!"=".equals(info.get("separator"))) {
                arguments.push(DEFAULT_INTERVAL);
            }
            return false;
        }
    }
}
