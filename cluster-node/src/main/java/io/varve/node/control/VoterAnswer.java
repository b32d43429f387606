// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.varve.metadata.MetadataRejection;
import org.jspecify.annotations.Nullable;

/** The outcome of one request to one voter. <i>Immutable.</i> */
public sealed interface VoterAnswer<T> {

    /** The voter accepted the request and returned this value. */
    record Given<T>(T value) implements VoterAnswer<T> {}

    /**
     * The voter refused the whole request.
     *
     * @param hint the node that the voter believes to be the active controller; 0 if it knows none
     */
    record Refused<T>(MetadataRejection rejection, int hint) implements VoterAnswer<T> {}

    /**
     * The voter did not respond, and no response will arrive.
     *
     * @param sent whether the voter may have got it
     */
    record Unreachable<T>(boolean sent, String why) implements VoterAnswer<T> {}

    /**
     * Converts the result of a call to a voter's controller.
     *
     * @param reply null if the call failed
     * @param hint the node that the voter believes to be the active controller; 0 if it knows none
     */
    static <T> VoterAnswer<T> of(@Nullable T reply, @Nullable Throwable failure, int hint) {
        if (reply != null) {
            return new Given<>(reply);
        }
        Throwable why = failure == null ? new IllegalStateException("no answer") : failure;
        return new Refused<>(ControlMessages.rejection(why), hint);
    }
}
