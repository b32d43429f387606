// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.metadata.Controller;
import io.varve.metadata.MetadataSource;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.VoterSet;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.balance.Planner;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.StoreCheck;
import io.varve.metadata.controller.ControllerSettings;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.machine.Baseline;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.metadata.runtime.HealingSupport;
import io.varve.metadata.stream.FeedSettings;
import io.varve.metadata.stream.FollowerSettings;
import io.varve.node.config.HostPort;
import io.varve.node.config.QuorumConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.control.ControllerClient;
import io.varve.node.control.FeedLoop;
import io.varve.node.control.MetadataStream;
import io.varve.node.control.MetadataSwitch;
import io.varve.node.quorum.KnownVoters;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeErrors;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.tiering.TierChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Of a simulated process, what the steps of a node build first: where its metadata comes from, the way to the controller, and while it votes the controller
 * itself.
 */
final class ControlPlane {
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final long RAISE_NANOS = 100_000_000;

    private final NodeWorld world;
    private final NodeProcess process;
    private final Loop.Factory loops;
    private final KnownVoters known;
    private final MetadataSwitch source = new MetadataSwitch();
    private final SimVoters voters;
    private final ControllerClient client;
    private final Controller controller;
    private final UUID requester; // the registration of the process has an id of its own
    private final SimRandom random;
    private long requests;
    private @Nullable SimQuorum own; // its voter, whether that counts or not
    private @Nullable FeedLoop feed; // while it votes
    private @Nullable ControllerLoop here; // the same
    private @Nullable MetadataStream stream; // while it does not

    ControlPlane(NodeWorld world, NodeProcess process, Loop.Factory loops, UUID incarnation) {
        this.world = world;
        this.process = process;
        this.loops = loops;
        this.random = world.random().stream("topics of node", process.node()).stream(
                "process", (int) incarnation.getLeastSignificantBits());
        this.requester = randomId();
        this.known = new KnownVoters(new QuorumConfig(
                world.voters().stream().map(ControlPlane::address).toList()));
        this.voters = new SimVoters(process, world.network(), this::order, () -> here);
        if (world.log().resumes(process.node())) {
            seat(open(), incarnation);
        } else {
            follow();
        }
        this.client = ControllerClient.start(loops, voters, source, PATIENCE, RunningNode.TASKS);
        this.controller = new Controller(client::execute, source::image, this::randomId);
        raiseToBaselineSoon();
    }

    /** Without this, a new cluster would not serve until its last voter has registered. */
    private void raiseToBaselineSoon() {
        process.after(RAISE_NANOS, "raise the feature level", null, () -> {
            if (!Baseline.isReached(source.image())) {
                var unused = controller
                        .raiseToBaseline(known.nodes())
                        .whenComplete((done, failure) -> raiseToBaselineSoon());
            }
        });
    }

    private static VoterAddress address(int node) {
        return new VoterAddress(node, new HostPort("node-" + node, 7173), new HostPort("node-" + node, 7172));
    }

    // ---- its vote, as the steps of a node have it

    private SimQuorum open() {
        SimQuorum opened = new SimQuorum(process.node(), world.log());
        opened.addListener(new QuorumListener() {
            @Override
            public void onApplied(long index, long term, MetadataDelta delta, MetadataImage image) {}

            @Override
            public void onImageReset(MetadataImage image) {}

            @Override
            public void onVoters(VoterSet decided) {
                learn(decided);
                boolean votes =
                        decided.contains(world.log().voterOn(process.node()).name());
                if (votes && feed == null) {
                    seat(opened, randomId());
                } else if (!votes && feed != null) {
                    leave();
                }
            }
        });
        own = opened;
        return opened;
    }

    private void seat(SimQuorum quorum, UUID incarnation) {
        feed = FeedLoop.start(loops, quorum, FeedSettings.DEFAULT, RunningNode.TASKS);
        here = ControllerLoop.start(
                loops,
                quorum,
                process.node(),
                incarnation,
                ControllerSettings.DEFAULT.with(TightLimits.SLOW_NODES),
                new SimReach(process, world),
                RunningNode.TASKS);
        if (world.plan().shape().healing()) {
            here.supportHealing(new HealingSupport(this::plan, HealingTraffic.STEADY, status -> {}));
        }
        MetadataStream former = stream;
        stream = null;
        source.follow(quorum, () -> {
            if (former != null) {
                former.close();
            }
        });
        voters.changed();
    }

