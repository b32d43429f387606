// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.MetadataCommand;
import java.time.Duration;

/**
 * Notices that the controller was paused, and then commits an entry to learn whether it still leads. Raft reports a lost leadership only some
 * time after the pause, when a successor may already have fenced nodes. <i>Confined to the controller's loop.</i>
 */
final class TermConfirmation {
    /** An election and the margin between a lease and a session each take a fifth of a session, so a shorter pause is harmless. */
    private static final int PAUSES_PER_SESSION = 3;

    private final CommandPort port;
    private final long pauseNanos;
    private long lastNanos;
    private long pauses;
    private long confirmedPauses;
    private boolean isInFlight;

    TermConfirmation(CommandPort port, Duration session) {
        this.port = port;
        this.pauseNanos = session.toNanos() / PAUSES_PER_SESSION;
    }

    /** Forgets earlier pauses, because the activation confirms a new term. */
    void begin(long nowNanos) {
        lastNanos = nowNanos;
        confirmedPauses = pauses;
    }

    /** Must be called at every tick and heartbeat of an active controller. */
    void observe(long term, long nowNanos) {
        if (nowNanos - lastNanos > pauseNanos) {
            pauses++;
        }
        lastNanos = nowNanos;
        if (isConfirmed() || isInFlight) {
            return;
        }
        isInFlight = true;
        long covered = pauses;
        port.submit(MetadataCommand.decidedBy(term, new NoOp(0, 0)), new CommandPort.Completion() {
            @Override
            public void applied(ApplyReply reply) {
                isInFlight = false;
                if (reply.result().rejection().isEmpty()) {
                    confirmedPauses = Math.max(confirmedPauses, covered);
                }
            }

            @Override
            public void failed(MetadataRejection rejection) {
                isInFlight = false;
            }
        });
    }

    boolean isConfirmed() {
        return confirmedPauses == pauses;
    }
}
