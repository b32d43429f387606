// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.BrokerPort;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.controller.ControllerCore;
import io.varve.metadata.controller.ControllerSettings;
import io.varve.metadata.controller.HeartbeatAnswer;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.simulation.conversation.Controller;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The controller on node 1 is paused. When it resumes, its own node's heartbeat arrives before Raft reports the lost leadership. */
class PausedControllerTest {
    private final Controller log = new Controller(result -> {});
    private MetadataImage applied = MetadataImage.EMPTY;
    private boolean isReplaced;

    @Test
    void shouldRenewNoLeaseOfANodeThatItsSuccessorHasFenced() {
        for (int node = 1; node <= 3; node++) {
            log.register(node);
            log.unfence(node);
        }
        var settings = ControllerSettings.DEFAULT;
        var core = new ControllerCore(1, new UUID(1, 1), this::submit, new SilentNodes(), () -> applied, settings);
        core.onLeaderReady(1, 0);
        assertThat(indexForLease(core, 0)).isLessThanOrEqualTo(applied.index());

        isReplaced = true;
        log.fence(1);

        assertThat(indexForLease(core, settings.session().toNanos()))
                .as("the index that node 1 must have applied to renew its lease")
                .isGreaterThanOrEqualTo(log.image().index());
    }

    private long indexForLease(ControllerCore core, long nowNanos) {
        var answer = core.onHeartbeat(new BrokerHeartbeat(log.ref(1), applied.index(), false, false), nowNanos);
        return ((HeartbeatAnswer.Accepted) answer).reply().fencedIndex();
    }

    /** The entries of a replaced leader are never committed. */
    private void submit(MetadataCommand command, Completion completion) {
        if (!isReplaced) {
            var result = log.apply(command);
            applied = log.image();
            completion.applied(new ApplyReply(applied.index(), applied.term(), result));
        }
    }

    private static final class SilentNodes implements BrokerPort {
        @Override
        public void dial(BrokerRef broker) {}

        @Override
        public void askReplica(BrokerRef broker, ReplicaId replica) {}
    }
}
