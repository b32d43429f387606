// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.InvariantException;
import io.varve.replication.MemoryLog;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestBatches;
import io.varve.replication.TestPort;
import io.varve.replication.port.Resignation;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.replication.replica.Replica;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** One process of a scripted node: the real replica, and what it says. */
final class ScriptNode extends TestPort {
    final int id;
    final MemoryLog log;
    final Replica replica;
    final List<AppendResult> results = new ArrayList<>();
    private final Script script;
    private boolean gone;

    ScriptNode(Script script, int id, long brokerEpoch, MemoryLog log) {
        super(brokerEpoch);
        this.script = script;
        this.id = id;
        this.log = log;
        ReplicaSettings settings = new ReplicaSettings(id, Durability.WRITTEN, false, 1 << 20, 1 << 20);
        this.replica = new Replica("t-0", Script.ID, settings, 0, log, this);
    }

    void event(Consumer<Replica> what) {
        if (!gone) {
            what.accept(replica);
            replica.endOfTurn(script.now);
            script.check();
        }
    }

    /** The log writes what it has, and does what it was asked for; whether there was anything. */
    boolean write() {
        boolean more = log.write(true);
        if (more) {
            event(each -> each.logProgressed(log.writtenEndOffset(), log.flushedEndOffset()));
        }
        while (!gone && log.complete()) {
            more = true;
            event(each -> {});
        }
        return more;
    }

    void failLog() {
        log.fail();
        event(each -> each.logFailed(
                LogException.Kind.IO, "broken", log.writtenEndOffset(), log.flushedEndOffset(), script.now));
    }

    /** One record, to be acknowledged by all in sync. */
    void append() {
        Chunk chunk = TestBatches.of(1);
        event(each -> each.append(
                new Append(chunk, AckLevel.ALL, Append.ANY_EPOCH, Long.MAX_VALUE / 2, results::add), script.now, 1));
    }

    /** Of the record at that offset; 0 if there is none. */
    int epochAt(long offset) {
        return offset < log.chunks.size() ? log.chunks.get((int) offset).leaderEpoch() : 0;
    }

    void stop() {
        gone = true;
        replica.stop("the end");
        while (log.complete()) {
            // nobody hears it
        }
    }

    /** It never arrives. */
    static void drop(Script.Parcel parcel) {
        drop(parcel.message());
    }

    // ---- port

    @Override
    public void send(int to, PeerStream stream, ReplicaMessage.ToFollower message) {
        script.send(new Script.Parcel(id, to, message, () -> {
            ScriptNode receiver = script.node(to);
            receiver.event(other -> other.onMessage(id, message, answer -> receiver.answer(id, answer), script.now, 1));
        }));
    }

    /** A process that is gone says no last word. */
    private void answer(int to, ReplicaMessage.ToLeader answer) {
        if (!gone) {
            script.send(new Script.Parcel(
                    id, to, answer, () -> script.node(to).event(me -> me.onAnswer(id, answer, script.now))));
        }
    }

    @Override
    public void propose(InSyncProposal proposal) {
        script.asked.add(new Script.Asked(this, proposal));
    }

    @Override
    public void failed(InvariantException cause) {
        script.breaks("node " + id + " stopped: " + cause.getMessage());
    }

    @Override
    public void resign(Resignation resignation) {}
}
