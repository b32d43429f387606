// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import io.varve.loop.LoopThread;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.DiskSpace;
import io.varve.metadata.HeartbeatReply;
import io.varve.metadata.LatencyReport;
import io.varve.metadata.LatencyReport.Quantiles;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.ControllerSettings;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult.ProducerIds;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.machine.CommandCodec;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.metadata.runtime.NodeProbe;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.config.HostPort;
import io.varve.node.peer.InTheClear;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerListener;
import io.varve.proto.internal.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import io.varve.proto.internal.v1.ExecuteRequest;
import io.varve.proto.internal.v1.ExecuteResponse;
import io.varve.proto.internal.v1.HeartbeatRequest;
import io.varve.proto.internal.v1.HeartbeatResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.EventLoops;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs against a fake controller over real connections. */
@SuppressWarnings("NullAway.Init")
class VotersTest {

    private static final MetadataCommand COMMAND =
            MetadataCommand.unfenced(new AllocateProducerIds(new BrokerRef(1, 42)));
    private static final BrokerHeartbeat HEARTBEAT = new BrokerHeartbeat(
            new BrokerRef(1, 42),
            17,
            false,
            true,
            true,
            DiskSpace.FULL,
            Optional.of(
                    new LatencyReport(new Quantiles(1, 2), 3, List.of(new LatencyReport.Link(4, new Quantiles(5, 6))))),
            OptionalLong.of(7));
    private static final ReplicaId REPLICA = new ReplicaId(new UUID(3, 4), 5);

    private final EventLoops loops = EventLoops.open("test", 1);
    private final ExecutorService dials = Executors.newCachedThreadPool();
    private final FakeController controller = new FakeController();
    private final List<Integer> broken = new CopyOnWriteArrayList<>();
    private PeerListener listener;
    private PeerChannels channels;
    private Voters voters;

    /** A controller with fixed responses. */
    private static final class FakeController extends ControllerServiceImplBase {

        final List<BrokerHeartbeat> heartbeats = new CopyOnWriteArrayList<>();
        final CompletableFuture<String> ended = new CompletableFuture<>();

        @Override
        public void execute(ExecuteRequest request, StreamObserver<ExecuteResponse> answers) {
            var decoded = CommandCodec.decode(request.getCommand().toByteArray());
            assertThat(decoded).isEqualTo(new CommandCodec.Decoded.Understood(COMMAND));
            answers.onNext(ControlMessages.response(new ApplyReply(7, 2, new ProducerIds(1000, 1000))));
            answers.onCompleted();
        }

        @Override
        public StreamObserver<HeartbeatRequest> heartbeat(StreamObserver<HeartbeatResponse> answers) {
            return new StreamObserver<>() {
                @Override
                public void onNext(HeartbeatRequest request) {
                    heartbeats.add(ControlMessages.heartbeat(request));
                    answers.onNext(
                            heartbeats.size() == 1
                                    ? ControlMessages.accepted(
                                            request.getNumber(), new HeartbeatReply(9, true, true, 0, 0))
                                    : HeartbeatResponse.newBuilder()
                                            .setNumber(request.getNumber())
                                            .setRefused(ControlMessages.refused(
                                                    MetadataRejection.notApplied(
                                                            ErrorReason.ERROR_REASON_NOT_CONTROLLER, "not me"),
                                                    3))
                                            .build());
                }

                @Override
                public void onError(Throwable why) {
                    ended.complete("broke");
                }

                @Override
                public void onCompleted() {
                    ended.complete("completed");
                }
            };
        }
    }

    @BeforeEach
    void open() throws Exception {
        listener = PeerListener.start(
                new InetSocketAddress("127.0.0.1", 0), loops, 1 << 20, InTheClear.TLS, ConnectionBudget.unlimited());
        channels = new PeerChannels(
                new ChannelFactory(loops, ChannelSettings.forMessagesUpTo(1 << 20, "test")),
                Map.of(2, new HostPort("127.0.0.1", listener.port())));
        voters = new Voters(1, List.of(2), channels, null, Duration.ofSeconds(10));
        voters.onBroken(broken::add);
    }

    @AfterEach
    void close() throws Exception {
        voters.close();
        channels.close();
        listener.close();
        dials.shutdownNow();
        loops.close();
    }

    @Test
    void shouldCarryACommandAndItsAnswer() throws Exception {
        listener.add(controller);

        assertThat(get(voters.execute(2, COMMAND)))
                .isEqualTo(new VoterAnswer.Given<>(new ApplyReply(7, 2, new ProducerIds(1000, 1000))));
    }

