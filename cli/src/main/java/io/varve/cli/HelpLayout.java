// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/**
 * Formats a command's help for a terminal of 80 columns. Lines break only at spaces, so that names such as {@code
 * min.insync.replicas} stay whole, and examples are never broken, so that they can be copied. Confined to one thread.
 */
final class HelpLayout {
    static final int COLUMNS = 80;

    private static final int MAX_LABEL_COLUMNS = 26;
    private static final int GAP = 2;

    private final StringBuilder text = new StringBuilder();
    private final boolean colour;

    private HelpLayout(boolean colour) {
        this.colour = colour;
    }

    /** Replaces picocli's layout in all commands. Nothing else is loaded or computed until help is printed. */
    static void install(CommandLine root) {
        root.setHelpSectionKeys(List.of("help"));
        root.setHelpSectionMap(Map.of(
                "help", help -> new HelpLayout(help.ansi().enabled()).format(new CommandHelp(help.commandSpec()))));
    }

    private String format(CommandHelp help) {
        wrap("Usage: ", help.synopsis());
        if (!help.aliases().isEmpty()) {
            wrap("Alias: ", String.join(", ", help.aliases()));
        }
        text.append('\n');
        paragraphs(help.description());
        commands(help.commandGroups());
        sections(help.sections());
        if (!help.notes().isEmpty()) {
            text.append('\n');
            paragraphs(help.notes());
        }
        if (!help.examples().isEmpty()) {
            heading("Examples");
            help.examples().forEach(this::example);
        }
        return text.toString();
    }

    /** An empty line separates paragraphs, and indented lines stay with the paragraph before them. */
    private void paragraphs(List<String> paragraphs) {
        List<String> lines = paragraphs.stream().filter(line -> !line.isEmpty()).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (i > 0 && !lines.get(i).startsWith(" ")) {
                text.append('\n');
            }
            paragraph(lines.get(i));
        }
    }

    private void commands(List<CommandHelp.CommandGroup> groups) {
        int width = groups.stream()
                .flatMap(group -> group.commands().stream())
                .mapToInt(command -> command.name().length())
                .max()
                .orElse(0);
        for (CommandHelp.CommandGroup group : groups) {
            heading(group.heading());
            group.commands().forEach(command -> row(command.name(), width, CommandHelp.summary(command)));
        }
    }

    private void sections(List<CommandHelp.Section> sections) {
        int width = sections.stream()
                .flatMap(section -> section.entries().stream())
                .mapToInt(entry -> aligned(entry.label()).length())
                .filter(length -> length <= MAX_LABEL_COLUMNS)
                .max()
                .orElse(0);
        for (CommandHelp.Section section : sections) {
            heading(section.heading());
            section.entries().forEach(entry -> row(aligned(entry.label()), width, entry.description()));
        }
    }

    /** Long names stand in one column, whether or not a short name precedes them. */
    private static String aligned(String label) {
        return label.startsWith("--") ? "    " + label : label;
    }

    private void heading(String heading) {
        text.append('\n')
                .append(colour ? "\u001b[1m" + heading + ":\u001b[0m" : heading + ":")
                .append('\n');
    }

    /** A label that is wider than its column has a line of its own. */
    private void row(String label, int width, String description) {
        if (label.length() > width) {
            text.append("  ").append(label).append('\n');
            wrap(" ".repeat(2 + width + GAP), description);
        } else {
            wrap("  " + label + " ".repeat(width - label.length() + GAP), description);
        }
    }

    private void example(String line) {
        if (line.startsWith("# ")) {
            wrap("  # ", "  # ", line.substring(2));
        } else {
            text.append("  ").append(line).append('\n');
        }
    }

    private void paragraph(String line) {
        String words = line.stripLeading();
        wrap(line.substring(0, line.length() - words.length()), words);
    }

    private void wrap(String prefix, String words) {
        wrap(prefix, " ".repeat(prefix.length()), words);
    }

    private void wrap(String firstPrefix, String nextPrefix, String words) {
        String prefix = firstPrefix;
        String rest = words;
        while (prefix.length() + rest.length() > COLUMNS) {
            int space = rest.lastIndexOf(' ', COLUMNS - prefix.length());
            int end = space > 0 ? space : rest.indexOf(' ');
            if (end < 0) {
                break;
            }
            text.append(prefix).append(rest.substring(0, end).stripTrailing()).append('\n');
            rest = rest.substring(end).stripLeading();
            prefix = nextPrefix;
        }
        text.append((prefix + rest).stripTrailing()).append('\n');
    }
}