    /** The plan arrives late, so that the metadata may have changed. */
    private CompletableFuture<Plan> plan(PlanTask task) {
        CompletableFuture<Plan> plan = new CompletableFuture<>();
        process.after(
                random.logUniform(1_000_000, 1_000_000_000),
                "healing has a plan",
                null,
                () -> plan.complete(Planner.plan(task, world.logSizes())));
        return plan;
    }

    private void leave() {
        FeedLoop served = Objects.requireNonNull(feed);
        ControllerLoop decided = Objects.requireNonNull(here);
        feed = null;
        here = null;
        own = null;
        served.retire();
        decided.close();
        world.log().endVote(process.node());
        follow();
        voters.changed();
    }

    private void follow() {
        MetadataStream followed = MetadataStream.start(
                loops,
                process.node(),
                others(),
                new SimMetadataStreams(process.node(), world.network()),
                FollowerSettings.DEFAULT,
                RunningNode.TASKS,
                detail -> {
                    throw new IllegalStateException("node " + process.node() + ": its metadata diverged: " + detail);
                });
        stream = followed;
        source.follow(followed, () -> {});
    }

    /** The quorum's leader wants this node to vote: it gets ready. */
    VoterSet.Voter grantVote() {
        if (own == null) {
            world.log().grant(process);
            open();
        }
        return world.log().voterOn(process.node());
    }

    /** Somebody said who votes. */
    void learn(VoterSet decided) {
        if (known.learn(decided)) {
            MetadataStream followed = stream;
            if (followed != null) {
                followed.voters(others());
            }
            voters.changed();
        }
    }

    private List<Integer> others() {
        List<Integer> others =
                known.toAsk().stream().filter(voter -> voter != process.node()).toList();
        return others.isEmpty() ? List.of(process.node()) : others;
    }

    private List<Integer> order() {
        List<Integer> order = new ArrayList<>(others());
        order.remove((Integer) process.node());
        if (here != null || order.isEmpty()) {
            order.add(0, process.node());
        }
        return order;
    }

    MetadataSource source() {
        return source;
    }

    Set<Integer> voterIds() {
        return known.nodes();
    }

    /** Returns its voter while that has a vote. */
    Optional<SimQuorum> voter() {
        return Optional.ofNullable(here == null ? null : own);
    }

    Optional<ControllerLoop> ownController() {
        return Optional.ofNullable(here);
    }

    boolean isActive() {
        return here != null && here.isActive();
    }

    SimVoters voters() {
        return voters;
    }

    Controller controller() {
        return controller;
    }

    /** A node wants this one's metadata; null if it does not vote. */
    @Nullable
    StreamHandler accept(NetStream from) {
        return feed == null ? null : SimMetadataStreams.accept(from, feed);
    }

    // ---- administrators

    void administer(ClientRequest.Administer request, NodeFront.Reply reply) {
        RequestId id = new RequestId(requester, ++requests);
        MetadataCommand command =
                MetadataCommand.unfenced(named(request.body())).once(id).by(request.principal());
        var unused = client.execute(
                        world.plan().shape().tiering()
                                ? command.checked(StoreCheck.passed(TierChecks.STORE_ID))
                                : command)
                .whenComplete((applied, failure) -> reply.answer(
                        failure == null
                                ? new ClientAnswer.Administered(applied.result())
                                : NodeErrors.failed(failure)));
    }

    /** The node, not the administrator, draws the ids of new topics: a wish that is asked again makes another topic. */
    private CommandBody named(CommandBody body) {
        if (!(body instanceof CreateTopics create)) {
            return body;
        }
        List<TopicToCreate> topics = new ArrayList<>();
        for (TopicToCreate t : create.topics()) {
            topics.add(new TopicToCreate(
                    t.name(),
                    randomId(),
                    t.partitions(),
                    t.replicationFactor(),
                    t.configs(),
                    t.placement(),
                    t.internal()));
        }
        return new CreateTopics(topics);
    }

    private UUID randomId() {
        return new UUID(random.nextLong(), random.nextLong());
    }
}
