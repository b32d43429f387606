// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Int64Value;
import com.google.protobuf.Message;
import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.error.BrokerException;
import io.varve.broker.group.CheckpointCalls;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.PeerCalls;
import io.varve.loop.Loop;
import io.varve.metadata.image.MetadataImage;
import io.varve.mirror.api.Source;
import io.varve.mirror.fetch.Fetcher;
import io.varve.mirror.fetch.ProduceShare;
import io.varve.mirror.fetch.core.FetchSettings;
import io.varve.mirror.link.MirrorCore;
import io.varve.mirror.link.TaskPort;
import io.varve.mirror.link.TaskSettings;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ReadMirrorProgressRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SimSource;
import io.varve.simulation.mirror.SourceCluster;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The mirror links of a simulated process: the real fetcher and task of each link, on a loop in virtual time. */
final class NodeLinks {
    /** Small responses, so that a backlog takes many, and short times, so that every timeout passes within a run. */
    private static final FetchSettings FETCH = new FetchSettings(1_500, 600, 16 << 10, 500, 200, 1_000, 3_000);

    private static final TaskSettings TASK = new TaskSettings(2_000, 700, 250, 3_000, 20_000, 1_000, 16 << 10);
    private static final long TICK_NANOS = 300_000_000L;
    private static final long PROMOTION_MILLIS = 6_000;
    private static final long SHARE_BYTES = 3_000;

    private static final AppendGate OPEN = new AppendGate() {
        @Override
        public int throttleMillis() {
            return 0;
        }

        @Override
        public @Nullable String refusal() {
            return null;
        }
    };

    private record Link(Fetcher fetcher, MirrorCore task, SimSource source) {}

    private final SimHost host;
    private final RunningNode node;
    private final SourceCluster source;
    private final Loop loop;
    private final SimRandom random;
    private final RequestLimbo limbo;
    private final Fetcher.Host fetcherHost;
    private final SimTaskPort.Services services;
    private final Map<String, Link> links = new TreeMap<>();

    NodeLinks(SimHost host, NodeWorld world, RunningNode node, ControlPlane control, Loop.Factory loops) {
        this.host = host;
        this.node = node;
        this.source = host.source();
        this.loop = loops.open("mirror", () -> {}, failure -> {});
        this.random = host.random().stream("links", (int) host.starts());
        this.limbo = new RequestLimbo(world, node.loop(), random);
        PeerCalls peers = new SimPeerCalls(node, new ClientMachine(host.process(), world.network(), random));
        LeaderRouter router = new LeaderRouter(peers, control.source()::image);
        this.services = new SimTaskPort.Services(
                loop,
                router,
                control.controller(),
                new CheckpointCalls(node.groups().coordinator(), router),
                this::answer,
                random);
        this.fetcherHost = new Fetcher.Host(
                node.nodeId(),
                (topicId, partition) -> node.partition(new LogId(topicId, partition)),
                new PartitionWriter(OPEN, FETCH.maxBatchBytes(), ReplicaWatch.HEAP, loop.clock(), bytes -> {}),
                OPEN,
                control.controller()::mirror,
                Share::new);
        loop.post(this::tick);
    }

    private void tick() {
        loop.schedule(TICK_NANOS, this::tick);
        links.forEach((name, link) -> {
            link.task().tick();
            if (link.source().unreleased() > SourceCluster.BROKERS.size() * Source.LANES * 2) {
                throw new IllegalStateException(
                        "X25: link " + name + " holds " + link.source().unreleased() + " responses");
            }
        });
    }

    void imageChanged() {
        loop.post(() -> {
            MetadataImage image = node.image();
            for (String name : List.copyOf(links.keySet())) {
                if (image.link(name).isEmpty()) {
                    Link deleted = Objects.requireNonNull(links.remove(name));
                    deleted.fetcher().close();
                    deleted.task().close();
                }
            }
            for (String name : MirroringTraffic.LINKS) {
                if (image.link(name).isPresent()) {
                    Link link = links.computeIfAbsent(name, this::open);
                    link.fetcher().onImage(image);
                    link.task().tick();
                }
            }
        });
    }

