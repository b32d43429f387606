// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What the programs of this module share: how they fail, read commands, start threads and print figures. */
public final class Program {
    public interface Task {
        void run() throws Exception;
    }

    public interface Commands {
        Object answer(String line) throws Exception;
    }

    private Program() {}

    /** Runs a program, and then ends the process. A failure of any thread prints a line with "error:" and ends it with 1. */
    public static void run(Task program) {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        runOrFail(program);
        System.exit(0);
    }

    /** Prints the answer to each line of the input, until the input ends. */
    public static void serve(Commands commands) throws Exception {
        for (Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8); lines.hasNextLine(); ) {
            System.out.println(commands.answer(lines.nextLine()));
        }
    }

    /** Starts a thread whose failure ends the process. */
    public static Thread spawn(Task task) {
        Thread thread = new Thread(() -> runOrFail(task));
        thread.start();
        return thread;
    }

    private static void runOrFail(Task task) {
        try {
            task.run();
        } catch (Exception e) {
            fail(e);
        }
    }

    /** Reports the failure and ends the process, unless it is null. */
    public static void fail(@Nullable Throwable failure) {
        if (failure != null) {
            failure.printStackTrace();
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            System.out.println("error: " + (cause instanceof IllegalStateException ? cause.getMessage() : cause));
            Runtime.getRuntime().halt(1);
        }
    }

    /** Returns one line of JSON. The values are numbers, or JSON themselves. */
    public static String json(Map<String, ?> figures) {
        return figures.entrySet().stream()
                .map(figure -> '"' + figure.getKey() + "\": " + figure.getValue())
                .collect(Collectors.joining(", ", "{", "}"));
    }
}
