// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.varve.client.internal.SendFailures;
import io.varve.record.Murmur2;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The arrows between modules, and the rules that keep the cores pure. */
@Tag("slow")
class ArchitectureTest {
    /** What a coordinator may see: the runtime, and the modules that the runtime sees. */
    private static final List<String> COORDINATOR = List.of("loop", "memory", "proto", "record", "coordinator");

    /** The modules that have pure cores, and their dependencies. */
    private static final List<String> CORES =
            plus(COORDINATOR, "storage", "replication", "metadata", "group", "transaction", "queue", "mqttcoordinator");

    /** What a listener may see: the broker, and the modules that the broker sees. */
    private static final List<String> LISTENER = plus(CORES, "transport", "broker");

    private static final String[] LISTENERS = {
        "io.varve.grpc..", "io.varve.kafka..", "io.varve.mqtt..", "io.varve.http.."
    };

    /** Package of each module, and the modules that it may depend on directly. */
    private static final Map<String, List<String>> ARROWS = new TreeMap<>(Map.ofEntries(
            Map.entry("record", List.of()),
            Map.entry("loop", List.of()),
            Map.entry("memory", List.of()),
            Map.entry("proto", List.of()),
            Map.entry("json", List.of("proto", "record")),
            Map.entry("transport", List.of("proto")),
            Map.entry("storage", List.of("loop", "record")),
            Map.entry("replication", List.of("loop", "memory", "record", "storage", "transport")),
            Map.entry("metadata", List.of("loop", "memory", "proto", "storage")),
            Map.entry("coordinator", List.of("loop", "memory", "proto", "record")),
            Map.entry("group", COORDINATOR),
            Map.entry("transaction", COORDINATOR),
            Map.entry("queue", COORDINATOR),
            Map.entry("mqttcoordinator", COORDINATOR),
            Map.entry("broker", plus(CORES, "transport")),
            Map.entry("grpc", LISTENER),
            Map.entry("kafka", LISTENER),
            Map.entry("mqtt", LISTENER),
            Map.entry("http", plus(LISTENER, "json")),
            Map.entry("mirror", LISTENER),
            Map.entry("tiering", LISTENER),
            Map.entry("schemas", LISTENER),
            Map.entry("client", List.of("proto", "record", "transport")),
            Map.entry("node", plus(LISTENER, "grpc", "kafka", "mqtt", "http", "mirror", "tiering", "schemas")),
            Map.entry("simulation", plus(CORES, "broker", "client", "mirror", "tiering", "node")),
            Map.entry("testkit", List.of("record", "client")),
            Map.entry("testcontainers", List.of()),
            Map.entry("spring", List.of("client", "testcontainers")),
            Map.entry("cli", List.of("proto", "json", "client"))));

    /** Every module that has it on its class path may format sizes, and find the partition of a key. */
    private static final DescribedPredicate<JavaClass> SHARED =
            JavaClass.Predicates.belongToAnyOf(Sizes.class, Murmur2.class);

    private static final String PRODUCER_CORE = "io.varve.client.internal.producer..";
    private static final String READER_CORE = "io.varve.client.internal.position..";
    private static final String MEMBER_CORE = "io.varve.client.internal.group..";
    private static final String WORKER_CORE = "io.varve.client.internal.worker..";
    private static final String MESSAGES = "io.varve.client.internal.messages..";

    /** protoc's output is half of all code, and uses only protobuf and gRPC. The rules still see who uses it. */
    private static final Pattern GENERATED = Pattern.compile(".*/io/varve/proto/(\\w+/)?v1/.*");

