// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.MetadataCommand;
import java.util.Set;

/** Submits the controller's commands to the metadata log. */
@FunctionalInterface
public interface CommandPort {

    /** Submits a command. The completion is called later on the controller's loop, never during this call. */
    void submit(MetadataCommand command, Completion completion);

    /** Returns the node ids of the voters, or an empty set while they are unknown. */
    default Set<Integer> voters() {
        return Set.of();
    }

    /** Receives the result of one command. Exactly one of the methods is called, once. */
    interface Completion {

        void applied(ApplyReply reply);

        void failed(MetadataRejection rejection);
    }
}
