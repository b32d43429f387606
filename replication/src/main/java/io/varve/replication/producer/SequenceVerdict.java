// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.replication.RejectReason;

/** The result of checking a batch against its producer's state (P38-P40). <i>Immutable.</i> */
public sealed interface SequenceVerdict {
    /** The batch is the next in sequence, or has no producer id. */
    Next NEXT = new Next();

    record Next() implements SequenceVerdict {}

    /** The batch repeats one of the last five. It is acknowledged with the original offset once that is committed (P39). */
    record Duplicate(long baseOffset, long endOffset) implements SequenceVerdict {}

    /** The batch was appended too long ago for its offset to be known, so the leader cannot tell whether it is committed. */
    record Forgotten(String message) implements SequenceVerdict {}

    record Refused(RejectReason reason, String message) implements SequenceVerdict {}
}