    static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("-tests.jar"))
            .withImportOption(location -> !location.matches(GENERATED))
            .importPackages("io.varve");

    private static List<String> plus(List<String> modules, String... more) {
        return Stream.concat(modules.stream(), Stream.of(more)).toList();
    }

    static List<String> modules() {
        return List.copyOf(ARROWS.keySet());
    }

    @ParameterizedTest
    @MethodSource("modules")
    void shouldFollowTheArrowsBetweenModules(String module) {
        List<String> allowed = new ArrayList<>(List.of(packageOf(module)));
        ARROWS.getOrDefault(module, List.of()).forEach(other -> allowed.add(packageOf(other)));

        check(noClasses()
                .that()
                .resideInAPackage(packageOf(module))
                .should()
                .dependOnClassesThat(resideInAPackage("io.varve..")
                        .and(not(resideInAnyPackage(allowed.toArray(String[]::new))))
                        .and(not(SHARED)))
                .because("the arrows in this test are the only ones; io.varve." + module + " may see "
                        + ARROWS.get(module) + " and libraries"));
    }

    @Test
    void shouldKnowTheModuleOfEveryClass() {
        List<String> known =
                ARROWS.keySet().stream().map(module -> "io.varve." + module).toList();
        List<String> strangers = CLASSES.stream()
                .map(JavaClass::getName)
                .filter(name -> known.stream().noneMatch(prefix -> name.startsWith(prefix + ".")))
                .filter(name -> !name.startsWith("io.varve.it."))
                .toList();
        assertThat(strangers)
                .as("classes of a module without arrows: add it to ARROWS")
                .isEmpty();
    }

    @Test
    void shouldHaveNoCyclesBetweenModules() {
        check(slices().matching("io.varve.(*)..").should().beFreeOfCycles());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "io.varve.replication.protocol..",
                "io.varve.replication.port..",
                "io.varve.replication.producer..",
                "io.varve.replication.leader..",
                "io.varve.replication.follower..",
                "io.varve.replication.replica..",
                "io.varve.replication.link..",
                "io.varve.metadata.balance..",
                "io.varve.metadata.image..",
                "io.varve.metadata.command..",
                "io.varve.metadata.machine..",
                "io.varve.metadata.controller..",
                "io.varve.metadata.broker..",
                "io.varve.metadata.stream..",
                "io.varve.metadata.progress..",
                "io.varve.coordinator.core..",
                "io.varve.transaction.machine..",
                "io.varve.queue.core..",
                "io.varve.queue.state..",
                "io.varve.mqttcoordinator.*..",
                "io.varve.mirror.fetch.core..",
                "io.varve.schemas.core..",
                "io.varve.broker.pubsub.member..",
                PRODUCER_CORE,
                MEMBER_CORE,
                READER_CORE,
                WORKER_CORE
            })
    void shouldKeepCoresPure(String core) {
        check(noClasses()
                .that()
                .resideInAPackage(core)
                .should()
                .dependOnClassesThat(OF_THE_WORLD)
                .because("a core takes events and ports; the shell around it has threads, clocks, files and networks"));
        check(noClasses()
                .that()
                .resideInAPackage(core)
                .should()
                .accessTargetWhere(READS_CLOCK_OR_CHANCE)
                .because("time and randomness reach a core as fields of events, so that a run can be repeated"));
    }

    /** These take futures and a loop, which the simulator completes and runs in virtual time. */
    @Test
    void shouldKeepClocksAndChanceOutOfTheSimulatedPartsOfALink() {
        check(noClasses()
                .that()
                .resideInAnyPackage("io.varve.mirror.link..", "io.varve.mirror.fetch..", "io.varve.broker.checkpoint..")
                .should()
                .accessTargetWhere(READS_CLOCK_OR_CHANCE)
                .because("a link takes the time from its loop, so that a run can be repeated"));
    }

    @Test
    void shouldKeepLogsOutOfTheMetadata() {
        check(noClasses()
                .that()
                .resideInAPackage(packageOf("metadata"))
                .should()
                .dependOnClassesThat(resideInAPackage(packageOf("storage"))
                        .and(not(resideInAPackage("io.varve.storage.file..")))
                        .and(not(JavaClass.Predicates.simpleName("Durability"))))
                .because("the metadata shares only small files and the Durability type with storage"));
    }

    @Test
    void shouldSeeRatisInOnePackageOnly() {
        onlyIn("org.apache.ratis..", "io.varve.metadata.ratis..");
    }

    @Test
    void shouldKeepClocksAndChanceOutOfTheSimulatedPartsOfTiering() {
        check(noClasses()
                .that()
                .resideInAPackage("io.varve.tiering..")
                .and()
                .resideOutsideOfPackage("io.varve.tiering.store..")
                .should()
                .accessTargetWhere(READS_CLOCK_OR_CHANCE)
                .because("tiering takes the time from its loop, so that a run can be repeated"));
    }

    @Test
    void shouldUseTheAwsSdkOnlyInTheStores() {
        onlyIn("software.amazon..", "io.varve.tiering.store..");
    }

    /** An internal API of Kafka's: whoever takes up a new version of it looks at one package. */
    @Test
    void shouldSeeKafkasCoordinatorInOnePackageOnly() {
        onlyIn("org.apache.kafka.coordinator..", "io.varve.group.machine..");
        onlyIn("org.apache.kafka..", "io.varve.group.machine..", "io.varve.kafka..", "io.varve.mirror.source..");
    }

    @Test
    void shouldSeeGrpcOnlyAtTheEdges() {
        onlyIn(
                "io.grpc..",
                "io.varve.proto..",
                "io.varve.transport..",
                "io.varve.grpc..",
                "io.varve.node.bootstrap..",
                "io.varve.node.feature..", // A feature binds its own services.
                "io.varve.node.console..",
                "io.varve.node.control..",
                "io.varve.node.inspection..",
                "io.varve.node.peer..",
                "io.varve.node.quorum..",
                "io.varve.node.push..",
                "io.varve.client.internal..",
                "io.varve.cli..");
        check(noClasses()
                .that()
                .resideInAPackage("io.varve.cli..")
                .should()
                .dependOnClassesThat(
                        resideInAPackage("io.grpc..").and(not(JavaClass.Predicates.simpleName("MethodDescriptor"))))
                .because("the cli only names an RPC, and the client makes the call"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"node", "broker", "grpc", "kafka", "mqtt", "mirror", "tiering", "schemas"})
    void shouldHaveNoCyclesBetweenThePackagesOf(String module) {
        check(slices().matching("io.varve." + module + ".(*)..").should().beFreeOfCycles());
        check(noClasses()
                .that()
                .resideInAPackage("io.varve." + module + ".*..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.varve." + module)
                .because("a module's top package assembles its other packages"));
    }

    @Test
    void shouldKeepProtocolsOutOfTheBroker() {
        check(noClasses()
                .that()
                .resideInAPackage("io.varve.broker..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.grpc..", "org.apache.kafka..")
                .orShould()
                .accessTargetWhere(accessTo("io.varve.proto.ErrorReasons", "toStatus", "fromThrowable"))
                .because("the broker fails with BrokerException, and each listener maps that to its protocol"));
    }

    @Test
    void shouldLeaveReplicasTheControllerAndAclsToTheBroker() {
        check(noClasses()
                .that()
                .resideInAnyPackage(LISTENERS)
                .should()
                .dependOnClassesThat()
                .haveNameMatching(
                        ".*\\.(replication\\.Partition|metadata\\.Controller|AccessControl|AclIndex|LocalGroups|RecordDeletions)")
                .because("a listener only decodes, calls an operation that authorizes, maps the error and encodes"));
        check(noClasses()
                .that()
                .resideInAnyPackage(LISTENERS)
                .should()
                .accessTargetWhere(accessTo(
                        "io.varve.broker.security.Caller",
                        "may",
                        "denial",
                        "require",
                        "requireOnCluster",
                        "authorize",
                        "sees",
                        "seesTopic",
                        "seesGroup",
                        "mayUseMqtt",
                        "seesMqtt",
                        "cluster"))
                .orShould()
                .accessTargetWhere(accessTo("io.varve.broker.security.Authentication", "forwarded"))
                .because("only the broker evaluates ACLs, and only the node acts without a login"));
    }

    @Test
    void shouldAppendToPartitionsOnlyInThePartitionWriter() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages("io.varve.replication..", "io.varve.simulation..")
                .and()
                .haveNameNotMatching(".*\\.PartitionWriter(\\$.*)?")
                .should()
                .accessTargetWhere(accessTo("io.varve.replication.Partition", "append", "appendAll", "appendCopy"))
                .because("a topic's codec, size limit and counters apply to every protocol"));
    }

    @Test
    void shouldForwardCallsOnlyInTheLeaderRouter() {
        check(noClasses()
                .that()
                .haveNameNotMatching(".*\\.LeaderRouter(\\$.*)?")
                .should()
                .accessTargetWhere(accessTo("io.varve.broker.peer.PeerCalls", "forward"))
                .because("a forwarded call must end when its leader is replaced, and one rule sets its outcome"));
    }

    private static DescribedPredicate<JavaAccess<?>> accessTo(String owner, String... members) {
        return DescribedPredicate.describe(
                "the target is " + owner + "." + List.of(members),
                access -> access.getTargetOwner().getName().equals(owner)
                        && List.of(members).contains(access.getTarget().getName()));
    }

    @Test
    void shouldSeeNettysChannelsOnlyInTransport() {
        check(noClasses()
                .that()
                .resideOutsideOfPackage("io.varve.transport..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.netty.bootstrap..", "io.netty.channel.epoll..")
                .because("connections are transport's business; others see buffers and event loops"));
        // The client would inherit the MQTT codec if it were in transport.
        onlyIn("io.netty.handler..", "io.varve.transport..", "io.varve.mqtt..");
    }

    @Test
    void shouldNotUseJavaSerialization() {
        check(noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.io\\.Object(In|Out)putStream")
                .because("bytes from outside must not choose which classes are made of them"));
    }

    @Test
    void shouldRepeatOnlyWhatGoesOnAfterAnError() {
        check(noClasses()
                .that()
                .resideInAnyPackage("io.varve.node..", "io.varve.metadata..")
                .and()
                .doNotHaveSimpleName("SteadyTimer")
                .should()
                .accessTargetWhere(MAKES_FORGETFUL_TIMER)
                .because("Java's timers forget a task for good, without a word, when it throws once;"
                        + " SteadyTimer does not"));
    }

    @Test
    void shouldNotPrintExceptFromPrograms() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages("io.varve.cli..", "io.varve.node", "io.varve.simulation.run")
                .and() // It warns from a shutdown hook, when logging may have stopped.
                .doNotHaveFullyQualifiedName("io.varve.client.internal.ExitHook")
                .should()
                .accessField(System.class, "out")
                .orShould()
                .accessField(System.class, "err")
                .because("a library logs; only programs own standard output"));
    }

    @Test
    void shouldKeepTheClientsInsidesToItself() {
        check(classes()
                .that()
                .resideInAPackage("io.varve.client.internal..")
                .and(not(resideInAnyPackage(PRODUCER_CORE, MEMBER_CORE, READER_CORE, WORKER_CORE, MESSAGES)))
                .and(not(JavaClass.Predicates.belongToAnyOf(SendFailures.class))) // The mock producer has its rule.
                .should()
                .onlyBeAccessed()
                .byAnyPackage("io.varve.client..")
                .because("users of the client, the cli among them, have its public face"));
        check(classes()
                .that()
                .resideInAPackage(MESSAGES)
                .should()
                .onlyBeAccessed()
                .byAnyPackage("io.varve.client..", "io.varve.cli..")
                .because("the cli prints what nodes answer as it is; everybody else has the values of the public API"));
        check(classes()
                .that()
                .resideInAnyPackage(PRODUCER_CORE, MEMBER_CORE, READER_CORE, WORKER_CORE)
                .should()
                .onlyBeAccessed()
                .byAnyPackage("io.varve.client..", "io.varve.simulation..")
                .because("the simulator runs the client's cores; nobody else sees them"));
    }

    private static final DescribedPredicate<JavaClass> OF_THE_WORLD = resideInAnyPackage(
                    "io.grpc..",
                    "org.apache.ratis..",
                    "io.netty.channel..",
                    "java.nio.file..",
                    "java.nio.channels..",
                    "java.net..",
                    "java.util.concurrent..",
                    "org.slf4j..")
            .or(DescribedPredicate.describe(
                    "threads, clocks, files or random numbers",
                    type -> List.of(
                                    "java.lang.Thread",
                                    "java.util.Random",
                                    "java.util.random.RandomGenerator",
                                    "java.security.SecureRandom",
                                    "java.time.Clock",
                                    "java.util.Timer",
                                    "java.io.File",
                                    "java.io.FileInputStream",
                                    "java.io.FileOutputStream",
                                    "java.io.RandomAccessFile")
                            .contains(type.getName())))
            .as("threads, clocks, randomness, files, networks or logs");

    private static final DescribedPredicate<JavaAccess<?>> READS_CLOCK_OR_CHANCE = DescribedPredicate.describe(
            "System.nanoTime, currentTimeMillis, identityHashCode, now(), randomUUID or Math.random", access -> {
                String owner = access.getTargetOwner().getName();
                String name = access.getTarget().getName();
                return (owner.equals("java.lang.System")
                                && List.of("nanoTime", "currentTimeMillis", "identityHashCode")
                                        .contains(name))
                        || (owner.startsWith("java.time.") && name.equals("now"))
                        || (owner.equals("java.util.UUID") && name.equals("randomUUID"))
                        || (owner.equals("io.varve.proto.Uuids") && name.equals("random"))
                        || (owner.equals("java.lang.Math") && name.equals("random"));
            });

    private static final DescribedPredicate<JavaAccess<?>> MAKES_FORGETFUL_TIMER =
            DescribedPredicate.describe("a scheduled executor of Java's", access -> {
                String owner = access.getTargetOwner().getName();
                String name = access.getTarget().getName();
                return (owner.equals("java.util.concurrent.Executors") && name.contains("Scheduled"))
                        || (owner.equals("java.util.concurrent.ScheduledThreadPoolExecutor") && name.equals("<init>"));
            });

    private static void onlyIn(String library, String... homes) {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(homes)
                .and()
                .resideInAPackage("io.varve..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library)
                .because(library + " stays in " + List.of(homes) + "; others use what these packages offer"));
    }

    private static String packageOf(String module) {
        return "io.varve." + module + "..";
    }

    private static void check(ArchRule rule) {
        rule.check(CLASSES);
    }
}
