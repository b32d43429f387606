// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.proto.NearestName;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Converts picocli's parse errors to a one-sentence message and a hint. Stateless. */
final class UsageErrors {
    private UsageErrors() {}

    static CommandFailure describe(ParameterException mistake) {
        CommandLine command = mistake.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        if (mistake.getCause() instanceof CommandFailure failure) {
            return failure;
        }
        if (mistake instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            return unmatched(unmatched.getUnmatched().get(0), command, name);
        }
        String hint = positionHint(mistake, name).orElse("see " + name + " --help");
        if (mistake instanceof MissingParameterException missing
                && !missing.getMissing().isEmpty()) {
            List<String> labels =
                    missing.getMissing().stream().map(UsageErrors::label).toList();
            return CommandFailure.usage(name + " needs " + String.join(" and ", labels), hint);
        }
        return CommandFailure.usage(sentence(mistake), hint);
    }

    private static Optional<String> positionHint(ParameterException mistake, String command) {
        return mistake.getArgSpec() instanceof CommandLine.Model.OptionSpec option
                        && option.longestName().equals("--output")
                ? KafkaOptionHints.position(command, String.valueOf(mistake.getValue()))
                : Optional.empty();
    }

    private static String label(CommandLine.Model.ArgSpec argument) {
        return argument.isOption()
                ? ((CommandLine.Model.OptionSpec) argument).longestName()
                : argument.paramLabel().replaceAll("[\\[\\]<>]|\\.\\.\\.", "").strip();
    }

    private static CommandFailure unmatched(String word, CommandLine command, String name) {
        boolean option = word.startsWith("-");
        Collection<String> known =
                option ? options(command) : command.getSubcommands().keySet();
        String wrong = option ? word.replaceFirst("=.*", "") : word;
        if (!option && known.isEmpty()) {
            return CommandFailure.usage(
                    "'" + word + "' is one argument too many for " + name, "see " + name + " --help");
        }
        Optional<String> meant = NearestName.of(wrong, known)
                .map(nearest -> "did you mean " + (option ? nearest : name + " " + nearest) + "?");
        return CommandFailure.usage(
                "'" + wrong + "' is not " + (option ? "an option" : "a command") + " of " + name,
                KafkaOptionHints.hint(name, wrong).or(() -> meant).orElse("see " + name + " --help"));
    }

    private static Set<String> options(CommandLine command) {
        Set<String> names = new LinkedHashSet<>();
        command.getCommandSpec().options().stream()
                .filter(option -> !option.hidden())
                .forEach(option -> names.addAll(List.of(option.names())));
        return names;
    }

    private static String sentence(ParameterException mistake) {
        String text = String.valueOf(mistake.getMessage());
        return text.isEmpty() ? "the command line is invalid" : text;
    }
}
