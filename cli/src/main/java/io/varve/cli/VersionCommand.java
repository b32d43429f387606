// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.proto.Release;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "version",
        description = "Show the version of the command line and of Java.",
        footer = {"  varve version", "  varve version -o json"})
final class VersionCommand extends Subcommand {
    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public Integer call() {
        println(
                output.json()
                        ? "{\"version\": \"%s\", \"commit\": \"%s\", \"java\": \"%s\"}"
                                .formatted(Release.VERSION, Release.COMMIT, java())
                        : text());
        return ExitStatus.OK.code();
    }

    private static String text() {
        return "varve " + Release.text() + " (java " + java() + ")";
    }

    private static String java() {
        return System.getProperty("java.version");
    }

    static final class Text implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {text()};
        }
    }
}
