// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command below {@code varve}, whose {@link #call} returns the exit code. Confined to one thread. */
public abstract class Subcommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    protected final CommandSpec spec() {
        return Objects.requireNonNull(spec);
    }

    /** Returns the streams of this run. Picocli must have attached the command, so a constructor cannot use this. */
    protected final Console console() {
        return ((VarveCommand) spec().root().userObject()).console();
    }

    protected final void println(String line) {
        console().println(line);
    }

    protected final void printlnToErr(String line) {
        console().err().println(line);
    }

    protected final void note(String text) {
        console().note(text);
    }

    /** Ends a command that the user did not confirm. */
    protected final int declined() {
        println("nothing was done");
        return ExitStatus.OK.code();
    }
}
