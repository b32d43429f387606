// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.conversation;

import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.InvariantException;
import io.varve.replication.MemoryLog;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestPort;
import io.varve.replication.port.Resignation;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.replication.replica.Replica;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import org.jspecify.annotations.Nullable;

/** A node on the stage: a disk that stays, and a process with one replica that comes and goes. */
final class StageNode {
    final int id;
    private final Stage stage;
    private final int tailBatches;
    private final MemoryLog log = new MemoryLog();
    private @Nullable Process process;

    StageNode(int id, Stage stage, int tailBatches) {
        this.id = id;
        this.stage = stage;
        this.tailBatches = tailBatches;
        log.readChunksMax = Integer.MAX_VALUE;
    }

    boolean isAlive() {
        return process != null;
    }

    Process process() {
        Process running = process;
        if (running == null) {
            throw new IllegalStateException("node " + id + " is down");
        }
        return running;
    }

    void start(long brokerEpoch) {
        process = new Process(brokerEpoch);
    }

    /** Its power is lost: what was not flushed is gone. */
    void die() {
        process = null;
        log.restart(log.flushed);
        log.tailStart = log.flushed;
    }

    /** One run of the node: everything that is forgotten with it. */
    final class Process extends TestPort {
        final Replica replica;
        private boolean holding; // the disk does nothing more
        private boolean writing;

        Process(long brokerEpoch) {
            super(brokerEpoch);
            log.executor = task -> later(() -> turn(task));
            log.onStaged = this::staged;
            replica = new Replica(
                    "orders-0",
                    Controller.PARTITION,
                    new ReplicaSettings(id, Durability.FLUSHED, false, 1 << 20, 1 << 20),
                    0,
                    log,
                    this);
        }

        boolean isRunning() {
            return process == this;
        }

        /** Events of a process that has ended do nothing. */
        void turn(Runnable event) {
            if (isRunning()) {
                event.run();
                replica.endOfTurn(stage.now());
            }
        }

        private void later(Runnable task) {
            stage.later(() -> {
                if (isRunning()) {
                    task.run();
                }
            });
        }

        /** Newer metadata than it has, if there is any. */
        void learn() {
            Controller controller = stage.controller();
            if (applied < controller.image().index() && !stage.isDeaf(id)) {
                applied = controller.image().index();
                turn(() -> replica.onMetadata(controller.state(), controller.members(), stage.now()));
            }
        }

        void append(Chunk chunk, AckLevel acks) {
            turn(() -> replica.append(
                    new Append(
                            chunk,
                            acks,
                            Append.ANY_EPOCH,
                            Long.MAX_VALUE / 2,
                            result -> stage.heard(id + " -> client", "", LineText.of(result))),
                    stage.now(),
                    stage.now()));
        }

        // ---- the disk

        /** Nothing is written until the process ends. */
        void holdDisk() {
            holding = true;
        }

        private void staged() {
            if (log.chunks.size() > tailBatches) {
                log.tailStart = Math.max(
                        log.tailStart,
                        log.chunks.get(log.chunks.size() - tailBatches).baseOffset());
            }
            if (!holding && !writing) {
                writing = true;
                later(() -> later(this::write)); // A disk takes longer than a message.
            }
        }

        private void write() {
            writing = false;
            log.write(true);
            stage.heard(id + " disk", "", "written " + log.written + " flushed " + log.flushed);
            turn(() -> replica.logProgressed(log.written, log.flushed));
        }

        // ---- what the replica says

        @Override
        public void send(int to, PeerStream stream, ReplicaMessage.ToFollower message) {
            long link = stage.link(id, to);
            stage.later(() -> {
                if (stage.isUp(id, to, link)) {
                    stage.heard(id + " -> " + to, stream.name(), LineText.of(message));
                    Process follower = stage.node(to).process();
                    PeerReplies replies = answer -> answer(to, stream, link, answer);
                    follower.turn(() -> follower.replica.onMessage(id, message, replies, stage.now(), stage.now()));
                } else {
                    drop(message);
                }
            });
        }

        private void answer(int from, PeerStream stream, long link, ReplicaMessage.ToLeader message) {
            stage.later(() -> {
                if (stage.isUp(id, from, link)) {
                    stage.heard(from + " -> " + id, stream.name(), LineText.of(message));
                    turn(() -> replica.onAnswer(from, message, stage.now()));
                }
            });
        }

        @Override
        public void propose(InSyncProposal proposal) {
            stage.later(() -> stage.propose(this, id, proposal));
        }

        @Override
        public void resign(Resignation resignation) {
            throw new IllegalStateException(resignation.toString());
        }

        @Override
        public void failed(InvariantException cause) {
            throw cause;
        }

        @Override
        public void metadataWanted(int leaderEpoch) {
            stage.later(this::learn);
        }
    }
}