    @Test
    void shouldKnowThatNothingWasSentToAVoterThatIsNotThereOrStillStarting() throws Exception {
        assertThat(get(voters.execute(2, COMMAND)))
                .isInstanceOfSatisfying(
                        VoterAnswer.Unreachable.class, u -> assertThat(u.sent()).isFalse());
        listener.close();
        // The same holds once the connection has closed.
        await().untilAsserted(() -> assertThat(get(voters.execute(2, COMMAND)))
                .isInstanceOfSatisfying(
                        VoterAnswer.Unreachable.class, u -> assertThat(u.sent()).isFalse()));
    }

    @Test
    @Tag("slow")
    void shouldSendHeartbeatsOnOneStreamAndNoticeItsEndAtOnce() throws Exception {
        listener.add(controller);

        assertThat(get(voters.heartbeat(2, HEARTBEAT)))
                .isEqualTo(new VoterAnswer.Given<>(new HeartbeatReply(9, true, true, 0, 0)));
        assertThat(get(voters.heartbeat(2, HEARTBEAT)))
                .isInstanceOfSatisfying(
                        VoterAnswer.Refused.class, r -> assertThat(r.hint()).isEqualTo(3));
        assertThat(controller.heartbeats).containsExactly(HEARTBEAT, HEARTBEAT);

        listener.close();

        await().until(() -> broken.equals(List.of(2)));
    }

    @Test
    void shouldAskTheNewControllerOfANodeThatVotesAgain() throws Exception {
        ControllerLoop former = controllerOfNode2();
        ControllerGrpcService before = new ControllerGrpcService(former);
        listener.add(before);
        assertThat(get(voters.heartbeat(2, HEARTBEAT))).isInstanceOf(VoterAnswer.Refused.class);

        former.close();
        listener.remove(before);
        try (ControllerLoop again = controllerOfNode2()) {
            listener.add(new ControllerGrpcService(again));

            assertThat(get(voters.heartbeat(2, HEARTBEAT))).isInstanceOf(VoterAnswer.Unreachable.class);
            await().until(() -> broken.equals(List.of(2)));
            assertThat(get(voters.heartbeat(2, HEARTBEAT))).isInstanceOf(VoterAnswer.Refused.class);
        }
    }

    @Test
    void shouldMoveUnansweredHeartbeatsToANewConnection() throws Exception {
        BlackHole hole = new BlackHole();
        listener.add(() -> ServerInterceptors.intercept(controller, hole));
        try (Voters shortTimeout =
                new Voters(1, () -> List.of(2), channels, () -> null, Duration.ofSeconds(10), Duration.ZERO)) {
            shortTimeout.onBroken(broken::add);
            assertThat(get(shortTimeout.heartbeat(2, HEARTBEAT))).isInstanceOf(VoterAnswer.Given.class);
            hole.swallowLastConnection();
            var lost = shortTimeout.heartbeat(2, HEARTBEAT);

            assertThat(get(shortTimeout.heartbeat(2, HEARTBEAT))).isInstanceOf(VoterAnswer.Refused.class);
            assertThat(get(lost)).isInstanceOf(VoterAnswer.Unreachable.class);
            assertThat(broken).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void shouldRetryACommandThatTimedOutOnANewConnection() throws Exception {
        BlackHole hole = new BlackHole();
        listener.add(() -> ServerInterceptors.intercept(controller, hole));
        assertThat(get(voters.execute(2, COMMAND))).isInstanceOf(VoterAnswer.Given.class);
        hole.swallowLastConnection();

        try (Voters shortTimeout = new Voters(1, List.of(2), channels, null, Duration.ofSeconds(1))) {
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> get(shortTimeout.execute(2, COMMAND)) instanceof VoterAnswer.Given);
        }
    }

    @Test
    @Tag("slow")
    void shouldFenceThePreviousControllerWhenItsConnectionClosedAndItsAddressIsSilent() throws Exception {
        FakeMetadata log = new FakeMetadata();
        log.append(new BrokerRecord(new BrokerImage(
                2,
                1,
                new BrokerImage.Identity(new UUID(0, 2), new UUID(1, 2)),
                List.of(),
                "",
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(false, false, 1),
                List.of())));
        var settings = ControllerSettings.ofSession(Duration.ofSeconds(24));
        NodeProbe silent = new NodeProbe() {
            @Override
            public CompletableFuture<DialResult> dial(BrokerRef broker) {
                return new CompletableFuture<DialResult>()
                        .completeOnTimeout(
                                DialResult.SILENT, settings.dialTimeout().toNanos(), TimeUnit.NANOSECONDS);
            }

            @Override
            public CompletableFuture<ReplicaAnswer> report(BrokerRef broker, ReplicaId replica) {
                return NodeProbe.NONE.report(broker, replica);
            }
        };
        listener.add(controller);
        try (ControllerLoop own = ControllerLoop.start(
                        LoopThread.factory(), log, 1, new UUID(0, 1), settings, silent, TaskWatch.NONE);
                Voters connected = new Voters(1, List.of(2), channels, own, Duration.ofSeconds(10))) {
            connected.onBroken(broken::add);
            get(connected.heartbeat(2, HEARTBEAT));
            listener.close();
            await().until(() -> !broken.isEmpty());

            log.lead();

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(log.submitted)
                            .anyMatch(command -> command instanceof FenceBrokers fence
                                    && fence.reason().contains("peer port")));
        }
    }