    private Link open(String name) {
        SimSource client = new SimSource(source, host.process(), loop, random);
        return new Link(
                new Fetcher(name, FETCH, loop, client, fetcherHost),
                new MirrorCore(name, node.nodeId(), TASK, loop, client, new SimTaskPort(name, services)),
                client);
    }

    /** Handles a call of another node or of the operator. A commit of offsets can be delayed until a later one has overtaken it (X17). */
    void receive(NetStream stream, Message request, NodeFront.Reply reply) {
        Runnable handle = () -> {
            var unused = answer(request)
                    .whenComplete((response, failure) ->
                            reply.answer(new ClientAnswer.Value(failure == null ? response : errorOf(failure))));
        };
        if (request instanceof ForwardGroupCallRequest call && call.hasCommitCheckpoint()) {
            limbo.pass(stream, handle);
        } else {
            node.loop().run(handle);
        }
    }

    private io.varve.proto.v1.Error errorOf(Throwable failure) {
        if (!(BrokerException.unwrap(failure) instanceof BrokerException)) {
            node.events().groups().threw(node.nodeId(), "answering for a link", failure);
        }
        return BrokerException.errorOf(failure);
    }

    private CompletableFuture<? extends Message> answer(Message request) {
        if (request instanceof ForwardGroupCallRequest call) {
            return services.groups().answer(call);
        } else if (request instanceof OffsetQuery query) {
            return offset(query);
        } else if (request instanceof ReadMirrorProgressRequest read) {
            return onLink(
                    read.getLink(),
                    link -> CompletableFuture.completedFuture(link.fetcher().progress()));
        }
        PromoteMirrorRequest promote = (PromoteMirrorRequest) request;
        return onLink(promote.getName(), link -> link.task().promote(promote, PROMOTION_MILLIS));
    }

    private <T> CompletableFuture<T> onLink(String name, Function<Link, CompletableFuture<T>> call) {
        CompletableFuture<String> turn = new CompletableFuture<>();
        CompletableFuture<T> result = turn.thenCompose(known -> {
            Link link = links.get(known);
            if (link == null) {
                throw new BrokerException(ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND, "there is no link " + name);
            }
            return call.apply(link);
        });
        loop.post(() -> turn.complete(name));
        return result;
    }

    private CompletableFuture<Int64Value> offset(OffsetQuery query) {
        Partition partition = node.image()
                .topic(query.getTopic())
                .map(topic -> node.partition(new LogId(topic.id(), query.getPartition())))
                .orElse(null);
        if (partition == null) {
            return CompletableFuture.completedFuture(Int64Value.of(TaskPort.UNKNOWN));
        }
        ReadIsolation isolation = query.getIsolation() == Isolation.ISOLATION_READ_COMMITTED
                ? ReadIsolation.COMMITTED
                : ReadIsolation.UNCOMMITTED;
        return (query.getBeginning() ? partition.beginning() : partition.end(isolation))
                .thenApply(answer ->
                        Int64Value.of(answer instanceof OffsetAnswer.Found found ? found.offset() : TaskPort.UNKNOWN));
    }

    /** A share of a few batches, which is often used up. */
    private static final class Share implements ProduceShare {
        private final Runnable onRoom;
        private long chargedBytes;

        Share(Runnable onRoom) {
            this.onRoom = onRoom;
        }

        @Override
        public boolean hasRoom() {
            return chargedBytes < SHARE_BYTES;
        }

        @Override
        public void charge(long bytes) {
            chargedBytes += bytes;
        }

        @Override
        public void release(long bytes) {
            boolean wasFull = !hasRoom();
            chargedBytes -= bytes;
            if (wasFull && hasRoom()) {
                onRoom.run();
            }
        }

        @Override
        public void close() {}
    }
}
