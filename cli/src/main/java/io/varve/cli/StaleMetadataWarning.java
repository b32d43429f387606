// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.proto.v1.ClusterProblem;

/** Warns that a listing comes from a node that has no contact with the metadata quorum. */
public final class StaleMetadataWarning {

    /** For the help of a command that uses this class. */
    public static final String HELP =
            "The exit code is 10 if the metadata is stale because the node has no contact with the metadata quorum.";

    private StaleMetadataWarning() {}

    /**
     * Prints the warning to standard error, and returns the command's exit code.
     *
     * @param stale the response's {@code stale_metadata}, which has no reason if it is absent
     * @param exitCode the command's own result, which stays if it is a failure
     */
    public static int finish(ClusterProblem stale, int exitCode, Console console) {
        if (stale.getReason().isEmpty()) {
            return exitCode;
        }
        console.err().println("warning: " + stale.getMessage());
        console.err().println("  next: " + stale.getNextStep());
        return exitCode == ExitStatus.OK.code() ? ExitStatus.UNHEALTHY.code() : exitCode;
    }
}