    /** Drops every message of one connection. */
    private static final class BlackHole implements ServerInterceptor {
        private volatile @Nullable SocketAddress last;
        private volatile @Nullable SocketAddress swallowed;

        void swallowLastConnection() {
            swallowed = last;
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            SocketAddress from = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            last = from;
            if (Objects.equals(from, swallowed)) {
                return new ServerCall.Listener<>() {};
            }
            return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
                @Override
                public void onMessage(Q message) {
                    if (!Objects.equals(from, swallowed)) {
                        super.onMessage(message);
                    }
                }
            };
        }
    }

    private static ControllerLoop controllerOfNode2() {
        return ControllerLoop.start(
                LoopThread.factory(),
                new FakeMetadata(),
                2,
                new UUID(0, 2),
                ControllerSettings.DEFAULT,
                NodeProbe.NONE,
                TaskWatch.NONE);
    }

    @Test
    void shouldLetTheControllerNoticeTheEndOfTheStream() throws Exception {
        listener.add(controller);
        get(voters.heartbeat(2, HEARTBEAT));

        voters.close();

        assertThat(controller.ended.get(10, TimeUnit.SECONDS)).isEqualTo("broke");
    }

    @Test
    void shouldDistinguishADeadProcessFromALiveOne() throws Exception {
        NodeDialler dialler = new NodeDialler(1, channels, dials, Duration.ofSeconds(10));
        BrokerRef other = new BrokerRef(2, 8);

        assertThat(get(dialler.dial(other))).isEqualTo(DialResult.ANSWERED);
        assertThat(get(dialler.dial(new BrokerRef(9, 1)))).isEqualTo(DialResult.SILENT);
        listener.close();
        assertThat(get(dialler.dial(other))).isEqualTo(DialResult.REFUSED);
    }

    @Test
    void shouldReportAResetWhenAProxyClosesTheConnection() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            dials.execute(() -> {
                try {
                    proxy.accept().close();
                } catch (java.io.IOException e) {
                    throw new java.io.UncheckedIOException(e);
                }
            });
            assertThat(NodeDialler.connect(new HostPort("127.0.0.1", proxy.getLocalPort())))
                    .isEqualTo(DialResult.RESET);
        }
    }

    @Test
    void shouldFetchTheReportOfAReplica() throws Exception {
        ReplicaAnswer has = new ReplicaAnswer.Report(new ReplicaReport(3, 100, 90));
        listener.add(new ReplicaGrpcService((epoch, id) -> switch ((int) epoch) {
            case 8 -> id.equals(REPLICA) ? has : new ReplicaAnswer.Unreachable();
            case 9 -> new ReplicaAnswer.Unusable("damaged");
            default -> new ReplicaAnswer.Unreachable();
        }));
        NodeDialler dialler = new NodeDialler(1, channels, dials, Duration.ofSeconds(10));

        assertThat(get(dialler.report(new BrokerRef(2, 8), REPLICA))).isEqualTo(has);
        assertThat(get(dialler.report(new BrokerRef(2, 9), REPLICA))).isEqualTo(new ReplicaAnswer.Unusable("damaged"));
        assertThat(get(dialler.report(new BrokerRef(2, 7), REPLICA))).isEqualTo(new ReplicaAnswer.Unreachable());
        assertThat(get(dialler.report(new BrokerRef(7, 8), REPLICA))).isEqualTo(new ReplicaAnswer.Unreachable());
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(10, TimeUnit.SECONDS);
    }
}
